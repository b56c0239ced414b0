package tasks

import (
	"context"
	"errors"
	"strings"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/messages"
)

// checkInnerRerun rejects resuming a workflow that a step returned, unless an enclosing workflow handled
// the failure. The outermost workflow would not continue, and its own rerun would repeat the work.
func (w *Workflows) checkInnerRerun(ctx context.Context, op, subject string, old *messages.Call) error {
	call, isStep := calls.Info(old), false
	for len(old.Again) == 0 && call.IsWithin() { // otherwise its partition reports the existing rerun
		id, _ := messages.ParseCallID(call.Flowparent)
		around, err := w.Calls.Latest(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
		switch {
		case errors.Is(err, messages.NotFound), errors.Is(err, messages.Gone):
			return nil // it cannot be rerun
		case err != nil:
			return err
		case around.IsWorkflow && handledFailure(around, call):
			return nil
		}
		call, isStep = around, isStep || around.IsWorkflow
	}
	if !isStep {
		return nil
	}
	return messages.Errorf(messages.Conflict, op, subject, "cannot rerun this workflow on its own: it is nested in workflow %s", call.Id).
		WithHint("to resume both workflows, run `flowcli workflow rerun %s`; to rerun only the nested one, choose where it starts with --from (API field: from)", call.Id)
}

// handledFailure reports whether a workflow continued after one of its steps ended without a result.
func handledFailure(workflow, step *messages.CallInfo) bool {
	at := workflow.Error.GetPath()
	return workflow.State == "finished" || step.State == "failed" && at != "" && !strings.HasPrefix(step.Path+".", at+".")
}
