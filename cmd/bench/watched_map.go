package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/messages"
)

const (
	watchedName   = "watched map"
	watchedRounds = 3
	drawEvery     = 250 * time.Millisecond // the fastest that flowcli redraws a tree
)

// watcher waits for a workflow, or polls it until ctx is cancelled.
type watcher struct {
	name  string
	watch func(ctx context.Context, w *network, id string) error
}

// watchedMap measures how much a waiting client slows a large map. Each round runs the map once
// unwatched and once with each watcher, in rotating order. It reports the median ratios.
func watchedMap(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants(watchedName) {
		return nil
	}
	w, err := startNetwork(ctx, o, filepath.Join(dir, "watched-map"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	watchers := []watcher{
		{"unwatched", func(context.Context, *network, string) error { return nil }},
		{"flowcli waits", func(ctx context.Context, w *network, id string) error {
			return w.flowcli(context.WithoutCancel(ctx), "", "task", "result", id)
		}},
		{"tree is redrawn", redraw},
	}
	seconds := make([][watchedRounds]float64, len(watchers))
	for round := range watchedRounds {
		for turn := range watchers {
			i := (round + turn) % len(watchers)
			took, err := w.runMap(ctx, o.members, watchers[i])
			if err != nil {
				return fmt.Errorf("%s, %s: %w", watchedName, watchers[i].name, err)
			}
			seconds[i][round] = took.Seconds()
			progress("map of %d, %s: %.2f s", o.members, watchers[i].name, took.Seconds())
		}
	}
	what := fmt.Sprintf("%s of %d, ", watchedName, o.members)
	r.addResource(1, what+watchers[0].name, medianRound(seconds[0]), "s")
	for i := 1; i < len(watchers); i++ {
		var percent [watchedRounds]float64
		for round := range percent {
			percent[round] = 100 * seconds[i][round] / seconds[0][round]
		}
		r.addResource(1, what+watchers[i].name, medianRound(percent), "% of unwatched")
	}
	return nil
}

func medianRound(rounds [watchedRounds]float64) float64 {
	slices.Sort(rounds[:])
	return rounds[watchedRounds/2]
}

// runMap runs a map over a Python function, and returns its duration by the node's clock.
func (w *network) runMap(ctx context.Context, members int, by watcher) (time.Duration, error) {
	list := "[" + strings.Repeat(payload+",", members-1) + payload + "]"
	sent, err := w.clients[0].Submit(ctx, &messages.RunRequest{Workflow: fmt.Sprintf(`{"map": %q}`, socketPython), Data: &list})
	if err != nil {
		return 0, err
	}
	watching, stop := context.WithCancel(ctx)
	var group errgroup.Group
	group.Go(func() error { return by.watch(watching, w, sent.Id) })
	call, err := w.clients[0].Result(ctx, sent.Id, 0) // one blocked request, which reads nothing meanwhile
	stop()
	if failed := group.Wait(); err == nil {
		err = failed
	}
	if err == nil && call.State != "finished" {
		err = fmt.Errorf("workflow %s is %s: %v", call.Id, call.State, call.Error)
	}
	return time.Duration(call.GetFinished()-call.GetReceived()) * time.Microsecond, err
}

// redraw requests a workflow's tree as flowcli does in a terminal, and the Python package in a notebook.
func redraw(ctx context.Context, w *network, id string) error {
	for pause(ctx, drawEvery) == nil {
		if _, err := w.clients[0].GetWorkflow(ctx, &messages.GetWorkflowRequest{Id: id}); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}
