package workflows

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/flow/apply"
	"github.com/elasticcode/flow/flow/call"
	"github.com/elasticcode/flow/flow/values"
	"github.com/elasticcode/flow/flow/workflow"
	"github.com/elasticcode/flow/messages"
)

// A step of a rerun whose function had answered with a workflow is called again: the repair may be in
// that function, and rights are checked with each answer. If the answer is the same, that workflow is a
// rerun too, and so is each round of its loop for as long as the answers stay the same.

// remembering gives a step that knows which call had answered with a workflow in its place: the one
// that it runs again, or, if that did not get so far, the one before.
func remembering(ctx *apply.Context, step *messages.Step, old *call.Record) *messages.Step {
	answered := old.Step.GetAnswered()
	if len(old.Workflow) > 0 {
		answered = old.Id
	}
	if len(answered) == 0 || ctx.Partition.Level < messages.LevelInnerReruns {
		return step
	}
	step = proto.CloneOf(step)
	step.Answered = answered
	return step
}

// takeOverRound lets the workflow that a call waits for take over from the same round of the call
// that it remembers, if that has the same tree and the same input.
func takeOverRound(ctx *apply.Context, head, round *call.Record, given *messages.Arguments) {
	if len(head.Step.GetAnswered()) == 0 {
		return
	}
	place, ok := call.Find(ctx.Tx, messages.CallIDFrom(head.Step.Answered))
	if !ok {
		return
	}
	id := roundID(ctx, call.At(ctx.Tx, place), round.Step.Loop.GetRound())
	if place, ok = call.Find(ctx.Tx, id); !ok || !workflow.Known(ctx.Tx, place.Seq) || !workflow.Load(ctx.Tx, place.Seq).Over {
		return
	}
	if proto.Equal(call.Arguments(ctx.Tx, call.At(ctx.Tx, place)), given) {
		workflow.Takes(ctx.Tx, values.OfWorkflows{Ctx: ctx}, round.Seq, place.Seq, &messages.Rerun{Of: id.Bytes()})
		RunsAgain(ctx, id.Bytes(), round.Id)
	}
}

// RunsAgain notes of a workflow, if it is kept, which other workflow or call runs it again.
func RunsAgain(ctx *apply.Context, old, by []byte) {
	if len(old) == 0 || ctx.Partition.Level < messages.LevelOnce {
		return
	}
	if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(old)); ok && workflow.Known(ctx.Tx, place.Seq) {
		workflow.RunsAgain(ctx.Tx, place.Seq, by)
	}
}

// twice refuses to do the rest of a workflow that another one has done, or does: a rerun takes over from the one that
// it names, and from no other.
func twice(ctx *apply.Context, m *messages.StartWorkflow, old *messages.WorkflowState) *messages.Error {
	if !m.Once || len(old.Again) == 0 {
		return nil
	}
	by := messages.CallIDFrom(old.Again)
	refusal := messages.Errorf(messages.Conflict, op, "workflow "+messages.CallIDFrom(m.Rerun.Of).String(), "it was run again as %s, whose work would be done twice", by)
	if place, ok := call.Find(ctx.Tx, by); ok {
		if state := call.At(ctx.Tx, place).State; state == messages.CallState_FAILED || state == messages.CallState_CANCELLED {
			return refusal.WithHint("that has not finished either, so go on from there: flowcli rerun %s", by)
		}
	}
	return refusal.WithHint("flowcli task result %s gives its result; to do work again, name the part to begin with: --from of flowcli, from of the API; root is all of it", by)
}
