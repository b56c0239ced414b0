package tasks

import (
	"context"
	"errors"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// noAnswer is all that a partition says of an answer that nothing waits for. Its words are part of the log's results.
const noAnswer = "it waits for no answer"

// otherAnswer begins what it says if it waits for other events.
const otherAnswer = "it does not wait for "

// whyUnawaited adds to that refusal whether the answer is early or late. Any other error stays as it is.
func (w *Workflows) whyUnawaited(ctx context.Context, m *messages.AnswerRequest, err error) error {
	var refused *messages.Error
	if !errors.As(err, &refused) || refused.Reason != noAnswer {
		return err
	}
	got, unread := w.Calls.GetCall(ctx, connect.NewRequest(&messages.GetCallRequest{Id: m.Id, Arguments: true}))
	if unread != nil || got.Msg.Joined != "" { // a past round says nothing of its loop
		return err
	}
	call, told := got.Msg, *refused
	root := documentOf(call)
	if root == nil {
		return err
	}
	parts, _ := root.Numbered()
	isIt := func(p *messages.Part) bool { return p.Kind == messages.PartKind_PART_EVENT && p.Event == m.Event }
	answered := func(e *messages.Event) bool {
		return e.Name == "answered" && strings.HasPrefix(e.Note+" ", m.Event+" ")
	}
	switch {
	case call.State == "cancelled":
		told.Reason += " any more: it was cancelled"
	case call.Finished != 0:
		told.Reason += " any more: it has " + call.State
	case !slices.ContainsFunc(parts, isIt):
		told.Reason += ", and has no event " + m.Event
	case slices.ContainsFunc(call.Awaits, func(e *messages.Awaited) bool { return e.Event == m.Event }) && m.Path != "":
		told.Reason += " at part " + m.Path
	case slices.ContainsFunc(call.Events, answered):
		told.Reason += " now: " + m.Event + " has been answered"
	default:
		told.Reason += " now: it has not come to " + m.Event + " yet, or has gone on without it"
		return told.WithHint("answers are not kept for later: answer once `flowcli workflow ls --waiting` lists it")
	}
	return told.WithHint("flowcli workflow show %s", m.Id)
}
