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

const pythonEditionsName = "Python editions"

// pythonReading prints the CPU seconds that convert=True and edition 2 need to read 1,000 data classes.
const pythonReading = `
import dataclasses, datetime, decimal, time, timeit
from elasticcode import decode, task

@dataclasses.dataclass
class Line:
    sku: str
    count: int
    price: decimal.Decimal
    day: datetime.date

@task(convert=True)
def converted(lines: list[Line]):
    return lines

rows = [{"sku": f"sku-{n}", "count": n, "price": "1.50", "day": "2026-03-01"} for n in range(1000)]
readers = [lambda: converted(rows), lambda: decode(list[Line], rows)]
assert readers[0]() == readers[1]()
print(*(min(timeit.repeat(read, timer=time.process_time, number=5, repeat=9)) / 5 for read in readers))
`

// Editions compares the speed of edition 2 to that of edition 1.
func Editions(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(pythonEditionsName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "python-editions"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := callsByEdition(ctx, o, w, r); err != nil {
		return err
	}
	out, err := harness.RunPython(ctx, w, o.SDK, pythonReading)
	if err != nil {
		return err
	}
	var converted, declared float64
	if _, err := fmt.Sscan(out, &converted, &declared); err != nil {
		return fmt.Errorf("read %q: %w", out, err)
	}
	const what = pythonEditionsName + ", reading 1,000 data classes"
	r.AddResource(1, what+" with convert=True", 1000*converted, "ms")
	r.AddResource(1, what+" in edition 2", 1000*declared, "ms")
	r.AddResource(1, what+" in edition 2", converted/declared, "times as fast as convert=True")
	return nil
}

// callsByEdition deploys the same function in both editions, and calls them in turns.
func callsByEdition(ctx context.Context, o harness.Options, w *harness.Network, r *report.Report) error {
	names := []string{"edition1", "edition2"}
	for i, name := range names {
		repository := filepath.Join(w.Dir, name)
		files := map[string]string{name + ".py": "def add(a: int, b: int) -> int:\n    return a + b\n",
			"pyproject.toml": fmt.Sprintf("[tool.elasticcode]\nmodule = %q\nedition = %d\n", name, i+1)}
		if err := commitFiles(ctx, repository, files); err != nil {
			return err
		}
		if err := w.CreateSocket(ctx, name, "add", &messages.Processor{Gitrepo: "file://" + repository, Module: name, Concurrency: harness.Slots}); err != nil {
			return err
		}
	}
	runs := make([][]spellingRun, len(names))
	for turn := range optionRounds * len(names) {
		i := (turn + turn/len(names)) % len(names) // each round starts with the other edition
		run, err := runSpelling(ctx, w, o.SDK, names[i], "add.submit(n, 1)", o.Submitted)
		if err != nil {
			return fmt.Errorf("measure %s: %w", names[i], err)
		}
		runs[i] = append(runs[i], run)
	}
	var rates []float64
	for i := range names {
		slices.SortFunc(runs[i], func(a, b spellingRun) int { return cmp.Compare(a.PerSec, b.PerSec) })
		median := runs[i][optionRounds/2]
		median.What = fmt.Sprintf("%s, add(a: int, b: int) in edition %d", pythonEditionsName, i+1)
		r.Add(1, median.Figure)
		rates = append(rates, median.PerSec)
	}
	r.AddResource(1, pythonEditionsName+", add(a: int, b: int) in edition 2", 100*rates[1]/rates[0], "% of the rate of edition 1")
	return nil
}
