package apps

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

const socketManySteps = "stateful.many_steps"

// Replay compares the first run of a long durable function with its replay. The node restarts in
// between, so the replay includes reading the journal from disk.
func Replay(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("replay") {
		return nil
	}
	w, err := startStateful(ctx, o, filepath.Join(dir, "replay"))
	if err != nil {
		return err
	}
	defer w.Close()
	report.Progress("running a durable function with %d calls", o.Replayed)
	data, began := strconv.Itoa(o.Replayed), time.Now()
	call, err := w.Clients[0].Submit(ctx, &messages.RunRequest{Socket: socketManySteps, Data: &data})
	if err == nil {
		err = untilAwaiting(ctx, w, call.Id)
	}
	if err != nil {
		return err
	}
	first := time.Since(began)

	if err := restartWarm(ctx, w); err != nil {
		return err
	}
	began = time.Now()
	if _, err := w.Clients[0].Answer(ctx, &messages.AnswerRequest{Id: call.Id, Event: "finish"}); err != nil {
		return err
	}
	ended, err := w.Clients[0].Result(ctx, call.Id, harness.StartLimit)
	if err != nil {
		return err
	}
	second := time.Since(began)
	if ended.GetResult() != data {
		return fmt.Errorf("call %s returned %q, want %s: %s %v", call.Id, ended.GetResult(), data, ended.Stalled, ended.Error)
	}
	what := fmt.Sprintf("replay of %d calls", o.Replayed)
	r.AddResource(1, fmt.Sprintf("first run of %d calls", o.Replayed), first.Seconds(), "s")
	r.AddResource(1, what, second.Seconds(), "s")
	r.AddRatio(what+" / first run", second.Seconds(), first.Seconds())
	return nil
}

// untilAwaiting returns when a durable call waits for an event.
func untilAwaiting(ctx context.Context, w *harness.Network, id string) error {
	for {
		call, err := w.Clients[0].GetCall(ctx, id, false)
		switch {
		case err != nil:
			return err
		case call.Stalled != "" || call.Finished != 0:
			return fmt.Errorf("call %s did not reach its event: %s %v", id, call.Stalled, call.Error)
		case len(call.Awaits) > 0:
			return nil
		}
		if err := harness.Pause(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}

// restartWarm restarts the node, and returns when it has run a durable function again.
func restartWarm(ctx context.Context, w *harness.Network) error {
	node := w.Nodes[0]
	if err := node.Stop(); err != nil {
		return err
	}
	if err := node.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	if err := chaos.Until(ctx, "the node to be ready", func() bool { _, ok := node.Ready(); return ok }); err != nil {
		return err
	}
	return finishes(ctx, w, &messages.RunRequest{Socket: socketThreeSteps}, 0)
}
