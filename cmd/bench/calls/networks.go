package calls

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

// Networks measures the loads on a network of each size.
func Networks(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !anyLoad(o) {
		return nil
	}
	for _, n := range o.Nodes {
		if err := onNetwork(ctx, o, filepath.Join(dir, fmt.Sprintf("%d-nodes", n)), n, r); err != nil {
			return fmt.Errorf("measure %d nodes: %w", n, err)
		}
	}
	return nil
}

func anyLoad(o harness.Options) bool {
	for _, s := range harness.Sockets {
		for _, l := range harness.Loads {
			if o.Wants(s.Name + ", " + l.Name) {
				return true
			}
		}
		for _, rate := range o.Rates {
			if o.Wants(openName(s.Name, rate)) {
				return true
			}
		}
	}
	for _, size := range payloads {
		if o.Wants(payloadName(size)) {
			return true
		}
	}
	return o.Wants("idle") || o.Wants(plugName) || o.Wants(commandName) || o.Wants(commitName)
}

func onNetwork(ctx context.Context, o harness.Options, dir string, n int, r *report.Report) error {
	w, err := harness.StartNetwork(ctx, o, dir, n)
	if err != nil {
		return err
	}
	defer w.Close()
	if o.Wants("idle") {
		if err := harness.MeasureIdle(ctx, o, w, r); err != nil {
			return err
		}
	}
	for c := range o.ClosedLoops {
		if _, err := c.Load.Run(ctx, w, c.Socket, c.InFlight, o.Each/5); err != nil { // warm up
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		before, workers, own := w.CPUTime(), w.WorkersCPU(), harness.OwnCPU()
		profiled := w.Profiles.Take(ctx, c.Name, o.Each)
		f, err := c.Load.Run(ctx, w, c.Socket, c.InFlight, o.Each)
		if err := errors.Join(err, profiled()); err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		f.What = c.Name
		f.CPU = float64((w.CPUTime() - before).Microseconds()) / float64(max(f.Done, 1))
		f.Workers = float64((w.WorkersCPU() - workers).Microseconds()) / float64(max(f.Done, 1))
		f.Own += float64((harness.OwnCPU() - own).Microseconds()) / float64(max(f.Done, 1))
		r.Add(n, f)
	}
	for _, s := range harness.Sockets[:2] { // how load comes has nothing to do with the language
		if err := openLoops(ctx, o, w, s.Socket, s.Name, r); err != nil {
			return err
		}
	}
	if err := withPayloads(ctx, o, w, r); err != nil {
		return err
	}
	if err := plugHops(ctx, o, w, r); err != nil {
		return err
	}
	return people(ctx, o, w, r)
}
