package tasks

import (
	"context"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/messages"
)

// isCancelledCall reports whether a record is a cancelled call of a task or method.
func isCancelledCall(c *messages.Call) bool {
	return c.State == messages.CallState_CANCELLED && c.Socket != messages.WorkflowSocket && !c.Kind.Durable() && c.Workflow == nil && c.Asked == nil
}

// rerunCancelled sends a cancelled call again. A delayed call keeps its start date.
func (w *Workflows) rerunCancelled(ctx context.Context, op string, old *messages.Call, m *messages.RerunRequest, key, owner string) (*messages.SubmitResponse, error) {
	if old.Step != nil {
		parent := calls.IDText(old.Flowparent)
		return nil, messages.Errorf(messages.Invalid, op, "call "+m.Id, "this call is part of call %s, and cannot be rerun on its own", parent).
			WithHint("run `flowcli rerun %s`", parent)
	}
	if _, err := w.Calls.Successor(ctx, op, old); err != nil { // a new socket with the same name needs its own permission
		return nil, err
	}
	return w.rerunCall(ctx, op, old, m, key, owner)
}

// startOfRerun returns the start date of a call's rerun. Released programs expect the rerun of a call
// with a policy to start immediately.
func startOfRerun(old *messages.Call) int64 {
	if old.Policy == nil && old.NotBefore > old.Finished {
		return old.NotBefore
	}
	return 0
}

// droppedByRerun returns a warning about what the rerun of a cancelled call lacks, or "".
func droppedByRerun(old *messages.Call) string {
	subject := "the rerun of call " + calls.IDText(old.Id)
	switch {
	case old.State != messages.CallState_CANCELLED:
	case old.NotBefore > old.Finished && startOfRerun(old) == 0:
		return subject + " is not delayed"
	case old.Reminder:
		return subject + " is not a reminder, so its actor cannot replace or cancel it"
	case old.Tick != 0:
		return subject + " does not belong to its schedule"
	case old.Appended:
		return subject + " starts without its checkpoint and items"
	}
	return ""
}
