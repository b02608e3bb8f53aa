/**
 * Every command of Debian's etcdctl, or of another with its etcdutl, against a member of ours and its snapshot: what it prints and how it ends,
 * beside what it does with a real etcd.
 *
 *     BARQUE_ETCD=/path/to/etcd BARQUE_ETCDCTL=/path/to/etcdctl npm test store/serve/grpc/etcdctl.test.ts
 */
import assert from "node:assert/strict";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { skip } from "../../../test/skip.ts";
import { eventually } from "../../../test/until.ts";
import { TestCluster } from "../../testing.ts";
import { commandsOf, etcdctl, etcdutl, exists, type RunOptions, runTool } from "./testing/etcd-tools.ts";
import { RealEtcd } from "./testing/real-etcd.ts";

/** One of the two that are compared. */
interface Side {
	readonly url: string;
	/** What `$NAME` in an argument stands for. */
	readonly known: Record<string, string>;
}

interface Step extends Pick<RunOptions, "input" | "until"> {
	readonly args: readonly string[];
	/** Works on files: it is etcdutl's, where there is one. */
	readonly isOffline?: boolean;
	/** Only for a version that has an etcdutl, or that has none. */
	readonly needsEtcdutl?: boolean;
	/** Its named groups become known. */
	readonly tells?: RegExp;
	/** It is interrupted once this has resolved. */
	readonly during?: (side: Side) => Promise<unknown>;
	/** Of its output, what is compared where not all can be alike. */
	readonly shape?: (output: string) => string;
}

const step = (...args: string[]): Step => ({ args });
const txn = (input: string): Step => ({ args: ["txn"], input });
const offline = (...args: string[]): Step => ({ args, isOffline: true });
/** Sizes of files and positions in logs are each store's own, and so is the version. */
const withoutNumbers = (output: string) =>
	output.replaceAll(/\b([a-f]{6,}|[a-f]*\d[0-9a-f.]*( ?[kM]?B)?)\b/g, "N").replaceAll(/[ ─-]+/g, " ");
const measured = (one: Step): Step => ({ ...one, shape: withoutNumbers });
/** Behind the bar that shows its progress. */
const verdictOf = (output: string) => withoutNumbers(output.slice(output.search(/^(PASS|FAIL)/m)));

/** Members are in the order of their ids. */
const sorted = (output: string) =>
	output
		.split(/[\n,"]/)
		.toSorted()
		.join("\n");

const mirrored = (side: Side) =>
	eventually("the mirror is whole", async () => {
		const { output } = await run(side, step("get", "copy/", "--prefix"));
		return output === "copy/1\nv\n";
	});

/** In order: each works on what those before it left behind. */
const steps: readonly Step[] = [
	step("put", "a", "1"),
	step("put", "a", "2", "--prev-kv"),
	step("put", "b", "x"),
	step("put", "none", "--ignore-value"),
	step("put", "", "x"),
	step("put", "c", "y", "--lease=77777"),
	step("get", "a"),
	step("get", "a", "-w", "fields"),
	step("get", "a", "-w", "json"),
	step("get", "nothing"),
	step("get", "", "--prefix"),
	step("get", "", "--prefix", "--keys-only"),
	step("get", "", "--prefix", "--count-only", "-w", "fields"),
	step("get", "a", "b", "--limit=1", "--order=DESCEND", "--sort-by=MODIFY"),
	step("get", "a", "--rev=2", "--print-value-only"),
	step("get", "a", "--rev=1000"),
	step("get", "a", "--consistency=s", "--hex"),
	step("get", "a", "--from-key"),
	txn('value("a") = "2"\n\nput d 1\nget a\n\nput e 1\n\n'),
	txn('mod("a") < "1"\n\nput d 1\n\nget b\ndel d\n\n'),
	txn("\nput d 1\nput d 2\n\n\n"),
	step("del", "b", "--prev-kv"),
	step("del", "nothing"),
	step("del", "d", "--range", "e"),
	{ args: ["watch", "a", "--rev=2", "--prev-kv"], until: /a\n2\n$/ },
	{ args: ["watch", "", "--prefix", "--rev=1", "-w", "json"], until: /\n/ },
	step("lease", "revoke", "77777"),
	step("lease", "timetolive", "77777"),
	step("compaction", "3"),
	step("compaction", "3"),
	step("compaction", "1000"),
	step("get", "a", "--rev=1"),
	step("watch", "a", "--rev=1"),
	step("endpoint", "health"),
	measured(step("endpoint", "status")),
	measured(step("endpoint", "status", "--cluster", "-w", "table")),
	step("endpoint", "hashkv"),
	step("defrag"),
	step("alarm", "list"),
	step("put", "original/1", "v"),
	{ args: ["make-mirror", "--prefix=original/", "--dest-prefix=copy/", "$URL"], during: mirrored },
	step("snapshot", "save", "$FOLDER/saved.db"),
	measured(offline("snapshot", "status", "$FOLDER/saved.db", "-w", "table")),
	offline("snapshot", "restore", "$FOLDER/saved.db", "--data-dir=$FOLDER/restored"),
	{ ...offline("hashkv", "$FOLDER/restored/member/snap/db"), needsEtcdutl: true },
	offline("defrag", "--data-dir=$FOLDER/restored"),
	{ ...offline("migrate", "--data-dir=$FOLDER/restored", "--target-version=3.6"), needsEtcdutl: true },
	{ ...offline("migrate", "--data-dir=$FOLDER/restored"), needsEtcdutl: false },
	// From here on hashes differ: they cover the ids of leases.
	{ args: ["lease", "grant", "500"], tells: /lease (?<LEASE>\w+) granted/ },
	step("put", "leased", "1", "--lease=$LEASE"),
	measured(step("lease", "timetolive", "$LEASE", "--keys")),
	step("lease", "list"),
	step("lease", "keep-alive", "--once", "$LEASE"),
	{ args: ["lease", "keep-alive", "$LEASE"], until: /keepalived.*\n/ },
	step("lease", "revoke", "$LEASE"),
	step("lease", "keep-alive", "--once", "$LEASE"),
	step("lease", "list"),
	step("lock", "name", "echo", "held"),
	{ args: ["lock", "name"], until: /\n/ },
	{ args: ["elect", "office", "me"], until: /me\n/ },
	{ args: ["member", "list"], tells: /^(?<LEADER>\w+), started/ },
	step("member", "list", "-w", "fields"),
	step("move-leader", "$LEADER"),
	step("move-leader", "1234"),
	{
		args: ["member", "add", "new", "--learner", "--peer-urls=http://127.0.0.1:1"],
		tells: /Member +(?<LEARNER>\w+) added/,
		shape: sorted,
	},
	step("member", "add", "again", "--learner", "--peer-urls=http://127.0.0.1:1,http://127.0.0.1:3"),
	{ args: ["member", "list"], shape: sorted },
	step("member", "promote", "$LEARNER"),
	step("member", "promote", "$LEADER"),
	// Last: 3.4 takes a learner for a voter afterwards (etcd #21694).
	step("member", "update", "$LEARNER", "--peer-urls=http://127.0.0.1:2"),
	step("member", "remove", "$LEARNER"),
	step("downgrade", "validate", "3.6"),
	step("downgrade", "validate", "3.4"),
	step("downgrade", "enable", "3.4"),
	step("downgrade", "cancel"),
	step("user", "list"),
	step("user", "get", "root"),
	step("role", "list"),
	step("role", "get", "root"),
	step("auth", "enable"),
	step("member", "remove", "1234"),
	step("member", "update", "1234", "--peer-urls=http://127.0.0.1:1"),
	step("member", "promote", "1234"),
	step("alarm", "disarm"),
	step("user", "add", "root:pw"),
	step("user", "add", "root:pw"),
	step("user", "add", "u:u"),
	step("user", "add", "certified", "--no-password"),
	step("user", "list"),
	step("role", "add", "r"),
	step("role", "add", "r"),
	step("role", "grant-permission", "r", "readwrite", "a", "c"),
	step("role", "grant-permission", "r", "read", "p/", "--prefix"),
	step("role", "grant-permission", "r", "write", "q", "--from-key"),
	step("role", "grant-permission", "none", "read", "a"),
	step("role", "grant-permission", "r", "nonsense", "a"),
	step("role", "get", "r"),
	step("role", "get", "r", "-w", "json"),
	step("role", "revoke-permission", "r", "q", "--from-key"),
	step("role", "revoke-permission", "r", "q"),
	step("role", "list"),
	step("user", "grant-role", "u", "r"),
	step("user", "grant-role", "u", "none"),
	step("user", "get", "u"),
	step("user", "get", "u", "--detail"),
	{ args: ["user", "passwd", "u", "--interactive=false"], input: "v\n" },
	step("auth", "status"),
	step("auth", "enable"),
	step("auth", "enable"),
	step("--user=root:pw", "auth", "status"),
	step("get", "a"),
	step("--user=u:u", "get", "a"),
	step("--user=u:v", "get", "a"),
	step("--user=u:v", "put", "b", "1"),
	step("--user=u:v", "put", "c", "1"),
	step("--user=u", "--password=v", "get", "p/", "--prefix"),
	step("--user=u:v", "user", "get", "u"),
	step("--user=u:v", "user", "list"),
	step("--user=u:v", "role", "get", "r"),
	step("--user=u:v", "member", "remove", "1234"),
	step("--user=u:v", "txn"),
	step("--user=certified:x", "get", "a"),
	step("--user=root:pw", "get", "c"),
	step("--user=root:pw", "alarm", "list"),
	step("--user=root:pw", "user", "revoke-role", "root", "root"),
	step("--user=root:pw", "user", "delete", "root"),
	step("--user=root:pw", "user", "revoke-role", "u", "r"),
	step("--user=root:pw", "user", "revoke-role", "u", "r"),
	step("--user=u:v", "get", "a"),
	step("--user=root:pw", "role", "delete", "r"),
	step("--user=root:pw", "user", "delete", "u"),
	step("--user=root:pw", "user", "delete", "u"),
	step("auth", "disable"),
	step("--user=root:pw", "auth", "disable"),
	step("get", "a"),
	step("check", "datascale", "--load=nothing"),
	{ args: ["check", "datascale", "--load=s"], shape: verdictOf },
	step("check", "perf", "--load=nothing"),
	// It takes a minute, and judges the machine.
	...(process.env["BARQUE_ETCDCTL"] === undefined ? [] : [{ args: ["check", "perf", "--load=s"], shape: verdictOf }]),
];

/** Without what is another cluster's own: ids, names, addresses, times. */
function alike(text: string, { known }: Side): string {
	return text
		.replaceAll(known["FOLDER"]!, "FOLDER")
		.replaceAll(/127\.0\.0\.1:\d{4,5}/g, "ENDPOINT")
		.replaceAll(/\b(m1|default)\b/g, "NAME")
		.replaceAll(/ *\b[0-9a-f]{12,16}\b/g, " ID")
		.replaceAll(/(cluster_id|member_id|raft_term|lease)":\d+/g, '$1":N')
		.replaceAll(/("(?:ClusterID|MemberID|ID|RaftTerm)" :) \d+/g, "$1 N")
		.replaceAll(/\d+(\.\d+)?(µs|ms|s)\b/g, "TIME");
}

const toolOf = ({ isOffline }: Step) => (isOffline ? (etcdutl ?? etcdctl) : etcdctl);

/** Go's programs log beside what they print, in three forms. */
const isLogged = (line: string) => /^(\{|\d{4}-\d\d-\d\d[T ])/.test(line);

async function run(side: Side, one: Step) {
	const { input, until, during, tells, shape = (output) => output } = one;
	const args = one.args.map((arg) => arg.replace(/\$([A-Z]+)/, (_, name) => side.known[name]!));
	const reach = one.isOffline ? [] : [`--endpoints=${side.url}`, "--command-timeout=60s"];
	const options = { input, until, during: during && (() => during(side)) };
	const { code, output, complaint } = await runTool(toolOf(one), [...reach, ...args], options);
	Object.assign(side.known, tells?.exec(output)?.groups);
	const said = complaint.split("\n").filter((line) => !isLogged(line));
	return { code, output: shape(alike(output, side)), complaint: shape(alike(said.join("\n"), side)) };
}

describe("store/serve/grpc: etcdctl", function () {
	this.timeout(300_000);
	const asked = steps.filter(({ needsEtcdutl }) => needsEtcdutl !== (etcdutl === undefined));
	let cluster: TestCluster;
	let etcd: RealEtcd | undefined;

	before(function () {
		if (!exists(etcdctl)) skip(this, "no etcdctl in the path");
	});
	after(async () => {
		await cluster?.stop();
		await etcd?.stop();
	});

	it("is asked every command that its help has", () => {
		for (const tool of new Set([etcdctl, etcdutl ?? etcdctl])) {
			const lines = asked.filter((one) => toolOf(one) === tool).map(({ args }) => `${args.join(" ")} `);
			const commands = commandsOf(tool);
			assert.ok(commands.includes(tool === etcdctl ? "member add" : "snapshot restore"));
			assert.deepEqual(
				commands.filter((command) => !lines.some((line) => line.replace(/^--user=\S+ /, "").startsWith(`${command} `))),
				[],
			);
		}
	});

	it("prints and ends as with a real etcd", async function () {
		etcd = await RealEtcd.start();
		if (etcd === undefined) skip(this, "no etcd in the path");
		cluster = await TestCluster.start({ size: 1, server: { bcryptCost: 4 } });
		await cluster.leader();
		const sides = [cluster.endpoints[0]!, etcd.url].map(
			(url, i): Side => ({ url, known: { URL: url, FOLDER: join(cluster.directory, `files-${i}`) } }),
		);
		for (const { known } of sides) await mkdir(known["FOLDER"]!);
		const [ours, theirs]: [object[], object[]] = [[], []];
		for (const one of asked) {
			const [our, their] = await Promise.all(sides.map((side) => run(side, one)));
			// 3.4 hashes a tombstone at the compaction revision otherwise (docs/etcd-differences.md).
			if (one.args[1] === "hashkv" && etcd.version.startsWith("3.4.")) continue;
			if (isDeepStrictEqual(our, their)) continue;
			ours.push({ command: one.args.join(" "), ...our });
			theirs.push({ command: one.args.join(" "), ...their });
		}
		assert.deepEqual(ours, theirs);
	});
});
