package apps

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const (
	burstCode = "cmd/bench/testdata/burst"

	// The calls sleep for a second, so the nodes can offer more CPUs than the machine has.
	burstNodes, burstCPUs = 3, 8
	// burstLength is the length of the burst at full concurrency, in units of -for.
	burstLength = 12
)

// Burst compares -w auto with the best fixed -w, which is the number of all CPUs. Each gets a new
// processor that has run one call.
func Burst(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("burst") {
		return nil
	}
	dir = filepath.Join(dir, "burst")
	o.Flags = append(slices.Clone(o.Flags), "--cpus", fmt.Sprint(burstCPUs))
	w, err := harness.StartNetwork(ctx, o, dir, burstNodes)
	if err != nil {
		return err
	}
	defer w.Close()
	repository, err := chaos.MakeRepository(ctx, burstCode, filepath.Join(dir, "naps"))
	if err != nil {
		return err
	}
	calls := burstNodes * burstCPUs * max(int(burstLength*o.Each/time.Second), 1)
	var seconds [2]float64
	for i, p := range []*messages.Processor{{Concurrency: burstNodes * burstCPUs}, {Auto: true}} {
		p.Gitrepo, p.Module = repository, "naps"
		what := fmt.Sprintf("burst of %d one-second calls, -w %s", calls, p.ConcurrencyText())
		report.Progress("running a %s", what)
		took, err := timeBurst(ctx, w, fmt.Sprint("naps", i), p, calls)
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		seconds[i] = took.Seconds()
		r.AddResource(burstNodes, what, seconds[i], "s")
	}
	r.AddResource(burstNodes, "burst with -w auto / best fixed -w", 100*seconds[1]/seconds[0], "%")
	return nil
}

// timeBurst deploys a processor, and returns the time from submitting the calls until all have finished.
func timeBurst(ctx context.Context, w *harness.Network, name string, p *messages.Processor, calls int) (time.Duration, error) {
	for _, object := range []*messages.Object{
		{Kind: messages.Kind_KIND_PROCESSOR, Name: name, Spec: &messages.Object_Processor{Processor: p}},
		{Kind: messages.Kind_KIND_SOCKET, Name: name, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: name, Queue: "bench", Function: "nap"}}},
	} {
		if _, err := w.Clients[0].Create(ctx, object); err != nil {
			return 0, err
		}
	}
	if err := finishes(ctx, w, &messages.RunRequest{Socket: name}, 0); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := submitNumbers(ctx, w, name, calls, func(context.Context, string) error { return nil }); err != nil {
		return 0, err
	}
	for left := int64(calls); left > 0; {
		err := harness.Pause(ctx, 4*pollEvery)
		if err == nil {
			left, err = unfinished(ctx, w)
		}
		if err != nil {
			return 0, err
		}
	}
	took := time.Since(began)
	return took, harness.StoredCalls{Socket: name, State: "finished", Calls: int64(calls + 1), Description: "finished"}.Intact(ctx, w)
}
