package workflows

import (
	"fmt"

	"github.com/elasticcode/flow/flow/apply"
	"github.com/elasticcode/flow/flow/call"
	"github.com/elasticcode/flow/flow/calls"
	"github.com/elasticcode/flow/flow/values"
	"github.com/elasticcode/flow/flow/workflow"
	"github.com/elasticcode/flow/messages"
)

// answer starts the workflow that the function of a call has answered with. The call ends as
// it does.
func answer(ctx *apply.Context, place uint64, m *messages.StartWorkflow) {
	rec := load(ctx, place)
	m, refusal := unpacked(ctx, m)
	if refusal != nil {
		endAnswered(ctx, place, &messages.EndedStep{State: messages.CallState_FAILED, Error: &messages.Failure{Type: "bad_result", Message: refusal.Reason}})
		return
	}
	if f := unanswerable(ctx, rec, m); f != nil {
		endAnswered(ctx, place, &messages.EndedStep{State: messages.CallState_FAILED, Error: f})
		return
	}
	c := m.GetCall()
	child := accept(ctx, messages.CallIDFrom(rec.Workflow), &messages.Enqueue{Arguments: c.GetArguments(), Owner: rec.Owner, Priority: rec.Priority,
		Tracking: rec.Tracking, Parent: rec.Id, Flowparent: rec.Id, Trace: messages.Follows(rec.Trace)}, m.Name)
	child.Step = &messages.Step{Workflow: place, Answers: true, Path: rec.GetStep().GetPath()}
	child.Hops = rec.Hops + 1
	ctx.Recent.Calls.Put(ctx.Tx, child)
	workflow.Plant(ctx.Tx, values.OfWorkflows{Ctx: ctx}, child.Seq, m.Parts, m.OnError, pinnedBy(ctx, m))
	start(ctx, child, inputOf(c))
}

// unanswerable says why a call fails whose function has answered with a workflow.
func unanswerable(ctx *apply.Context, rec *call.Record, m *messages.StartWorkflow) *messages.Failure {
	if rec.Hops >= messages.MaxHops {
		return &messages.Failure{Type: "too_deep", Message: fmt.Sprintf("it answered with a workflow, and %d functions and plugs before it have led here, which is the most: it seems to go round without end", messages.MaxHops)}
	}
	if reason := workflow.Misshapen(m.Parts, m.OnError); reason != "" {
		return &messages.Failure{Type: "bad_result", Message: "the workflow that it answered with is none: " + reason}
	}
	refusal := calls.CheckSize(op, func() string { return m.Name }, m.GetCall().GetArguments())
	if refusal == nil {
		refusal = values.CheckPresent(ctx, op, func() string { return m.Name }, append(m.GetCall().GetArguments().References(), workflow.References(m.Parts)...))
	}
	if refusal != nil {
		return &messages.Failure{Type: "bad_result", Message: refusal.Reason}
	}
	return nil
}

// endAnswered ends a call whose function had answered with a workflow.
func endAnswered(ctx *apply.Context, place uint64, m *messages.EndedStep) {
	if _, ok := call.Get(ctx.Tx, place); ok {
		calls.EndAnswered(ctx, place, m)
	}
}
