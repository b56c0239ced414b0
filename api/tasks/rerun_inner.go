package tasks

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/api/calls"
	"github.com/elasticcode/flow/messages"
)

// refuseInner refuses to do the rest of a workflow that a step has answered with, unless the workflow around it
// has finished without it: that one would not go on, and its own rerun would do the same work.
func (w *Workflows) refuseInner(ctx context.Context, op, subject string, old *messages.Call) error {
	inner := calls.Info(old)
	outer, steps := inner, 0
	for calls.IsWithin(outer) {
		id, err := messages.ParseCallID(outer.Flowparent)
		if err == nil {
			outer, err = w.Calls.Latest(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
		}
		if errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone) {
			return nil // nobody can run that again
		} else if err != nil {
			return err
		}
		if outer.IsWorkflow {
			steps++
		}
	}
	if steps == 0 || outer.State == "finished" {
		return nil
	}
	return messages.Errorf(messages.Conflict, op, subject, "a step of workflow %s has answered with it, and that would not go on", outer.Id).
		WithHint("flowcli workflow rerun %s runs the rest of both", outer.Id)
}
