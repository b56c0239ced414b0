package topology

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	limitedCallers = 32  // four times the places of the program's limit
	burstCalls     = 300 // five seconds of naps in six slots
)

// LimitAcrossShards compares steps of 100 ms under a shared limit of 8 in three shards with the same steps in one.
func LimitAcrossShards(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("limit across shards") {
		return nil
	}
	return withNaps(ctx, o, filepath.Join(dir, "limited-naps"), "auto", func(w *harness.Network) error {
		return compareSides(ctx, o, r, cmp.Or(o.InFlight, limitedCallers), side{"limited steps in three shards", callNap(w, "sharded.naps.limited")},
			side{"limited steps without shards", callNap(w, "plain.naps.limited")}, "80%")
	})
}

// BurstAtHome compares a burst under -w 6 in the home of three shards with the same burst without shards. Without
// loans, the ratio would be a third.
func BurstAtHome(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("home slots") {
		return nil
	}
	return withNaps(ctx, o, filepath.Join(dir, "burst-naps"), "6", func(w *harness.Network) error {
		if err := flowcli(ctx, w.Network, "update", "socket", "sharded.naps.nap", "--home"); err != nil {
			return err
		}
		var rates [2][]float64
		for range o.Rounds {
			for i, processor := range []string{"sharded", "plain"} {
				rate, err := burstRate(ctx, callNap(w, processor+".naps.nap"))
				if err != nil {
					return err
				}
				r.AddResource(1, "a burst under -w 6, "+processor, rate, "calls a second")
				rates[i] = append(rates[i], rate)
			}
		}
		addMedianRatio(r, "a burst in the home of three shards / without shards (target 90%)", rates[0], rates[1])
		return nil
	})
}

// burstRate sends burstCalls calls together, after one that starts a worker.
func burstRate(ctx context.Context, call request) (float64, error) {
	if err := call(ctx, 0); err != nil {
		return 0, err
	}
	var callers sync.WaitGroup
	failures, began := make([]error, burstCalls), time.Now()
	for i := range failures {
		callers.Go(func() { failures[i] = call(ctx, i) })
	}
	callers.Wait()
	return burstCalls / time.Since(began).Seconds(), errors.Join(failures...)
}

// withNaps runs testdata/naps on one node, as the processor plain and as the processor sharded with three shards.
func withNaps(ctx context.Context, o harness.Options, dir, workers string, use func(*harness.Network) error) error {
	o.Flags = slices.Concat([]string{"--partitions", "3"}, o.Flags)
	w, err := harness.StartNetwork(ctx, o, dir, 1)
	if err != nil {
		return err
	}
	defer w.Close()
	repository, err := goRepository(ctx, w.Network, "naps")
	if err != nil {
		return err
	}
	if err := cmp.Or(spawnGo(ctx, w.Network, repository, "plain", "-w", workers), spawnGo(ctx, w.Network, repository, "sharded", "-w", workers, "--shards", "3")); err != nil {
		return err
	}
	return use(w)
}

// callNap calls a function of testdata/naps, and checks its result.
func callNap(w *harness.Network, socket string) request {
	return func(ctx context.Context, _ int) error {
		call, err := w.Clients[0].Call(ctx, &messages.RunRequest{Socket: socket, Positional: []string{"1"}})
		if err == nil && call.GetResult() != "1" {
			err = fmt.Errorf("call %s is %s: %v", call.GetId(), call.GetState(), call.GetError())
		}
		return err
	}
}
