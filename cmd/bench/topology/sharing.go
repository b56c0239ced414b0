package topology

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	busyProcessors = 20
	busyCallers    = 4 * busyProcessors
	napCallers     = 120 // three times the program's concurrency
)

// BusyProcessors compares the total rate of 20 Python processors on a node with two CPUs with that of two.
func BusyProcessors(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("busy processors") {
		return nil
	}
	dir = filepath.Join(dir, "busy")
	o.Flags = slices.Concat([]string{"--cpus", "2"}, o.Flags)
	w, err := harness.StartNetwork(ctx, o, dir, 1)
	if err != nil {
		return err
	}
	defer w.Close()
	socket := func(i int) string { return fmt.Sprint(harness.SocketPython, i) }
	for i := range busyProcessors {
		p := &messages.Processor{Gitrepo: "file://" + harness.RepositoryIn(dir), Module: harness.Module, Concurrency: harness.Slots}
		if err := w.MakeSocket(ctx, socket(i), harness.Function, p); err != nil {
			return err
		}
	}
	over := func(processors int) harness.TurnLoad {
		return harness.TurnLoad{What: fmt.Sprint(processors, " busy Python processors"), Call: func(ctx context.Context, caller int) error {
			return w.Call(ctx, w.Clients[0], socket(caller%processors))
		}}
	}
	many, two, callers := over(busyProcessors), over(2), cmp.Or(o.InFlight, busyCallers)
	if err := awaitWorkers(ctx, callers, many.Call); err != nil {
		return err
	}
	turns, err := w.TakeTurns(ctx, callers, o.Each, [2]harness.TurnLoad{many, two}, r)
	if err != nil {
		return err
	}
	r.AddResource(1, many.What+" / "+two.What+" (target 50%)", 100*turns.Ratio(func(c harness.Costs) float64 { return c.PerSec }), "%")
	return nil
}

// awaitWorkers runs a load until no call has had to wait for the start of a worker for a second.
func awaitWorkers(ctx context.Context, callers int, call request) error {
	const slow = 100 // milliseconds
	for deadline := time.Now().Add(harness.StartLimit); time.Now().Before(deadline); {
		if f := harness.ClosedLoop(ctx, callers, time.Second, 1, call); f.Max < slow || f.Failed > 0 {
			return ctx.Err() // the measurement reports failures
		}
	}
	return fmt.Errorf("calls still take over %d ms after %s", slow, harness.StartLimit)
}

// OneBusyShard compares calls that wait in one shard of four with the same calls in a processor without shards.
// If the shards had equal parts of the node's concurrency, the ratio would be a quarter.
func OneBusyShard(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("one busy shard") {
		return nil
	}
	o.Flags = slices.Concat([]string{"--partitions", "4"}, o.Flags)
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "naps"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	repository, err := goRepository(ctx, w.Network, "naps")
	if err != nil {
		return err
	}
	err = cmp.Or(spawnGo(ctx, w.Network, repository, "plain"), spawnGo(ctx, w.Network, repository, "sharded", "--shards", "4"),
		flowcli(ctx, w.Network, "update", "socket", "sharded.naps.nap", "--home"))
	if err != nil {
		return err
	}
	nap := func(what, processor string) side { return side{what, callNap(w, processor+".naps.nap")} }
	return compareSides(ctx, o, r, cmp.Or(o.InFlight, napCallers), nap("waiting calls in one shard of four", "sharded"), nap("waiting calls without shards", "plain"), "80%")
}

// side is one of two loads on the same node.
type side struct {
	what string
	call request
}

// compareSides runs two loads in turn, and reports the median ratio of their rates.
func compareSides(ctx context.Context, o harness.Options, r *report.Report, callers int, subject, baseline side, target string) error {
	var rates [2][]float64
	for range o.Rounds {
		for i, s := range []side{subject, baseline} {
			f, err := steadyLoad(ctx, callers, o.Each, s.call, func() error { return harness.Pause(ctx, o.Each) })
			if err != nil {
				return err
			}
			f.What = s.what
			r.Add(1, f)
			rates[i] = append(rates[i], f.PerSec)
		}
	}
	addMedianRatio(r, fmt.Sprintf("%s / %s (target %s)", subject.what, baseline.what, target), rates[0], rates[1])
	return nil
}
