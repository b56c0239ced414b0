package calls

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	watchedName = "watched map"
	drawEvery   = 250 * time.Millisecond // the fastest that flowcli redraws a tree
)

// watcher waits for a workflow, or polls it until ctx is cancelled.
type watcher struct {
	name  string
	watch func(ctx context.Context, w *harness.Network, id string) error
}

// WatchedMap measures how much a waiting client slows a large map. Each round runs the map once
// unwatched and once with each watcher, in rotating order. It reports the median ratios.
func WatchedMap(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants(watchedName) {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "watched-map"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	watchers := []watcher{
		{"unwatched", func(context.Context, *harness.Network, string) error { return nil }},
		{"flowcli waits", func(ctx context.Context, w *harness.Network, id string) error {
			return w.Flowcli(context.WithoutCancel(ctx), "", "task", "result", id)
		}},
		{"tree is redrawn", redraw},
	}
	seconds := make([][harness.MedianRounds]float64, len(watchers))
	for round := range harness.MedianRounds {
		for turn := range watchers {
			i := (round + turn) % len(watchers)
			took, err := runMap(ctx, w, o.Members, watchers[i])
			if err != nil {
				return fmt.Errorf("%s, %s: %w", watchedName, watchers[i].name, err)
			}
			seconds[i][round] = took.Seconds()
			report.Progress("map of %d, %s: %.2f s", o.Members, watchers[i].name, took.Seconds())
		}
	}
	what := fmt.Sprintf("%s of %d, ", watchedName, o.Members)
	r.AddResource(1, what+watchers[0].name, harness.MedianRound(seconds[0]), "s")
	for i := 1; i < len(watchers); i++ {
		var percent [harness.MedianRounds]float64
		for round := range percent {
			percent[round] = 100 * seconds[i][round] / seconds[0][round]
		}
		r.AddResource(1, what+watchers[i].name, harness.MedianRound(percent), "% of unwatched")
	}
	return nil
}

// runMap runs a map over a Python function, and returns its duration by the node's clock.
func runMap(ctx context.Context, w *harness.Network, members int, by watcher) (time.Duration, error) {
	list := "[" + strings.Repeat(harness.Payload+",", members-1) + harness.Payload + "]"
	sent, err := w.Clients[0].Submit(ctx, &messages.RunRequest{Workflow: fmt.Sprintf(`{"map": %q}`, harness.SocketPython), Data: &list})
	if err != nil {
		return 0, err
	}
	watching, stop := context.WithCancel(ctx)
	var group errgroup.Group
	group.Go(func() error { return by.watch(watching, w, sent.Id) })
	call, err := w.Clients[0].Result(ctx, sent.Id, 0) // one blocked request, which reads nothing meanwhile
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
func redraw(ctx context.Context, w *harness.Network, id string) error {
	for harness.Pause(ctx, drawEvery) == nil {
		if _, err := w.Clients[0].GetWorkflow(ctx, &messages.GetWorkflowRequest{Id: id}); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}
