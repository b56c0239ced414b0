package durable

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// This file sends the answers and asks that commit with a method or a turn.

// Reasons why an answer was not delivered. They are stored, unlike the texts of rejections.
const (
	reasonEnded   = "the receiver has ended, or does not wait for this event"
	reasonMissing = "the receiver does not exist"
)

// reasonOf returns the stored reason for a rejection.
func reasonOf(refusal *messages.Error) string {
	switch {
	case errors.Is(refusal, messages.Exhausted):
		return "the receiver has too many unread answers"
	case errors.Is(refusal, messages.Denied):
		return "the receiver follows a call of another user"
	case errors.Is(refusal, messages.NotFound):
		return reasonMissing
	case errors.Is(refusal, messages.Invalid):
		return "the receiver is not a call of a durable function"
	}
	return reasonEnded
}

// sendAnswer carries out a turn's request that answers an event, and completes what the journal
// stores of it.
func sendAnswer(ctx *apply.Context, rec *call.Record, h *journal.Head, r, stored *messages.Request) {
	stored.Event = call.Cut(r.Event, maxText)
	if ctx.Partition.Level >= messages.Level070 {
		stored.Match = call.Cut(r.Match, messages.MaxMatch)
	}
	to, f := messages.CallIDFrom(r.Call), rejection(ctx, rec, r)
	if f == nil && r.Of != 0 {
		child, open := h.Child(ctx.Tx, r.Of)
		if to = child.ID; !open {
			f = &messages.Failure{Type: messages.FailureUndeliverable, Message: reasonEnded}
		}
	}
	id := messages.ChildID(rec.ID(), h.ChildSeed(), r.Digest, r.Ordinal, to.Partition())
	switch asks := r.Kind == messages.RequestKind_REQUEST_ASK; {
	case f != nil:
		if asks {
			h.AddInput(ctx.Tx, &messages.TurnInput{Time: ctx.Now, Request: r.Number, State: messages.CallState_FAILED, Error: f})
			noteRefused(ctx, h, r.Number)
		} else {
			buryRefused(ctx, rec.Call, describeRefusal(stored, f))
		}
		if !asks || !r.Awaited {
			rec.Note(ctx.Now, call.Undelivered, stored.Event+": "+f.Message)
		}
	case asks:
		id = idempotency.UnusedID(ctx, rec.ID(), id)
		Journals{}.SendAnswer(ctx, rec, r, to, id, &messages.Step{Request: r.Number, Round: h.Number, Hops: rec.Hops})
		h.AddChild(ctx.Tx, journal.Child{Request: r.Number, Turn: h.Turns + 1, ID: id})
		stored.Call = id.Bytes()
	default:
		Journals{}.SendAnswer(ctx, rec, r, to, id, nil)
	}
}

// SendAnswer delivers the answer or ask of a request later in the same command, after the calls of
// earlier requests.
func (Journals) SendAnswer(ctx *apply.Context, sender *call.Record, r *messages.Request, to, id messages.CallID, step *messages.Step) {
	account := calls.AccountOf(ctx, ctx.MustSocket(sender.Socket))
	key := idempotency.AnswerKey(ctx, sender, id)
	if step == nil { // no journal refers to the ID
		id = key
	}
	a := &messages.Answer{Event: r.Event, Path: r.Path, Refuse: r.Refusal != nil, Reason: r.GetRefusal(), By: account, Id: key.String(),
		AnyOwner: r.AnyOwner, Sender: sender.Id, Match: r.Match}
	if given := r.Arguments.GetPositional(); len(given) > 0 {
		a.Value = given[0]
	}
	switch toSocket := r.Kind == messages.RequestKind_REQUEST_ANSWER_SOCKET; {
	case toSocket && r.Match != "": // home copies it to the other shards
		e := lineage.Submitted(sender.Call, r.RunTags, &messages.Enqueue{Owner: account, Tags: r.Tags})
		post(ctx, messages.GroupID(r.Partition), &messages.AnswerSocket{Socket: r.Socket, Answer: a, Call: e}, AnswerSocket)
	case toSocket:
		m := &messages.AnswerSocket{Socket: r.Socket, Tags: r.Tags, Answer: a}
		post(ctx, messages.GroupID(r.Partition), m, AnswerSocket)
		for _, other := range r.Shards {
			post(ctx, messages.GroupID(other), m, AnswerSocket)
		}
	case r.Kind == messages.RequestKind_REQUEST_ASK:
		e := lineage.Submitted(sender.Call, r.RunTags, &messages.Enqueue{Id: id.Bytes(), Owner: account})
		if a.Workflow = to.Bytes(); step != nil {
			e.Flowparent = sender.Id
		}
		post(ctx, to.Partition(), &messages.Ask{Answer: a, Call: e, Step: step}, Ask)
	default:
		a.Workflow = to.Bytes()
		post(ctx, to.Partition(), a, Answer)
	}
}

// post applies a command in this partition, or mails it to another. do reports its own rejections.
func post[M proto.Message](ctx *apply.Context, to messages.GroupID, m M, do func(*apply.Context, M) (*messages.Reply, *messages.Error)) {
	ctx.Later(func() {
		if to != ctx.Group {
			values.Mail(ctx, to, m)
			return
		}
		workflows.Advance(ctx) // a workflow must have started, and have consumed the previous answer
		_, _ = do(ctx, m)
		ctx.Same = false
	})
}

// Answer answers an event of a durable call or a workflow. If a transaction sent the answer, its
// history records a rejection.
func Answer(ctx *apply.Context, m *messages.Answer) (*messages.Reply, *messages.Error) {
	reply, refusal := route(ctx, m)
	if refusal != nil && len(m.Sender) > 0 {
		reportAnswer(ctx, m, reasonOf(refusal))
		return &messages.Reply{}, nil
	}
	return reply, refusal
}

func route(ctx *apply.Context, m *messages.Answer) (*messages.Reply, *messages.Error) {
	if reply := forwardToHeir(ctx, m); reply != nil {
		return reply, nil
	}
	place, refusal := findAnswered(ctx, "answer", messages.CallIDFrom(m.Workflow))
	if refusal != nil {
		return nil, refusal
	}
	rec := call.At(ctx.Tx, place)
	if rec.Relayed() && workflows.Repeated(ctx, inbox.Inbox(rec.Seq), m) { // it came before the relay
		return ctx.Unchanged(reply(rec)), nil
	}
	if rec.Relayed() && len(m.Sender) > 0 {
		forwardAnswer(ctx, rec, m)
		return &messages.Reply{}, nil
	}
	if isRelayedRepair(ctx, rec, m) {
		forwardAnswer(ctx, rec, m)
		return reply(rec), nil
	}
	if refusal := refuseRelayed("answer", rec); refusal != nil {
		return nil, refusal
	}
	if rec.Kind.Durable() {
		to, refusal := answer(ctx, rec, m)
		switch {
		case refusal != nil:
			return nil, refusal
		case to == nil:
			return ctx.Unchanged(reply(rec)), nil
		}
		return reply(rec), nil
	}
	if m.Match != "" {
		return nil, messages.Errorf(messages.Invalid, "answer", "call "+rec.ID().String(), "only a durable function can wait with a match, and %s is not one", rec.Name)
	}
	if rec.Answered() && len(m.Sender) > 0 { // for a client, the API finds the returned workflow
		if returned, ok := call.Find(ctx.Tx, messages.CallIDFrom(rec.Workflow)); ok {
			place = returned
		}
	}
	return workflows.Answer(ctx, place, m)
}

// reportAsk fails an ask that was not delivered. A plain method cannot wait for one, so it gets a note.
func reportAsk(ctx *apply.Context, m *messages.Ask, reason string) {
	if m.Step == nil {
		reportAnswer(ctx, m.Answer, reason)
		return
	}
	f := &messages.Failure{Type: messages.FailureUndeliverable, Message: reason}
	if follower := calls.FollowerOfAsk(m); len(follower) > 0 {
		ctx.RelayEnded(&messages.EndedStep{Relay: follower, Call: m.Call.Id, State: messages.CallState_FAILED, Error: f})
		return
	}
	ctx.Workflows = append(ctx.Workflows, apply.WorkflowEvent{Home: messages.CallIDFrom(m.Answer.Sender).Partition(), Ended: &messages.EndedStep{
		Step: m.Step, Call: m.Call.Id, Parent: m.Answer.Sender, State: messages.CallState_FAILED, Error: f}})
}

// reportAnswer notifies the sender's partition that an answer was not delivered.
func reportAnswer(ctx *apply.Context, a *messages.Answer, reason string) {
	m := &messages.Undelivered{Call: a.Sender, Note: call.Said(a.Event + ": " + reason)}
	if len(a.Workflow) > 0 {
		m.Note = call.Said(fmt.Sprintf("%s to call %s: %s", a.Event, messages.CallIDFrom(a.Workflow), reason))
	}
	if to := messages.CallIDFrom(a.Sender).Partition(); to != ctx.Group {
		values.Mail(ctx, to, m)
	} else {
		Undelivered(ctx, m)
	}
}

// Undelivered creates a dead letter, and adds a note to the sender's history unless retention has dropped it.
func Undelivered(ctx *apply.Context, m *messages.Undelivered) *messages.Reply {
	sender := &messages.Call{Id: m.Call}
	if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(m.Call)); ok {
		rec := calls.Load(ctx, place.Seq)
		rec.Note(ctx.Now, call.Undelivered, m.Note)
		ctx.Recent.Calls.Put(ctx.Tx, rec)
		sender = rec.Call
	}
	buryRefused(ctx, sender, m.Note)
	return &messages.Reply{}
}
