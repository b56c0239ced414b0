package python

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const pythonTypedName = "Python typed calls"

const typedModule = `
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from typing import Optional

@dataclass
class Line:
    sku: str
    price: Decimal
    day: Optional[date] = None

def cheapest(lines: list[Line]) -> Line:
    return min(lines, key=lambda line: line.price)
`

// typedClient calls both editions in short turns, and prints the median rate of each.
const typedClient = `
import datetime, decimal, statistics, sys, time
from elasticcode import Socket

count, sys.path[:0] = max(int(sys.argv[1]) // 10, 1), sys.argv[2:]
import typed2, typed3

rates = {typed2: [], typed3: []}
for module in [typed2, typed3, typed3, typed2] * 5:
    cheapest, lines = Socket(module.cheapest), [module.Line("tea", decimal.Decimal(n), datetime.date.max) for n in range(3)]
    begun = time.perf_counter()
    for result in [cheapest.submit(lines) for _ in range(count)]:
        assert result.get() == lines[0]
    rates[module].append(count / (time.perf_counter() - begun))
print(*map(statistics.median, rates.values()))
`

// TypedCalls compares calls with data classes in edition 3 to those in edition 2.
func TypedCalls(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(pythonTypedName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "python-typed"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	arguments := []string{fmt.Sprint(o.Submitted)}
	for _, edition := range []string{"2", "3"} {
		name := "typed" + edition
		repository := filepath.Join(w.Dir, name)
		if err := commitFiles(ctx, repository, map[string]string{name + ".py": typedModule, "pyproject.toml": "[tool.elasticcode]\nedition = " + edition}); err != nil {
			return err
		}
		if err := w.CreateSocket(ctx, name+".cheapest", "cheapest", &messages.Processor{Gitrepo: "file://" + repository, Module: name, Concurrency: harness.Slots}); err != nil {
			return err
		}
		arguments = append(arguments, repository)
	}
	out, err := harness.RunPython(ctx, w, o.SDK, typedClient, arguments...)
	if err != nil {
		return err
	}
	var second, third float64
	if _, err := fmt.Sscan(out, &second, &third); err != nil {
		return fmt.Errorf("read %q: %w", out, err)
	}
	r.AddResource(1, pythonTypedName+" in edition 2", second, "calls/s")
	r.AddResource(1, pythonTypedName+" in edition 3", third, "calls/s")
	r.AddResource(1, pythonTypedName+" in edition 3", 100*third/second, "% of the rate of edition 2")
	return nil
}
