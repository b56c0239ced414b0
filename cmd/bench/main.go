// Command bench measures the shipped binaries: calls per second and latency, on
// one node and on three, beside yardsticks taken in the same run (the disk's own
// sync rate, a bare raft log, a bare pipe to a Python worker), so that a noisy
// machine does not decide; then memory, restart and idle CPU.
//
//	make build && go run ./cmd/bench              everything, a few minutes
//	go run ./cmd/bench -quick                     a first look
//	go run ./cmd/bench -nodes 1 -only python      what matches, on one node
//	go run ./cmd/bench compare a.json b.json      two runs beside each other
//	go run ./cmd/bench plot a.json                drawings of a run, into bin/plots
//
// The table goes to stdout, progress to stderr. It refuses to run in memory.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/elasticcode/flow/cmd/bench/calls"
	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/cmd/bench/storage"
	"github.com/elasticcode/flow/cmd/bench/yardstick"
)

const quickEach, quickBuffered, quickOverload = time.Second, 100_000, 5 * time.Second

const quickMembers, quickReplayed, quickCelery, quickSubmitted, quickSteps = 5_000, 500, 1_000, 1_000, 100

// minQuota is the least that the kernel accepts, which is 1 ms in each period.
const minQuota = 0.05

func parse(args []string) (harness.Options, error) {
	o := harness.Options{Builds: 3}
	var nodes, rates, only, flags, baseFlags, sockets, backlogs, parts, ids string
	var quick bool
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.StringVar(&nodes, "nodes", "1,3", "network sizes to measure, in nodes")
	f.DurationVar(&o.Each, "for", 5*time.Second, "duration of each load")
	f.StringVar(&rates, "rates", "500,2000", "`calls` per second for the open loops")
	f.IntVar(&o.InFlight, "inflight", 0, "measure only with this number of `calls` in flight")
	f.StringVar(&only, "only", "", "measure only what matches this `pattern`; cmd/bench/README.md lists the names")
	f.IntVar(&o.Buffered, "buffered", 1_000_000, "number of queued calls when measuring memory and restart time")
	f.IntVar(&o.Actors, "actors", 0, "number of idle actors for 'at rest' to compare with the -buffered calls, e.g. 10000000")
	f.IntVar(&o.Sleepers, "suspended", 0, "number of suspended durable calls in 'matches', and for 'at rest' to compare with the -buffered calls, e.g. 1000000")
	f.IntVar(&o.Steps, "steps", 500, "number of steps in each durable function for 'steps and items'")
	f.IntVar(&o.Replayed, "replayed", 10_000, "number of calls in the durable function for 'replay'")
	f.IntVar(&o.Celery, "celery", 10_000, "number of tasks in each load of 'celery', 'Celery costs' and 'own queues', a multiple of 100")
	f.IntVar(&o.Members, "members", 100_000, "members of the watched map, and named schedules")
	f.IntVar(&o.Pages, "pages", 50_000, "highest number of WebSockets and of watched actors in 'live actors'")
	f.IntVar(&o.Fleet, "fleet", 47, "number of nodes besides the three servers in 'fleet'")
	f.DurationVar(&o.Overload, "overload", time.Minute, "duration of the overload, at three times the node's capacity")
	f.StringVar(&sockets, "sockets", "10,1000", "numbers of `sockets` to measure with, e.g. 10,1000,100000")
	f.StringVar(&backlogs, "backlogs", "10,1000,100000", "backlog sizes in `calls` to measure latency with, e.g. 10,100000,10000000")
	f.StringVar(&parts, "partitions", "1,2,4,16", "numbers of partitions to measure with")
	f.StringVar(&ids, "ids", "5000000,50000000", "numbers of IDs for 'remembered IDs'; 'keyed calls' uses the first")
	f.IntVar(&o.Rounds, "rounds", harness.BuildRounds, "number of rounds of each load in 'orders', 'keyed calls', 'nine servers', 'one busy shard', 'answer latency', 'features' and 'Restate'; the median is reported")
	f.DurationVar(&o.SyncDelay, "sync-delay", 0, "time to add to each disk sync of a node, as on a cloud disk; needs strace")
	f.StringVar(&o.JSON, "json", "", "`file` to write the results to as JSON")
	f.StringVar(&o.Profile, "cpuprofile", "", "`file` for a CPU profile of the load generator itself")
	f.StringVar(&o.Profiles, "profiles", "", "`directory` for a CPU profile of each node under each load")
	f.StringVar(&flags, "flags", "", "flags for each node, e.g. '--log-store bolt'")
	f.StringVar(&o.Bin, "bin", "bin", "directory that contains node and flowcli")
	f.IntVar(&o.Pairs, "pairs", 0, "compare closed loops with a baseline network in this number of `pairs` of runs, each as long as -for")
	f.StringVar(&o.Base.Bin, "base-bin", "bin", "-bin of the baseline for -pairs, 'another module' and 'Celery costs'")
	f.StringVar(&baseFlags, "base-flags", "", "-flags of the baseline")
	f.BoolVar(&o.Base.Python, "base-python", false, "run the Python function in the baseline, to compare another language with it")
	f.StringVar(&o.Base.SDK, "base-sdk", "", "`directory` of another Python package, such as a release's sdk/python, for 'Python client' and 'Celery costs' to compare with")
	f.IntVar(&o.Submitted, "submitted", 20_000, "number of calls of each spelling in 'Python options' and 'Python spellings', and of each edition in 'Python editions' and 'Python typed calls'")
	f.StringVar(&o.SDK, "sdk", harness.OwnSDK, "`directory` of the Python package for 'Python options' and Celery; set it with -bin to measure a release")
	f.BoolVar(&quick, "quick", false, fmt.Sprintf("quick run: %s per load, %d calls buffered", quickEach, quickBuffered))
	f.StringVar(&o.Language, "language", "go", "`language` of the functions in 'orders': go, python or typescript")
	f.StringVar(&o.Restate, "restate", "restate-server", "`program` of the server that 'Restate' compares with")
	f.StringVar(&o.Blobs.Ray, "ray", "", "`python` interpreter with Ray and numpy, for 'blob array' to compare with")
	f.StringVar(&o.Blobs.Store, "blob-store", "", "S3 `URL` at which the blob benchmarks store blobs; the secret key is read from BENCH_S3_SECRET")
	f.Int64Var(&o.Blobs.File, "blob-file", 5e9, "size of the file in 'blob file', in `bytes`")
	f.Int64Var(&o.Scrubbed, "scrubbed", 2e9, "size of the store in 'scrub', in `bytes`")
	f.Int64Var(&o.Purged, "purged", 2e9, "size of the store in 'purge', in `bytes`")
	f.StringVar(&o.Scale.Rows, "rows", "", "comma-separated `rows` of 'nine servers': three, nine, apps, shards, crowd, replicas and, with -base-bin, base (default all)")
	f.StringVar(&o.Scale.Workloads, "workloads", "", "comma-separated `workloads` of 'nine servers': tasks, methods, tenants, steps, limited and source (default all)")
	f.Float64Var(&o.Scale.Quota, "quota", 0.16, "`CPUs` for each server and its workers in 'nine servers' and 'moving actors'")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	f.Visit(func(set *flag.Flag) { o.Base.Given = o.Base.Given || set.Name == "base-bin" })
	if quick {
		o.Each, o.Buffered, o.Overload = quickEach, quickBuffered, quickOverload
		o.Members, o.Replayed = min(o.Members, quickMembers), min(o.Replayed, quickReplayed)
		o.Celery, o.Builds = min(o.Celery, quickCelery), 1
		o.Submitted, o.Steps = min(o.Submitted, quickSubmitted), min(o.Steps, quickSteps)
		o.Purged, o.Scrubbed = min(o.Purged, storage.QuickPurged), min(o.Scrubbed, storage.QuickPurged)
	}
	if o.Rounds < 1 {
		return o, fmt.Errorf("-rounds %d: the number of rounds must be positive", o.Rounds)
	}
	if o.Scale.Quota < minQuota {
		return o, fmt.Errorf("-quota %g: a server needs at least %g CPUs", o.Scale.Quota, minQuota)
	}
	if o.Steps < 1 {
		return o, fmt.Errorf("-steps %d: the number of steps must be positive", o.Steps)
	}
	if o.Submitted < 1 {
		return o, fmt.Errorf("-submitted %d: the number of calls must be positive", o.Submitted)
	}
	if o.Celery < 100 || o.Celery%100 != 0 {
		return o, fmt.Errorf("-celery %d: the number of tasks must be a positive multiple of 100", o.Celery)
	}
	if o.Members < 1 {
		return o, fmt.Errorf("-members %d: a map needs at least one member", o.Members)
	}
	var err error
	for _, list := range []struct {
		flag, text string
		to         *[]int
	}{{"-nodes", nodes, &o.Nodes}, {"-rates", rates, &o.Rates}, {"-sockets", sockets, &o.Sockets}, {"-backlogs", backlogs, &o.Backlogs}, {"-partitions", parts, &o.Partitions}, {"-ids", ids, &o.IDs}} {
		if *list.to, err = numbers(list.flag, list.text); err != nil {
			return o, err
		}
	}
	if o.Pairs != 0 && o.Pairs < calls.MinPairs {
		return o, fmt.Errorf("-pairs %d: at least %d pairs are needed for a confidence interval", o.Pairs, calls.MinPairs)
	}
	if o.Base.Bin, err = filepath.Abs(o.Base.Bin); err != nil {
		return o, err
	}
	o.Flags, o.Base.Flags = strings.Fields(flags), strings.Fields(baseFlags)
	if o.Only, err = regexp.Compile(only); err != nil {
		return o, fmt.Errorf("-only %s: %w", only, err)
	}
	o.Bin, err = filepath.Abs(o.Bin)
	return o, err
}

// numbers reads a list of them.
func numbers(flag, text string) (all []int, err error) {
	for t := range strings.SplitSeq(text, ",") {
		n, err := strconv.Atoi(t)
		if err != nil || n < 1 {
			return nil, fmt.Errorf("%s %s: %q is not a positive number", flag, text, t)
		}
		all = append(all, n)
	}
	return all, nil
}

// garbagePercent lets more gather than Go would: what the load generator uses the nodes lack,
// and it holds little.
const garbagePercent = 400

func main() {
	if len(os.Args) > 1 && os.Args[1] == "compare" {
		leave(report.Compare(os.Args[2:], os.Stdout))
	}
	if len(os.Args) > 1 && os.Args[1] == "plot" {
		leave(report.Plot(os.Args[2:]))
	}
	o, err := parse(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	debug.SetGCPercent(garbagePercent)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	if err == nil {
		err = run(ctx, o, os.Stdout)
	}
	stop()
	leave(err)
}

func leave(err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "bench: %v\n", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func run(ctx context.Context, o harness.Options, to io.Writer) (err error) {
	if o.Profile != "" {
		stop, err := harness.ProfileTo(o.Profile)
		if err != nil {
			return err
		}
		defer stop()
	}
	dir, err := os.MkdirTemp("", "flow-bench-")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w\nthe nodes' logs and data are in %s", err, dir)
			return
		}
		err = os.RemoveAll(dir)
	}()
	if err := yardstick.RefuseMemory(dir); err != nil {
		return err
	}
	if o.Pairs > 0 {
		return calls.Pairs(ctx, o, dir, to)
	}
	r := report.New(ctx)
	for _, measure := range benchmarks {
		if err := measure(ctx, o, dir, r); err != nil {
			return err
		}
	}
	r.Finish()
	r.Print(to)
	if o.JSON != "" {
		return r.Write(o.JSON)
	}
	return nil
}
