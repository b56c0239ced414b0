package workflows

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// answer starts the workflow that a call's function returned. If the call is the last step of a
// loop, the workflow becomes the next round. Otherwise it becomes a child of the call, and the call
// takes its outcome.
func answer(ctx *apply.Context, place uint64, given *messages.StartWorkflow) {
	rec := load(ctx, place)
	m, refusal := unpacked(ctx, given)
	if refusal != nil {
		refuse(ctx, rec, &messages.Failure{Type: "bad_result", Message: refusal.Reason})
		return
	}
	round := asRound(ctx, rec, given, m)
	f := answerFailure(ctx, rec, m, round != nil)
	var trail []byte
	if f == nil && ctx.Partition.Level >= messages.LevelLoops {
		trail = trailBehind(ctx, rec)
		f = cycle(ctx, m, trail)
	}
	switch past := pastAnswer(ctx, rec); {
	case f != nil:
		refuse(ctx, rec, f)
	case round != nil:
		round.Step.Trail = trail
		passStep(ctx, rec, round)
	case past.isElsewhere():
		resumeElsewhere(ctx, rec, past.ID, given, m)
	case firstRoundDropped(ctx, rec):
		refuse(ctx, rec, resultGone(ctx))
	default:
		child := acceptAnswer(ctx, rec, m, nil, &messages.Step{Loop: loopOf(ctx, rec), Trail: trail})
		reuseRound(ctx, rec, child, m.GetCall().GetArguments())
		if rec.PausedByParent {
			setPaused(ctx, load(ctx, child.Seq), true, withParent)
		}
		start(ctx, child, inputOf(m.GetCall()))
	}
}

// acceptAnswer creates the workflow that a call waits for. source is the step of an earlier round
// that returned it, or nil if the call itself did.
func acceptAnswer(ctx *apply.Context, rec *call.Record, m *messages.StartWorkflow, source []byte, step *messages.Step) *call.Record {
	child := accept(ctx, messages.CallIDFrom(rec.Workflow), lineage.Child(rec.Call, &messages.Enqueue{Arguments: m.GetCall().GetArguments(), Owner: rec.Owner, Priority: rec.Priority,
		Taskparent: source, Flowparent: rec.Id, Tags: ctx.ChildTags(rec.Call, nil)}), m.Name)
	step.Workflow, step.Answers, step.Path = rec.Seq, true, rec.GetStep().GetPath()
	step.Holds = calls.HeldKeys(ctx, rec)
	calls.Supervise(ctx, rec, step, child.ID())
	child.Step, child.Hops = step, rec.Hops+1
	ctx.Recent.Calls.Put(ctx.Tx, child)
	keepRoundShards(ctx, rec, m, step.Loop.GetRound())
	workflow.StoreTree(ctx.Tx, values.OfWorkflows{Ctx: ctx}, child.Seq, m.Parts, m.OnError, pinnedBy(ctx, m))
	return child
}

// refuse fails a call whose returned workflow is rejected.
func refuse(ctx *apply.Context, rec *call.Record, f *messages.Failure) {
	if ctx.Partition.Level >= messages.LevelLoops && rec.Answered() {
		rec.Workflow = nil // the workflow will never exist, so it cannot be shown or rerun
		ctx.Recent.Calls.Put(ctx.Tx, rec)
	}
	endAnswered(ctx, rec.Seq, &messages.EndedStep{State: messages.CallState_FAILED, Error: f})
}

// answerFailure returns the failure for a returned workflow that cannot run, or nil. loops reports
// whether it would be the next round of a loop.
func answerFailure(ctx *apply.Context, rec *call.Record, m *messages.StartWorkflow, loops bool) *messages.Failure {
	switch {
	case loops && rec.Step.Loop.Round >= messages.MaxRounds:
		return &messages.Failure{Type: "too_many_rounds", Message: storedtext.TooManyRounds.At(ctx.Partition.Level, messages.MaxRounds)}
	case !loops && rec.Hops >= messages.MaxHops:
		message := storedtext.TooDeep.At(ctx.Partition.Level, messages.MaxHops)
		if ctx.Partition.Level >= messages.LevelLoops {
			message += storedtext.TooDeepHint.At(ctx.Partition.Level, messages.MaxRounds)
		}
		return &messages.Failure{Type: "too_deep", Message: message}
	}
	if reason := workflow.InvalidTreeReason(ctx.Partition.Level, m.Parts, m.OnError); reason != "" {
		return &messages.Failure{Type: "bad_result", Message: storedtext.AnswerInvalid.At(ctx.Partition.Level, reason)}
	}
	refusal := calls.CheckSize(ctx, op, func() string { return m.Name }, m.GetCall().GetArguments())
	if refusal == nil {
		refusal = values.CheckPresent(ctx, op, func() string { return m.Name }, append(m.GetCall().GetArguments().References(), workflow.References(m.Parts)...))
	}
	if refusal != nil {
		return &messages.Failure{Type: "bad_result", Message: refusal.Reason}
	}
	return nil
}

// endAnswered ends a call whose function returned a workflow.
func endAnswered(ctx *apply.Context, place uint64, m *messages.EndedStep) {
	if _, ok := call.Get(ctx.Tx, place); ok {
		calls.EndAnswered(ctx, place, m)
	}
}
