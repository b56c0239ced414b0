package durable

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// asksInline is how many asks fail in the command that ends their call. A timer fails the others.
const asksInline = 16

// Ask answers an event of a durable call, and creates the call that the reply completes. If a
// transaction sent the ask, it receives a rejection.
func Ask(ctx *apply.Context, m *messages.Ask) (*messages.Reply, *messages.Error) {
	if id := messages.CallIDFrom(m.GetCall().GetId()); idempotency.IsForeign(ctx, id, m.Step) && idempotency.Known(ctx, id) {
		reportAsk(ctx, m, idempotency.ReasonIDInUse)
		reportAnswer(ctx, m.Answer, idempotency.ReasonIDInUse) // the sender may never await the reply
		return &messages.Reply{}, nil
	}
	reply, refusal := ask(ctx, m)
	if refusal != nil && len(m.Answer.GetSender()) > 0 {
		reportAsk(ctx, m, reasonOf(refusal))
		return &messages.Reply{}, nil
	}
	return reply, refusal
}

func ask(ctx *apply.Context, m *messages.Ask) (*messages.Reply, *messages.Error) {
	const op = "ask"
	id, refusal := calls.ReadID(ctx, m.GetCall().GetId(), 1)
	if refusal != nil {
		return nil, refusal
	}
	if reply, refusal, known := idempotency.AnswerKnownID(ctx, id, m.Call.Content); known {
		return reply, refusal
	}
	asked := messages.CallIDFrom(m.Answer.GetWorkflow())
	if heir, ok := remoteHeir(ctx, asked); ok && hasValue(ctx, m.Answer) {
		if place, stored := call.Find(ctx.Tx, asked); stored { // the ask's own call needs its socket
			return forwardAsk(ctx, call.At(ctx.Tx, place), heir.Bytes(), m), nil
		}
	}
	place, refusal := findAnswered(ctx, op, asked)
	if refusal != nil {
		return nil, refusal
	}
	rec := call.At(ctx.Tx, place)
	if rec.Relayed() && len(m.Answer.Sender) > 0 || ctx.Partition.Level >= messages.Level080 && isRelayedRepair(ctx, rec, m.Answer) {
		return forwardAsk(ctx, rec, rec.Leader, m), nil
	}
	if refusal := refuseRelayed(op, rec); refusal != nil {
		return nil, refusal
	}
	if !rec.Kind.Durable() {
		return nil, messages.Errorf(messages.Invalid, op, "call "+asked.String(), "only a durable function can reply, and %s is not one", rec.Name).
			WithHint("send a workflow an answer instead")
	}
	if len(m.Answer.Sender) == 0 { // otherwise SendAnswer has chosen it
		m.Answer.Id = id.String()
	}
	to, refusal := receiver(ctx, op, rec, m.Answer)
	if refusal != nil {
		return nil, refusal
	}
	box := inbox.Of(to.Call)
	if box.Seen(ctx.Tx, m.Answer.Id) {
		return nil, messages.Errorf(messages.Gone, op, "call "+asked.String(), "an ask with this key was sent before, and its reply is no longer stored")
	}
	if len(box.Asks(ctx.Tx, messages.MaxUnreadEvents)) == messages.MaxUnreadEvents {
		refusal = messages.Errorf(messages.Exhausted, op, "call "+asked.String(), "the call has too many asks without a reply (limit %d)", messages.MaxUnreadEvents)
		refusal.RetryAfter = apply.FullRetry
		return nil, refusal.WithHint("check the event's name, or retry later")
	}
	if refusal := accept(ctx, to, m.Answer, id.Bytes()); refusal != nil {
		return nil, refusal
	}
	box.AddAsk(ctx.Tx, id.Bytes())
	calls.AcceptAsk(ctx, m, to)
	return apply.Enqueued(id, messages.CallState_QUEUED, false), nil
}

// sendReplies completes the asks to which a committed turn has replied. A rerun can reply to asks of
// the original call, which has no effect.
func sendReplies(ctx *apply.Context, rec *call.Record, replies []*messages.AskReply) {
	for _, r := range replies {
		if len(r.Ask) != len(messages.CallID{}) || !inbox.Of(rec.Call).TakeAsk(ctx.Tx, r.Ask) {
			continue
		}
		var f *messages.Failure
		if r.Error != nil {
			f = calls.FailureOf(ctx, &messages.Complete{Failure: r.Error}, "exception")
		}
		calls.EndAsk(ctx, messages.CallIDFrom(r.Ask), r.Value, f)
	}
}

// failAsks fails up to budget asks of a call that has ended, and sets a timer for the others. It
// returns their number.
func failAsks(ctx *apply.Context, box inbox.Inbox, budget int) int {
	ids := box.Asks(ctx.Tx, budget+1)
	if len(ids) > budget {
		ids = ids[:budget]
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.FailAsks, Target: timer.Seq(uint64(box))})
	}
	for _, id := range ids {
		box.TakeAsk(ctx.Tx, id.Bytes())
		calls.EndAsk(ctx, id, nil, &messages.Failure{Type: messages.FailureUnanswered, Message: "the call ended before it replied"})
	}
	return len(ids)
}
