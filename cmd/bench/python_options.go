package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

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
	Figure
	peakKiB float64
}

// pythonOptions compares submit() and get() with keywords and options to plain calls.
func pythonOptions(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants(pythonOptionsName) {
		return nil
	}
	w, err := startNetwork(ctx, o, filepath.Join(dir, "python-options"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := w.deployAdd(ctx); err != nil {
		return err
	}
	runs := make([][]spellingRun, len(spellings))
	for turn := range optionRounds * len(spellings) {
		i := (turn + turn/len(spellings)) % len(spellings) // each round starts with another spelling
		run, err := runSpelling(ctx, w, o.sdk, socketAdd, spellings[i].submit, o.submitted)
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
		r.add(1, median.Figure)
		r.addResource(1, median.What+", peak memory", median.peakKiB/1024, "MiB")
		if i == 0 {
			plain = median
		} else {
			r.addResource(1, median.What, 100*median.PerSec/plain.PerSec, "% of the rate of plain calls")
		}
	}
	return nil
}

// pythonSpellings compares each spelling with the same spelling in another build.
func pythonSpellings(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants(pythonSpellingsName) {
		return nil
	}
	var loads []buildLoad
	for _, s := range spellings {
		loads = append(loads, buildLoad{what: pythonSpellingsName + ", " + s.name, run: func(ctx context.Context, b build) (Figure, error) {
			run, err := runSpelling(ctx, b.network, b.sdk, socketAdd, s.submit, o.submitted)
			return run.Figure, err
		}})
	}
	deploy := func(w *network) error { return w.deployAdd(ctx) }
	return compareBuilds(ctx, o, filepath.Join(dir, "python-spellings"), 1, deploy, loads, r)
}

// pythonMemory compares the client's peak memory for many calls in the spellings that share batches.
func pythonMemory(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants(pythonMemoryName) {
		return nil
	}
	w, err := startNetwork(ctx, o, filepath.Join(dir, "python-memory"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := w.deployAdd(ctx); err != nil {
		return err
	}
	for _, s := range spellings[:batchedSpellings] {
		run, err := runSpelling(ctx, w, o.sdk, socketAdd, s.submit, memoryFactor*o.submitted)
		if err != nil {
			return fmt.Errorf("measure %s: %w", s.name, err)
		}
		r.addResource(1, fmt.Sprintf("%s, %d with %s", pythonMemoryName, run.Done, s.name), run.peakKiB/1024, "MiB")
	}
	return nil
}

func (w *network) deployAdd(ctx context.Context) error {
	return w.createSocket(ctx, socketAdd, "add_two", &messages.Processor{Gitrepo: "file://" + repositoryIn(w.dir), Module: module, Concurrency: slots})
}

func runSpelling(ctx context.Context, w *network, sdk, socket, submit string, count int) (run spellingRun, err error) {
	out, err := runPython(ctx, w, sdk, pythonSpelling, socket, fmt.Sprint(count), submit)
	if err != nil {
		return run, err
	}
	var took, used float64
	if _, err := fmt.Sscan(out, &took, &used, &run.peakKiB); err != nil {
		return run, fmt.Errorf("read %q: %w", out, err)
	}
	run.Figure = Figure{InFlight: count, Done: int64(count), PerSec: float64(count) / took, Own: 1e6 * used / float64(count)}
	return run, nil
}
