package python

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/sim/chaos"
)

const queuePairs = 5

// QueueLoads compares two external nodes that each run one Celery queue with two that run both.
func QueueLoads(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("own queues") {
		return nil
	}
	celery, err := chaos.FindCelery(o.Bin)
	if err != nil {
		return err
	}
	defer setenv("SHOP_QUEUES", "1")()
	var brokers [2]string
	for i, layout := range [][]string{{"celery,mail", "celery,mail"}, {"celery", "mail"}} {
		w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, fmt.Sprint("queues-", i)), 1)
		if err != nil {
			return err
		}
		defer w.Close()
		for _, queues := range layout {
			_, stop, err := startExternal(ctx, w, o, "shop", celeryWorkers, celeryCode, "--celery=shop", "--cpus=2", "--queues="+queues, "--python="+celery.Python)
			if err != nil {
				return err
			}
			defer stop()
		}
		brokers[i] = celeryBroker(w)
	}
	var ratios []float64
	for pair := range 1 + queuePairs {
		var rates [2]float64
		for _, i := range []int{pair & 1, 1 - pair&1} {
			f, err := runCeleryLoad(ctx, celery.Python, o.SDK, brokers[i], "groups", o.Celery)
			if err != nil {
				return err
			}
			rates[i] = f.PerSec
		}
		if pair > 0 { // the first pair starts the workers
			report.Progress("Celery tasks per second: identical nodes %.0f, nodes with their own queues %.0f", rates[0], rates[1])
			ratios = append(ratios, rates[1]/rates[0])
		}
	}
	slices.Sort(ratios)
	r.AddResource(1, "task rate of nodes with their own queues / identical nodes (target 95%)", 100*ratios[len(ratios)/2], "%")
	return nil
}
