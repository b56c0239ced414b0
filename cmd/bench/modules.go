package main

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/elasticcode/flow/messages"
)

// otherModule measures a durable function that makes three calls to another module of its repository.
// With the default placement, the target is at most 70% of the latency of release 4327f9fa. In
// separate partitions, the log entries show what the acknowledgements between partitions cost.
func otherModule(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants("another module") {
		return nil
	}
	load := func(what, socket string) buildLoad {
		return buildLoad{what: what, latency: true, run: func(ctx context.Context, b build) (Figure, error) {
			return closedLoop(ctx, 1, o.each/buildRounds, 1, func(ctx context.Context, _ int) error {
				return b.finishes(ctx, &messages.RunRequest{Socket: socket}, 1)
			}), nil
		}}
	}
	loads := []buildLoad{
		load("durable function that calls another module", "placed"),
		load("durable function that calls another partition", "remote"),
	}
	deploy := func(w *network) error { return w.deployCallers(ctx) }
	for _, n := range o.nodes {
		if err := compareBuilds(ctx, o, filepath.Join(dir, fmt.Sprint("modules-", n)), n, deploy, loads, r); err != nil {
			return err
		}
	}
	return nil
}

// deployCallers deploys the module stateful, and its caller twice. The socket "placed" is where the
// network puts it, and "remote" is in the partition that stateful is not in.
func (w *network) deployCallers(ctx context.Context) error {
	if err := w.deployStateful(ctx, w.dir); err != nil {
		return err
	}
	stateful, err := w.clients[0].Get(ctx, messages.Kind_KIND_PROCESSOR, "stateful")
	if err != nil {
		return err
	}
	called := stateful.Object.GetProcessor()
	for _, caller := range []struct {
		name      string
		partition uint32
	}{{"placed", 0}, {"remote", 1 + called.Partition%2}} {
		p := &messages.Processor{Gitrepo: called.Gitrepo, Module: "caller", Concurrency: slots, RequestedPartition: caller.partition}
		if err := w.createSocket(ctx, caller.name, "three_steps", p); err != nil {
			return err
		}
		if err := w.finishes(ctx, &messages.RunRequest{Socket: caller.name}, 0); err != nil {
			return err
		}
	}
	return nil
}
