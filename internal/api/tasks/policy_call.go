package tasks

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/outline"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// The workflow methods accept a call with a policy, because older programs treat it as a workflow of one step.

// outlineOfCall shows a call with a policy as a workflow whose only step is the call itself.
func (w *Workflows) outlineOfCall(ctx context.Context, op string, call *messages.CallInfo, m *messages.GetWorkflowRequest) (*messages.WorkflowInfo, error) {
	if !m.Steps {
		call.Arguments, call.Result = nil, nil
	}
	run, step := outline.NewRun(call), proto.CloneOf(call)
	step.Flowparent = call.Id
	run.Add(step)
	w.readProgress(ctx, run)
	info, err := run.Outline(&tree.Part{Kind: tree.KindStep, Socket: call.Socket}, m.Path)
	if err != nil {
		return nil, messages.Errorf(messages.NotFound, op, m.Id, "%v", err).WithHint("this is a single call, so omit the path")
	}
	if m.Steps {
		info.Steps, err = run.Steps(m.Path)
	}
	return info, err
}

// rerunCall sends a completed call again, with the same arguments, tags and policy.
func (w *Workflows) rerunCall(ctx context.Context, op string, old *messages.Call, m *messages.RerunRequest, key, owner string) (*messages.SubmitResponse, error) {
	subject := "call " + m.Id
	if err := checkCallRerun(op, subject, old, m); err != nil {
		return nil, err
	}
	if m.SameCode && old.Commit != "" { // a call that never started has no code of its own
		return w.rerunDurable(ctx, op, old, &messages.RerunRequest{Id: m.Id, SameCode: true, FromTurn: 1}, key, owner)
	}
	var response *messages.SubmitResponse
	err := w.toSocket(ctx, op, old.Name, func(to *target.Socket) error {
		if err := target.CheckArguments(op, to, old.Arguments); err != nil {
			return err
		}
		e := &messages.Enqueue{Id: messages.NewCallID(key, to.Partition, 0).Bytes(), Socket: to.ID, Arguments: shallow(old.Arguments), Owner: owner,
			Priority: old.Priority, Tracking: old.Tracking, Parent: old.Id, Tags: old.Tags, RunTags: old.RunTags, Policy: old.Policy}
		e.NotBefore, e.Replaces, e.Written = startOfRerun(old), lineage.Replaced(old), lineage.Written(old)
		if err := w.sockets.Place(ctx, to, e); err != nil {
			return err
		}
		s := newSending(w.cluster, e)
		enqueued, position, err := w.accept(ctx, s.partition(), s)
		if err == nil {
			response = &messages.SubmitResponse{Id: calls.IDText(e.Id), State: calls.StateWord(enqueued.GetState()), Duplicate: enqueued.GetDuplicate(), Dropped: enqueued.GetDropped(), Position: position}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if _, err := w.Calls.DropLetterOf(ctx, old); err != nil {
		return nil, letterRemains(op, subject, response.Id, err)
	}
	response.Warning = droppedByRerun(old)
	return response, nil
}

func checkCallRerun(op, subject string, old *messages.Call, m *messages.RerunRequest) error {
	switch {
	case old.Finished == 0:
		return messages.Errorf(messages.Conflict, op, subject, "the call is still running").WithHint("cancel it first with `flowcli workflow cancel`")
	case m.From != "" && m.From != tree.Root:
		return messages.Errorf(messages.Invalid, op, subject, "a single call has no step %s", m.From).WithHint("to run it again, use --from root")
	case m.Data != nil:
		return messages.Errorf(messages.Invalid, op, subject, "a single call can be rerun only with its original arguments").WithHint("submit a new call instead")
	case old.State == messages.CallState_FINISHED && m.From == "":
		return messages.Errorf(messages.Invalid, op, subject, "the call finished successfully, so nothing is left to run").WithHint("to run it again, use --from root")
	}
	return nil
}
