package python

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

const (
	pythonClientName  = "Python client"
	pythonCallersName = "Python callers"

	// pythonRounds is how often the two sides of a ratio take turns. The median is reported.
	pythonRounds = 5
)

// pythonLoads runs one kind of load for some seconds. It prints the number of calls, the elapsed
// time, its CPU time and the median latency, all in seconds.
const pythonLoads = `
import asyncio, statistics, sys, time
from elasticcode import Socket

kind, socket, (payload, want, in_flight, seconds) = sys.argv[1], Socket(sys.argv[2]), map(eval, sys.argv[3:])
now, latencies = time.perf_counter, []

def blocking(over):
    while (begun := now()) < over:
        assert socket(payload) == want
        latencies.append(now() - begun)
    return len(latencies)

def coroutines(over):
    async def caller():
        while (begun := now()) < over:
            assert await socket.submit(payload) == want
            latencies.append(now() - begun)
    async def callers():
        await asyncio.gather(*(caller() for _ in range(in_flight)))
    asyncio.run(callers())
    return len(latencies)

def submit(over):
    while (begun := now()) < over:
        for result in [socket.submit(payload) for _ in range(in_flight)]:
            assert result.get() == want
        latencies.append(now() - begun)
    return len(latencies) * in_flight

load = globals()[kind]
load(now() + seconds / 5)
latencies.clear()
begun, used = now(), time.process_time()
print(load(begun + seconds), now() - begun, time.process_time() - used, statistics.median(latencies))
`

// measurement runs one side of a ratio.
type measurement func() (report.Figure, error)

// Client compares the Python package with the Go client, and with the package of -base-sdk.
func Client(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(pythonClientName) {
		return nil
	}
	for _, n := range o.Nodes {
		if err := pythonClientOn(ctx, o, filepath.Join(dir, fmt.Sprintf("python-client-%d", n)), n, r); err != nil {
			return fmt.Errorf("measure the Python client on %d nodes: %w", n, err)
		}
	}
	return nil
}

func pythonClientOn(ctx context.Context, o harness.Options, dir string, n int, r *report.Report) error {
	w, err := harness.StartNetwork(ctx, o, dir, n)
	if err != nil {
		return err
	}
	defer w.Close()
	turn := o.Each / pythonRounds
	python := func(sdk, kind string, inFlight int) measurement {
		return func() (report.Figure, error) { return pythonLoad(ctx, w, sdk, kind, inFlight, turn) }
	}
	goClient := func(inFlight int) measurement {
		return func() (report.Figure, error) {
			harness.CallOver(ctx, w, w.Clients[:1], harness.SocketPython, inFlight, turn/5) // warm up
			own := harness.OwnCPU()
			f := harness.CallOver(ctx, w, w.Clients[:1], harness.SocketPython, inFlight, turn) // Python also uses the first node
			if f.Failed > 0 || f.Done == 0 {
				return f, fmt.Errorf("the Go client completed %d calls, and %d failed: %s", f.Done, f.Failed, f.Error)
			}
			f.Own = float64((harness.OwnCPU() - own).Microseconds()) / float64(f.Done)
			return f, nil
		}
	}
	latency := func(f report.Figure) float64 { return f.P50 }
	rate := func(f report.Figure) float64 { return f.PerSec }
	type comparison struct {
		load, against string
		of            func(report.Figure) float64
		ours, theirs  measurement
	}
	all := []comparison{
		{"blocking call", "the Go client's latency", latency, python(harness.OwnSDK, "blocking", 1), goClient(1)},
		{"64 coroutines", "the Go client's rate", rate, python(harness.OwnSDK, "coroutines", 64), goClient(64)},
	}
	if o.Base.SDK != "" {
		all = append(all, comparison{"loop of submit()", "the rate of -base-sdk", rate, python(harness.OwnSDK, "submit", 10_000), python(o.Base.SDK, "submit", 10_000)})
	}
	for _, c := range all {
		rounds := make([][2]report.Figure, pythonRounds)
		for i := range rounds {
			for k := range 2 {
				side := (i + k) % 2 // each side goes first in turn
				if rounds[i][side], err = [2]measurement{c.ours, c.theirs}[side](); err != nil {
					return fmt.Errorf("%s: %w", c.load, err)
				}
			}
		}
		ratio := func(round [2]report.Figure) float64 { return c.of(round[0]) / c.of(round[1]) }
		slices.SortFunc(rounds, func(a, b [2]report.Figure) int { return cmp.Compare(ratio(a), ratio(b)) })
		median, name := rounds[pythonRounds/2], pythonClientName+", "+c.load
		median[0].What, median[1].What = name, name+" (baseline)"
		r.Add(n, median[0])
		r.Add(n, median[1])
		r.AddResource(n, name, 100*ratio(median), "% of "+c.against)
	}
	return nil
}

// Callers compares callers that each wait for one call with the client and node of another build.
// The CPU times of the node and workers, and the log entries, include a warm-up that adds a fifth.
func Callers(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(pythonCallersName) {
		return nil
	}
	load := func(name, kind string, inFlight int) harness.BuildLoad {
		return harness.BuildLoad{What: pythonCallersName + ", " + name, Latency: inFlight == 1, Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
			return pythonLoad(ctx, b.Network, b.SDK, kind, inFlight, o.Each/harness.BuildRounds)
		}}
	}
	loads := []harness.BuildLoad{load("64 coroutines", "coroutines", 64), load("one coroutine", "coroutines", 1), load("one blocking call", "blocking", 1)}
	return harness.CompareBuilds(ctx, o, filepath.Join(dir, "python-callers"), 1, func(*harness.Network) error { return nil }, loads, r)
}

func pythonLoad(ctx context.Context, w *harness.Network, sdk, kind string, inFlight int, d time.Duration) (report.Figure, error) {
	out, err := harness.RunPython(ctx, w, sdk, pythonLoads, kind, harness.SocketPython, harness.Payload, harness.PythonResult, fmt.Sprint(inFlight), fmt.Sprint(d.Seconds()))
	if err != nil {
		return report.Figure{}, err
	}
	var took, used, latency float64
	f := report.Figure{InFlight: inFlight}
	if _, err := fmt.Sscan(out, &f.Done, &took, &used, &latency); err != nil {
		return f, fmt.Errorf("read %q: %w", out, err)
	}
	f.PerSec, f.Own, f.P50 = float64(f.Done)/took, 1e6*used/float64(f.Done), 1e3*latency
	return f, nil
}
