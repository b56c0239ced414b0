package python

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

const importRounds = 15

// Imports compares the CPU time of a process that imports the decorators with one that imports asyncio.
func Imports(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("Python imports") {
		return nil
	}
	python, err := harness.PythonPath()
	if err != nil {
		return err
	}
	programs := []string{"import asyncio", "from elasticcode import task, durable, actor"}
	costs := make([][]float64, len(programs))
	for range 1 + importRounds {
		for i, program := range programs {
			c := exec.CommandContext(ctx, python, "-c", program)
			c.Env = append(os.Environ(), "PYTHONPATH="+o.SDK, "PYTHONDONTWRITEBYTECODE=", "PYTHONPYCACHEPREFIX="+filepath.Join(dir, "bytecode"))
			if out, err := c.CombinedOutput(); err != nil {
				return fmt.Errorf("%s: %w\n%s", program, err, out)
			}
			costs[i] = append(costs[i], 1000*(c.ProcessState.UserTime()+c.ProcessState.SystemTime()).Seconds())
		}
	}
	asyncio, own := harness.MedianOf(costs[0][1:]), harness.MedianOf(costs[1][1:]) // the first round compiles the modules
	r.AddResource(1, "Python imports, task, durable and actor", own, "ms")
	r.AddRatio("Python imports, task, durable and actor / asyncio", own, asyncio)
	return nil
}
