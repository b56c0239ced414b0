package apps

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	soakPeriods = 15
	soakActors  = 5_000
	soakBurst   = 30 // calls that are due together
)

// Soak sends a mix of tasks, methods and durable functions to three nodes at a fixed rate. It reports
// latency, memory and disk use for each period of the run. It runs only on request.
func Soak(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("soak") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "soak"), 3)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := deployOrders(ctx, w, ordersKept); err != nil {
		return err
	}
	oldest := make([]string, len(orderKinds))
	for i, kind := range orderKinds {
		if oldest[i], err = order(ctx, w, 0, newOrder(kind.socket, orderSize, soakActors)); err != nil {
			return err
		}
	}
	for period := 1; period <= soakPeriods; period++ {
		var use soakUse
		c, err := w.CostsOf(ctx, func() (report.Figure, error) { return mixedOrders(ctx, w, o.Rates[0], o.Each/soakPeriods, &use) })
		if err != nil {
			return err
		}
		c.What = fmt.Sprint("soak, period ", period)
		for _, id := range oldest {
			if _, err := w.Clients[0].Result(ctx, id, time.Second); !errors.Is(err, messages.Gone) {
				c.What += " (retention is below its limit)"
				break
			}
		}
		r.Add(3, c.Figure)
		r.AddResource(3, c.What, use.memory/use.samples, "MiB of memory")
		r.AddResource(3, c.What, use.logs/use.samples/(1<<20), "MiB of logs")
		r.AddResource(3, c.What, use.state/use.samples/float64(ordersKept*len(orderKinds)), "bytes of state for each call that may be retained")
	}
	return nil
}

// mixedOrders sends calls of each kind in turn. Latency counts from when a call was due.
func mixedOrders(ctx context.Context, w *harness.Network, rate int, d time.Duration, use *soakUse) (report.Figure, error) {
	l := harness.NewLoop(d)
	var running sync.WaitGroup
	running.Go(func() {
		for use.sample(w); time.Until(l.End) > time.Second && harness.Pause(ctx, time.Second) == nil; {
			use.sample(w)
		}
	})
	for due := l.Begun; due.Before(l.End) && harness.Pause(ctx, time.Until(due)) == nil; due = due.Add(soakBurst * time.Second / time.Duration(rate)) {
		for i := range soakBurst {
			running.Go(func() {
				_, err := order(ctx, w, i/len(orderKinds), newOrder(orderKinds[i%len(orderKinds)].socket, orderSize, soakActors))
				l.Record(due, err)
			})
		}
	}
	running.Wait()
	return l.Figure(0, 1), ctx.Err()
}

// soakUse sums samples of the nodes' resources. Single samples vary with compactions and garbage
// collections.
type soakUse struct{ samples, memory, state, logs float64 }

func (u *soakUse) sample(w *harness.Network) {
	for _, n := range w.Nodes {
		memory, _ := harness.ResidentMemory(n.PID()) // calls fail if a node has exited
		state := bytesBelow(filepath.Join(n.Data, "state"))
		*u = soakUse{u.samples + 1, u.memory + memory, u.state + state, u.logs + bytesBelow(filepath.Join(n.Data, "groups"))}
	}
}

// bytesBelow returns the size of a directory's files. It skips those that are deleted meanwhile.
func bytesBelow(dir string) (size float64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, _ error) error {
		if entry != nil {
			if info, err := entry.Info(); err == nil {
				size += float64(info.Size())
			}
		}
		return nil
	})
	return size
}
