package python

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

const (
	runTagsName  = "Python run tags"
	runTagRounds = 5
)

// taggedClient sends a number of calls in one way, and prints its CPU time in seconds.
const taggedClient = `
import contextlib, sys, time
from elasticcode import Socket, run_tags

add, count, method, tagged = Socket(sys.argv[1]), int(sys.argv[2]), sys.argv[3], sys.argv[4] == "true"
block = run_tags if tagged else lambda **tags: contextlib.nullcontext()
size = 1 if method == "enqueue" else count
assert add.submit(0, 0).get() == 0
used, results = time.process_time(), []
for first in range(0, count, size):
    with block(tenant="acme", request=first):
        results += [getattr(add, method)(n, 1) for n in range(first, first + size)]
assert [result.get() for result in results] == list(range(1, count + 1))
print(time.process_time() - used)
`

// RunTags compares the CPU time of tasks with two run tags and with none. It counts the client, the
// node and the workers. Buffered calls share their tags, and each enqueued call has its own.
func RunTags(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(runTagsName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "python-run-tags"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := deployAdd(ctx, w); err != nil {
		return err
	}
	for _, load := range []struct {
		method string
		count  int
	}{{"submit", o.Submitted}, {"enqueue", max(1, o.Submitted/20)}} {
		used := map[bool][]float64{}
		for turn := range 2 * runTagRounds {
			tagged, before := (turn+turn/2)%2 == 1, w.CPUTime()+w.WorkersCPU()
			out, err := harness.RunPython(ctx, w, o.SDK, taggedClient, socketAdd, fmt.Sprint(load.count), load.method, fmt.Sprint(tagged))
			if err != nil {
				return err
			}
			var client float64
			if _, err := fmt.Sscan(out, &client); err != nil {
				return fmt.Errorf("read %q: %w", out, err)
			}
			used[tagged] = append(used[tagged], client+(w.CPUTime()+w.WorkersCPU()-before).Seconds())
		}
		what, plain := fmt.Sprintf("%s, %s()", runTagsName, load.method), harness.MedianOf(used[false])
		r.AddResource(1, what+" without tags", 1e6*plain/float64(load.count), "µs of CPU time per call")
		r.AddResource(1, what, 100*harness.MedianOf(used[true])/plain, "% of the CPU time without tags")
	}
	return nil
}
