package python

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	pythonOptionsName   = "Python options"
	pythonSpellingsName = "Python spellings"
	pythonMemoryName    = "Python memory"
	socketAdd           = "bench.add"

	// optionRounds is how often each spelling runs. The round with the median rate is reported.
	optionRounds = 3

	// batchedSpellings is the number of spellings, from the first, whose calls share batches.
	batchedSpellings = 3

	// memoryFactor multiplies -submitted, so that the calls outweigh the interpreter's own memory.
	memoryFactor = 50
)

// spellings are the ways of sending a call. The first is the baseline of the others.
var spellings = []struct{ name, submit string }{
	{"plain calls", "add.submit(n, 1)"},
	{"keywords", "add.submit(n, two=1)"},
	{"a shared policy", "retried.submit(n, 1)"},
	{"distinct keys", "add.options(key=f'order-{run}-{n}').submit(n, 1)"},
	{"random UUIDs as keys", "add.options(key=str(uuid.uuid4())).submit(n, 1)"},
	{"distinct tags", "add.options(tags={'order': n}).submit(n, 1)"},
}

// pythonSpelling submits a number of calls, and then gets their results. It prints the elapsed time
// and its CPU time in seconds, and its peak memory in KiB.
const pythonSpelling = `
import resource, sys, time, uuid
from elasticcode import Socket

add, count, submit = Socket(sys.argv[1]), int(sys.argv[2]), eval("lambda n: " + sys.argv[3])
retried, run = add.options(retries=3), uuid.uuid4().hex[:8]
assert submit(-1).get() == 0
begun, used = time.perf_counter(), time.process_time()
for n, result in enumerate([submit(n) for n in range(count)]):
    assert result.get() == n + 1
print(time.perf_counter() - begun, time.process_time() - used, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss)
`

// spellingRun is one run of pythonSpelling.
type spellingRun struct {
	report.Figure
	peakKiB float64
}

// Options compares submit() and get() with keywords and options to plain calls.
func Options(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(pythonOptionsName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "python-options"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := deployAdd(ctx, w); err != nil {
		return err
	}
	runs := make([][]spellingRun, len(spellings))
	for turn := range optionRounds * len(spellings) {
		i := (turn + turn/len(spellings)) % len(spellings) // each round starts with another spelling
		run, err := runSpelling(ctx, w, o.SDK, socketAdd, spellings[i].submit, o.Submitted)
		if err != nil {
			return fmt.Errorf("measure %s: %w", spellings[i].name, err)
		}
		runs[i] = append(runs[i], run)
	}
	var plain spellingRun
	for i, s := range spellings {
		slices.SortFunc(runs[i], func(a, b spellingRun) int { return cmp.Compare(a.PerSec, b.PerSec) })
		median := runs[i][optionRounds/2]
		median.What = pythonOptionsName + ", " + s.name
		r.Add(1, median.Figure)
		r.AddResource(1, median.What+", peak memory", median.peakKiB/1024, "MiB")
		if i == 0 {
			plain = median
		} else {
			r.AddResource(1, median.What, 100*median.PerSec/plain.PerSec, "% of the rate of plain calls")
		}
	}
	return nil
}

// Spellings compares each spelling with the same spelling in another build.
func Spellings(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(pythonSpellingsName) {
		return nil
	}
	var loads []harness.BuildLoad
	for _, s := range spellings {
		loads = append(loads, harness.BuildLoad{What: pythonSpellingsName + ", " + s.name, Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
			run, err := runSpelling(ctx, b.Network, b.SDK, socketAdd, s.submit, o.Submitted)
			return run.Figure, err
		}})
	}
	deploy := func(w *harness.Network) error { return deployAdd(ctx, w) }
	return harness.CompareBuilds(ctx, o, filepath.Join(dir, "python-spellings"), 1, deploy, loads, r)
}

// Memory compares the client's peak memory for many calls in the spellings that share batches.
func Memory(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(pythonMemoryName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "python-memory"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := deployAdd(ctx, w); err != nil {
		return err
	}
	for _, s := range spellings[:batchedSpellings] {
		run, err := runSpelling(ctx, w, o.SDK, socketAdd, s.submit, memoryFactor*o.Submitted)
		if err != nil {
			return fmt.Errorf("measure %s: %w", s.name, err)
		}
		r.AddResource(1, fmt.Sprintf("%s, %d with %s", pythonMemoryName, run.Done, s.name), run.peakKiB/1024, "MiB")
	}
	return nil
}

func deployAdd(ctx context.Context, w *harness.Network) error {
	return w.CreateSocket(ctx, socketAdd, "add_two", &messages.Processor{Gitrepo: "file://" + harness.RepositoryIn(w.Dir), Module: harness.Module, Concurrency: harness.Slots})
}

func runSpelling(ctx context.Context, w *harness.Network, sdk, socket, submit string, count int) (run spellingRun, err error) {
	out, err := harness.RunPython(ctx, w, sdk, pythonSpelling, socket, fmt.Sprint(count), submit)
	if err != nil {
		return run, err
	}
	var took, used float64
	if _, err := fmt.Sscan(out, &took, &used, &run.peakKiB); err != nil {
		return run, fmt.Errorf("read %q: %w", out, err)
	}
	run.Figure = report.Figure{InFlight: count, Done: int64(count), PerSec: float64(count) / took, Own: 1e6 * used / float64(count)}
	return run, nil
}
