package topology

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
	over := func(processors int) side {
		return side{fmt.Sprint(processors, " busy Python processors"), func(ctx context.Context, caller int) error {
			return w.Call(ctx, w.Clients[0], socket(caller%processors))
		}}
	}
	return compareSides(ctx, o, r, cmp.Or(o.InFlight, busyCallers), over(busyProcessors), over(2), "70%")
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
