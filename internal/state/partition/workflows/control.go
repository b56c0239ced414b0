package workflows

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
)

// Steer pauses or resumes a workflow. It does nothing if the workflow has ended or is already in
// that state.
func Steer(ctx *apply.Context, place call.Place, m *messages.Steer) (*messages.Reply, *messages.Error) {
	rec, refusal := sent(ctx, place, "steer workflow")
	if refusal != nil {
		return nil, refusal
	}
	if m.Upgrade && ctx.Partition.Level >= messages.LevelDurable {
		return nil, messages.Errorf(messages.Invalid, "upgrade", "workflow "+rec.ID().String(), "this workflow cannot be switched to new code; only workflows written as @durable functions can")
	}
	if stateindex.Of(rec.State) != stateindex.Open {
		return ctx.Unchanged(calls.CallReply(rec.Call)), nil
	}
	wasFollowing := stopFollowingParent(ctx, rec)
	if workflow.Paused(ctx.Tx, rec.Seq) != m.Pause {
		setPaused(ctx, rec, m.Pause, By(m.By))
	} else if !wasFollowing {
		return ctx.Unchanged(calls.CallReply(rec.Call)), nil
	}
	return calls.CallReply(rec.Call), nil
}

// setPaused pauses or resumes an open top-level workflow.
func setPaused(ctx *apply.Context, rec *call.Record, pause bool, note string) {
	event, do := call.Resumed, func(e *workflow.Engine) workflow.Out {
		defer scheduleContinue(ctx, rec.Seq)
		return e.Resume()
	}
	if pause {
		event, do = call.Paused, (*workflow.Engine).Pause
	}
	rec.Note(ctx.Now, event, note)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.QueueWorkflowEvent(rec.Seq, do)
}

// Answer answers an event that a workflow waits for, or stores the answer until it does.
func Answer(ctx *apply.Context, place call.Place, m *messages.Answer) (*messages.Reply, *messages.Error) {
	rec, refusal := sent(ctx, place, opAnswer)
	if refusal != nil {
		return nil, refusal
	}
	if Repeated(ctx, inbox.Of(rec.Call), m) {
		return ctx.Unchanged(calls.CallReply(rec.Call)), nil
	}
	subject, waiting := "workflow "+rec.ID().String(), workflow.Awaits(ctx.Tx, rec.Seq)
	w, refusal := findEvent(waiting, m, opAnswer, subject)
	early := refusal != nil && keepsEarly(ctx, rec, m, waiting)
	if early {
		refusal = checkNegative(ctx, rec, m, nil, subject)
	} else if refusal == nil {
		refusal = cmp.Or(CheckOpen(m, []*messages.Awaited{w.Awaited}, subject), checkNegative(ctx, rec, m, &w, subject))
	}
	if refusal != nil {
		return nil, refusal
	}
	in, refusal := AcceptAnswer(ctx, rec, m, nil, early, subject)
	if refusal != nil {
		return nil, refusal
	}
	if !early {
		ctx.QueueWorkflowEvent(w.Place, func(e *workflow.Engine) workflow.Out { return e.Answer(w.Part, in.Value, in.Error) })
	}
	return calls.CallReply(rec.Call), nil
}

// sent returns a top-level workflow, which a client or a function sent or a function returned. It
// rejects map members.
func sent(ctx *apply.Context, place call.Place, op string) (*call.Record, *messages.Error) {
	rec := call.At(ctx.Tx, Current(ctx.Tx, place))
	id := rec.ID().String()
	switch {
	case rec.Socket != messages.WorkflowSocket:
		return nil, messages.Errorf(messages.Invalid, op, "call "+id, "the ID refers to a single call to %s, not a workflow", rec.Name)
	case rec.Step != nil && !rec.Step.Answers && rec.Step.Request == 0:
		return nil, messages.Errorf(messages.Invalid, op, "workflow "+id, "the ID refers to a part of workflow %s", messages.CallIDFrom(rec.Flowparent)).WithHint("use the ID of that workflow")
	}
	rec, _ = ctx.Recent.Calls.Take(ctx.Tx, rec.Seq)
	return rec, nil
}

// findEvent returns the single event that an answer addresses.
//
// Nodes of release 0.7.0 match the reasons "it waits for no answer" and "it does not wait for" to look for
// the event in nested workflows, so these must not be reworded.
func findEvent(all []workflow.Waiting, m *messages.Answer, op, subject string) (w workflow.Waiting, refusal *messages.Error) {
	var paths, others []string
	for _, one := range all {
		switch {
		case one.Event != m.Event:
			others = append(others, one.Event)
		case m.Path == "" || one.Path == m.Path:
			w, paths = one, append(paths, one.Path)
		}
	}
	switch {
	case len(paths) == 1:
		return w, nil
	case len(paths) > 1:
		return w, messages.Errorf(messages.Conflict, op, subject, "%d steps are waiting for event %s, at these paths: %s", len(paths), m.Event, abbreviate(paths)).WithHint("choose one with --path (API field: path)")
	case len(others) > 0:
		return w, messages.Errorf(messages.Conflict, op, subject, "it does not wait for %s now, but for %s", m.Event, abbreviate(others)).
			WithCode(messages.ErrorCode_OTHER_EVENT_AWAITED)
	}
	return w, messages.Errorf(messages.Conflict, op, subject, "it waits for no answer").
		WithCode(messages.ErrorCode_NO_EVENT_AWAITED).WithHint("`flowcli workflow ls --waiting` lists the workflows that need an answer")
}

// abbreviate joins the first few names.
func abbreviate(names []string) string {
	const most = 10
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// By returns the note that names who sent a command.
func By(who string) string {
	if who == "" {
		return ""
	}
	return "by " + who
}
