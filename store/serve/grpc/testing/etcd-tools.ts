/** etcdctl and etcdutl as tests run them. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

/** By default the one in the path. */
export const etcdctl = process.env["BARQUE_ETCDCTL"] ?? "etcdctl";

const env = { ...process.env, ETCDCTL_API: "3" };

export const exists = (tool: string): boolean => spawnSync(tool, ["version"], { env }).status === 0;

const besides = etcdctl.replace(/etcdctl$/, "etcdutl");
/** What works on files: since 3.6 that is not etcdctl's. Undefined: this version has no such tool. */
export const etcdutl = exists(besides) ? besides : undefined;

/** Those that need neither a member nor its files. */
const ownAffairs = /^(completion|help|options|version)\b/;

/** All commands of `tool` by its help, such as "member add". */
export function commandsOf(tool: string, above: readonly string[] = []): string[] {
	const help = spawnSync(tool, [...above, "--help"], { env, encoding: "utf8" }).stdout;
	// 3.4 lists them all at once.
	const whole = /^COMMANDS:\n((?:\t.*\n)+)/m.exec(help)?.[1];
	if (whole !== undefined) {
		return [...whole.matchAll(/^\t([^\t]+)\t/gm)].map(([, name]) => name!).filter((name) => !ownAffairs.test(name));
	}
	const lists = [...help.matchAll(/^\S.*[cC]ommands:?\n((?: {2}[a-z-]+ .*\n)+)/gm)].map(([, list]) => list).join("");
	const names = [...lists.matchAll(/^ {2}([a-z-]+) /gm)].map(([, name]) => name!);
	if (names.length === 0) return [above.join(" ")];
	return names.filter((name) => !ownAffairs.test(name)).flatMap((name) => commandsOf(tool, [...above, name]));
}

export interface Ran {
	/** Or the signal that ended it. */
	readonly code: number | string;
	readonly output: string;
	readonly complaint: string;
}

export interface RunOptions {
	readonly input?: string | undefined;
	/** Of a command that goes on for ever: it is interrupted once its output is so. */
	readonly until?: RegExp | undefined;
	/** Or when this has resolved. */
	readonly during?: (() => Promise<unknown>) | undefined;
}

export async function runTool(tool: string, args: readonly string[], options: RunOptions = {}): Promise<Ran> {
	const child = spawn(tool, args, { env });
	let output = "";
	let complaint = "";
	child.stdout.on("data", (chunk) => {
		output += chunk;
		if (!child.killed && options.until?.test(output)) child.kill("SIGINT");
	});
	child.stderr.on("data", (chunk) => {
		complaint += chunk;
	});
	// One that reads nothing may have ended already.
	child.stdin.on("error", () => undefined);
	child.stdin.end(options.input ?? "");
	const closed = once(child, "close");
	await options.during?.().finally(() => child.kill("SIGINT"));
	const [code, signal] = await closed;
	return { code: code ?? signal, output, complaint };
}
