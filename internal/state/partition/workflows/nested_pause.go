package workflows

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A workflow passes a pause on to its running steps. A step's call stores it as PausedByParent, and applies it to
// the workflow that it has returned, or returns later. A resume ends only such a pause, and never a user's.

// withParent is the note of a pause or a resume that a workflow has passed on.
const withParent = "with the outer workflow"

// SteerStep notifies a step in any partition that its workflow was paused or resumed. It does nothing if the
// step has ended, or has no call.
func SteerStep(ctx *apply.Context, id messages.CallID, pause bool) {
	if id.Partition() != ctx.Group {
		values.Mail(ctx, id.Partition(), &messages.Steer{Workflow: id.Bytes(), Pause: pause, FromParent: true})
		return
	}
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return
	}
	switch rec := call.At(ctx.Tx, place); {
	case rec.Step == nil || stateindex.Of(rec.State) != stateindex.Open:
	case rec.Socket == messages.WorkflowSocket: // a member of a map, which shares its parent's pause
		ctx.QueueWorkflowEvent(rec.Seq, (*workflow.Engine).SteerSteps)
	case rec.Held == messages.Hold_HOLD_RELAYED:
		SteerStep(ctx, messages.CallIDFrom(rec.Leader), pause)
	case rec.PausedByParent != pause:
		followParent(ctx, load(ctx, rec.Seq), pause)
	}
}

func followParent(ctx *apply.Context, step *call.Record, pause bool) {
	step.PausedByParent = pause
	if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(step.Workflow)); ok && step.Answered() {
		if workflow.Paused(ctx.Tx, place.Seq) == pause {
			step.PausedByParent = false // a user has paused it
		} else if nested := load(ctx, place.Seq); stateindex.Of(nested.State) == stateindex.Open {
			setPaused(ctx, nested, pause, withParent)
		}
	}
	ctx.Recent.Calls.Put(ctx.Tx, step)
}

// stopFollowingParent keeps a resume of the outer workflow from changing one that a user steers. It reports
// whether the outer workflow had paused it.
func stopFollowingParent(ctx *apply.Context, rec *call.Record) bool {
	if !rec.Step.GetAnswers() {
		return false
	}
	if step, ok := call.Get(ctx.Tx, rec.Step.Workflow); !ok || !step.PausedByParent {
		return false
	}
	step := load(ctx, rec.Step.Workflow)
	step.PausedByParent = false
	ctx.Recent.Calls.Put(ctx.Tx, step)
	return true
}
