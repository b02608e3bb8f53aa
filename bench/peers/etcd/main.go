// Command etcd-load puts one kind of load on an etcd v3 cluster through gRPC and prints what came of it as JSON.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

type options struct {
	op                         string
	endpoints                  []string
	connections, clients       int
	total                      int64
	duration                   time.Duration
	rate                       float64
	keySize, valSize, keySpace int
	tls                        *tls.Config
	user, password             string
}

type result struct {
	Count      int64    `json:"count"`
	Errors     int64    `json:"errors"`
	FirstError string   `json:"firstError,omitempty"`
	Unsent     int64    `json:"unsent"`
	Seconds    float64  `json:"seconds"`
	Latency    recorded `json:"latency"`
	Timeline   []int64  `json:"timeline"`
}

// As bench/histogram.ts reads it; sum and max in ms.
type recorded struct {
	Buckets []int64 `json:"buckets"`
	Sum     float64 `json:"sum"`
	Max     float64 `json:"max"`
}

// A request of one client, after which the client may keep what it learned.
type perform func(ctx context.Context) error

// Makes a client's requests; prepares what they need.
type kind func(ctx context.Context, o options, client *clientv3.Client, number int) (perform, error)

var kinds = map[string]kind{
	"put":                puts,
	"range":              ranges(),
	"range-serializable": ranges(clientv3.WithSerializable()),
	"txn":                swaps,
	"mixed":              mixed,
	"lease":              leases,
	"lease-keepalive":    keepAlives,
	"watch-latency":      sightings,
}

// Loads that read keys, which must be there.
var reading = []string{"range", "range-serializable", "mixed"}

const prefix = "barque-bench/"

func (o options) key() string {
	return fmt.Sprintf("%s%0*d", prefix, o.keySize, rand.Intn(o.keySpace))
}

// Random letters; values are pieces of them, so that stores which compress find nothing that repeats.
var letters = func() string {
	text := make([]byte, 1<<20)
	for i := range text {
		text[i] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"[rand.Intn(64)]
	}
	return string(text)
}()

func (o options) value() string {
	if o.valSize >= len(letters) {
		return strings.Repeat(letters, o.valSize/len(letters)+1)[:o.valSize]
	}
	at := rand.Intn(len(letters) - o.valSize)
	return letters[at : at+o.valSize]
}

func puts(_ context.Context, o options, client *clientv3.Client, _ int) (perform, error) {
	return func(ctx context.Context) error {
		_, err := client.Put(ctx, o.key(), o.value())
		return err
	}, nil
}

func ranges(how ...clientv3.OpOption) kind {
	return func(_ context.Context, o options, client *clientv3.Client, _ int) (perform, error) {
		return func(ctx context.Context) error {
			_, err := client.Get(ctx, o.key(), how...)
			return err
		}, nil
	}
}

// Compare-and-swap of a key of the client's own, which nobody else changes: each must succeed.
func swaps(ctx context.Context, o options, client *clientv3.Client, number int) (perform, error) {
	key := prefix + "swap/" + strconv.Itoa(number)
	made, err := client.Put(ctx, key, o.value())
	if err != nil {
		return nil, err
	}
	last := made.Header.Revision
	return func(ctx context.Context) error {
		same := clientv3.Compare(clientv3.ModRevision(key), "=", last)
		answer, err := client.Txn(ctx).If(same).Then(clientv3.OpPut(key, o.value())).Commit()
		if err != nil {
			return err
		}
		if !answer.Succeeded {
			return errors.New("somebody else changed " + key)
		}
		last = answer.Header.Revision
		return nil
	}, nil
}

func keepAlives(ctx context.Context, _ options, client *clientv3.Client, _ int) (perform, error) {
	lease, err := client.Grant(ctx, 600)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error {
		_, err := client.KeepAliveOnce(ctx, lease.ID)
		return err
	}, nil
}

// Ranges and puts in turns.
func mixed(ctx context.Context, o options, client *clientv3.Client, number int) (perform, error) {
	read, _ := ranges()(ctx, o, client, number)
	write, _ := puts(ctx, o, client, number)
	writes := number%2 == 0
	return func(ctx context.Context) error {
		writes = !writes
		if writes {
			return write(ctx)
		}
		return read(ctx)
	}, nil
}

// A lease is granted, gets a key, and is revoked with it.
func leases(_ context.Context, o options, client *clientv3.Client, number int) (perform, error) {
	key := prefix + "leased/" + strconv.Itoa(number)
	return func(ctx context.Context) error {
		lease, err := client.Grant(ctx, 600)
		if err != nil {
			return err
		}
		if _, err := client.Put(ctx, key, o.value(), clientv3.WithLease(lease.ID)); err != nil {
			return err
		}
		_, err = client.Revoke(ctx, lease.ID)
		return err
	}, nil
}

// Waits until the server has made a watch, which it refuses to those who may not read the key.
func created(answers clientv3.WatchChan, key string) error {
	first := <-answers
	if err := first.Err(); err != nil {
		return fmt.Errorf("watch of %s: %w", key, err)
	}
	if !first.Created {
		return ended(key)
	}
	return nil
}

func ended(key string) error { return errors.New("the watch of " + key + " has ended") }

// A put of a key of the client's own, until the client's watch has seen it.
func sightings(ctx context.Context, o options, client *clientv3.Client, number int) (perform, error) {
	key := prefix + "seen/" + strconv.Itoa(number)
	answers := client.Watch(ctx, key, clientv3.WithCreatedNotify())
	if err := created(answers, key); err != nil {
		return nil, err
	}
	return func(ctx context.Context) error {
		put, err := client.Put(ctx, key, o.value())
		if err != nil {
			return err
		}
		for answer := range answers {
			for _, event := range answer.Events {
				if event.Kv.ModRevision >= put.Header.Revision {
					return nil
				}
			}
		}
		return ended(key)
	}, nil
}

// What clients measured: latencies in buckets 1 % apart, and answers by tenths of a second.
type measures struct {
	begun    time.Time
	buckets  [2048]atomic.Int64
	timeline [1 << 16]atomic.Int64
	// Microseconds.
	sum, max      atomic.Int64
	count, failed atomic.Int64
	first         atomic.Pointer[string]
}

var base = math.Log(1.01)

func (m *measures) record(latency time.Duration) {
	us := max(1, latency.Microseconds())
	m.buckets[min(len(m.buckets)-1, int(math.Ceil(math.Log(float64(us))/base)))].Add(1)
	m.sum.Add(us)
	for most := m.max.Load(); us > most && !m.max.CompareAndSwap(most, us); most = m.max.Load() {
	}
}

func (m *measures) answered(latency time.Duration) {
	m.record(latency)
	m.count.Add(1)
	m.timeline[min(len(m.timeline)-1, int(time.Since(m.begun)/(100*time.Millisecond)))].Add(1)
}

func (m *measures) fail(err error) {
	m.failed.Add(1)
	text := err.Error()
	m.first.CompareAndSwap(nil, &text)
}

func (m *measures) result() result {
	found := result{
		Count: m.count.Load(), Errors: m.failed.Load(), Seconds: time.Since(m.begun).Seconds(), Timeline: counts(m.timeline[:]),
		Latency: recorded{Buckets: counts(m.buckets[:]), Sum: float64(m.sum.Load()) / 1000, Max: float64(m.max.Load()) / 1000},
	}
	if first := m.first.Load(); first != nil {
		found.FirstError = *first
	}
	return found
}

// Without the zeros at the end.
func counts(all []atomic.Int64) []int64 {
	found := []int64{}
	for i := range all {
		if count := all[i].Load(); count > 0 {
			found = append(found, make([]int64, i-len(found))...)
			found = append(found, count)
		}
	}
	return found
}

// How long answers are waited for at the end of a run.
const grace = 10 * time.Second

// Requests one after the other for each client, or, with a rate, when they are due; latencies then run from that moment.
func load(ctx context.Context, o options, clients []*clientv3.Client, make kind) (result, error) {
	performs := []perform{}
	for i := range o.clients {
		each, err := make(ctx, o, clients[i%len(clients)], i)
		if err != nil {
			return result{}, err
		}
		performs = append(performs, each)
	}
	var taken, sent atomic.Int64
	var group sync.WaitGroup
	begin()
	started := time.Now()
	if o.duration > 0 {
		// A client whose member is gone would try for ever. No deadline: requests would carry it.
		limited, cancel := context.WithCancel(ctx)
		defer cancel()
		defer time.AfterFunc(o.duration+grace, cancel).Stop()
		ctx = limited
	}
	found := &measures{begun: started}
	for _, each := range performs {
		group.Add(1)
		go func() {
			defer group.Done()
			for {
				number := taken.Add(1) - 1
				due := time.Now()
				if o.rate > 0 {
					due = o.due(started, number)
				}
				latest := due
				if now := time.Now(); now.After(latest) {
					latest = now
				}
				if (o.total > 0 && number >= o.total) || (o.duration > 0 && latest.Sub(started) >= o.duration) {
					break
				}
				sent.Add(1)
				time.Sleep(time.Until(due))
				if err := each(ctx); err != nil {
					found.fail(err)
				} else {
					found.answered(time.Since(due))
				}
			}
		}()
	}
	group.Wait()
	answer := found.result()
	if o.rate > 0 && o.duration > 0 {
		// Due, and never sent, for every client waited for an answer: they count with how long they waited.
		end := started.Add(o.duration)
		for n := sent.Load(); (o.total == 0 || n < o.total) && o.due(started, n).Before(end); n++ {
			found.record(end.Sub(o.due(started, n)))
			answer.Unsent++
		}
		answer.Latency = found.result().Latency
	}
	return answer, nil
}

// When the request with this number is due.
func (o options) due(started time.Time, number int64) time.Time {
	return started.Add(time.Duration(float64(number) / o.rate * float64(time.Second)))
}

// One writer, and a watcher for each client: from the sending of a put to each watcher's event.
func watches(ctx context.Context, o options, clients []*clientv3.Client) (result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	key := prefix + "watched"
	ready, err := clients[0].Put(ctx, key, "begin")
	if err != nil {
		return result{}, err
	}
	found := &measures{begun: time.Now()}
	var group sync.WaitGroup
	begun := make(chan error, o.clients)
	started := time.Now()
	for i := range o.clients {
		group.Add(1)
		go func() {
			defer group.Done()
			from := clientv3.WithRev(ready.Header.Revision + 1)
			answers := clients[i%len(clients)].Watch(ctx, key, from, clientv3.WithCreatedNotify())
			err := created(answers, key)
			begun <- err
			if err != nil {
				return
			}
			for answer := range answers {
				for _, event := range answer.Events {
					value := string(event.Kv.Value)
					if value == "end" {
						return
					}
					sent, err := strconv.ParseInt(strings.TrimRight(value, "x"), 10, 64)
					if err == nil {
						found.answered(time.Since(started) - time.Duration(sent))
					}
				}
			}
			found.fail(ended(key))
		}()
	}
	for range o.clients {
		if err := <-begun; err != nil {
			return result{}, err
		}
	}
	begin()
	found.begun = time.Now()
	for n := int64(0); o.total == 0 || n < o.total; n++ {
		due := time.Now()
		if o.rate > 0 {
			due = o.due(found.begun, n)
		}
		// Also where the writer has fallen behind its rate.
		if o.duration > 0 && max(due.Sub(found.begun), time.Since(found.begun)) >= o.duration {
			break
		}
		time.Sleep(time.Until(due))
		value := strconv.FormatInt(int64(due.Sub(started)), 10)
		value += strings.Repeat("x", max(0, o.valSize-len(value)))
		if _, err := clients[0].Put(ctx, key, value); err != nil {
			return result{}, err
		}
	}
	if _, err := clients[0].Put(ctx, key, "end"); err != nil {
		return result{}, err
	}
	group.Wait()
	return found.result(), nil
}

// Keys written by one transaction of fill; etcd takes up to 128 by default.
const batchKeys = 100

// Bytes of their values at most; etcd takes requests of up to 1.5 MB.
const batchBytes = 1 << 20

// Writes every key once, through all connections side by side.
func fill(ctx context.Context, o options, clients []*clientv3.Client) error {
	batch := max(1, min(batchKeys, batchBytes/max(1, o.valSize)))
	var taken atomic.Int64
	ended := make(chan error, len(clients))
	for _, client := range clients {
		go func() {
			for {
				from := int(taken.Add(int64(batch))) - batch
				puts := []clientv3.Op{}
				for n := from; n < min(from+batch, o.keySpace); n++ {
					puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%0*d", prefix, o.keySize, n), o.value()))
				}
				if len(puts) == 0 {
					ended <- nil
					return
				}
				if _, err := client.Txn(ctx).Then(puts...).Commit(); err != nil {
					ended <- err
					return
				}
			}
		}()
	}
	var first error
	for range clients {
		if err := <-ended; first == nil {
			first = err
		}
	}
	return first
}

// Tells whoever started the program that all is prepared, and what follows is what is measured.
func begin() { fmt.Println("begin") }

func tlsConfig(ca, cert, key, name string) (*tls.Config, error) {
	config := &tls.Config{ServerName: name}
	if ca != "" {
		text, err := os.ReadFile(ca)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s: no certificate in it", ca)
		}
	}
	if cert != "" {
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

func run(o options) (result, error) {
	ctx := context.Background()
	clients := []*clientv3.Client{}
	for i := range o.connections {
		config := clientv3.Config{
			Endpoints: []string{o.endpoints[i%len(o.endpoints)]}, DialTimeout: 5 * time.Second,
			TLS: o.tls, Username: o.user, Password: o.password, Logger: zap.NewNop(),
		}
		client, err := clientv3.New(config)
		if err != nil {
			return result{}, err
		}
		defer client.Close()
		clients = append(clients, client)
		// Connections and their greetings are not what is measured.
		first, cancel := context.WithTimeout(ctx, 5*time.Second)
		_, err = client.Get(first, prefix)
		cancel()
		if err != nil {
			return result{}, fmt.Errorf("%s: %w", config.Endpoints[0], err)
		}
	}
	if slices.Contains(reading, o.op) || o.op == "fill" {
		begun := time.Now()
		if err := fill(ctx, o, clients); err != nil {
			return result{}, err
		}
		if o.op == "fill" {
			return result{Count: int64(o.keySpace), Seconds: time.Since(begun).Seconds()}, nil
		}
	}
	if o.op == "watch-fanout" {
		return watches(ctx, o, clients)
	}
	kind, known := kinds[o.op]
	if !known {
		return result{}, fmt.Errorf("unknown --op %q", o.op)
	}
	return load(ctx, o, clients, kind)
}

func main() {
	// Its heap is so small that it would be collected all the time, which took a third of the machine from whom it measures.
	debug.SetGCPercent(800)
	var o options
	endpoints := flag.String("endpoints", "http://127.0.0.1:2379", "client URLs, comma-separated")
	flag.StringVar(&o.op, "op", "put", "put, range, range-serializable, txn, mixed, lease, lease-keepalive, watch-fanout, watch-latency, or fill: every key once")
	flag.IntVar(&o.connections, "connections", 1, "connections")
	flag.IntVar(&o.clients, "clients", 1, "clients in all; of watch-fanout: watchers")
	flag.Int64Var(&o.total, "total", 0, "requests in all; of watch-fanout: puts. 0: as many as there is time for")
	flag.DurationVar(&o.duration, "duration", 0, "how long; 0: until all were sent")
	flag.Float64Var(&o.rate, "rate", 0, "requests a second, latencies from when each was due; 0: each client asks when it is answered")
	flag.IntVar(&o.keySize, "key-size", 8, "digits of a key, at least, behind its prefix")
	flag.IntVar(&o.valSize, "val-size", 8, "bytes of a value")
	flag.IntVar(&o.keySpace, "key-space-size", 1, "how many keys")
	cacert, cert := flag.String("cacert", "", "authority (PEM)"), flag.String("cert", "", "client certificate (PEM)")
	key, name := flag.String("key", "", "its key (PEM)"), flag.String("server-name", "", "name expected in certificates")
	flag.StringVar(&o.user, "user", "", "user; the password is in ETCDCTL_PASSWORD")
	flag.Parse()
	o.endpoints = strings.Split(*endpoints, ",")
	o.password = os.Getenv("ETCDCTL_PASSWORD")
	var err error
	if strings.HasPrefix(o.endpoints[0], "https:") {
		o.tls, err = tlsConfig(*cacert, *cert, *key, *name)
	}
	if err == nil && o.total == 0 && o.duration == 0 && o.op != "fill" {
		err = errors.New("--total or --duration must be given")
	}
	var found result
	if err == nil {
		found, err = run(o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	_ = json.NewEncoder(os.Stdout).Encode(found)
}
