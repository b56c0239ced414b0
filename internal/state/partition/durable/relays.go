package durable

import (
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// A relayed call keeps no answers. It forwards the answers and asks of transactions, which follow its leader through
// the outbox. The API sends a client's to the leader, because a forwarded one could not be refused.

// Relayed sends a call's early answers and asks to its new leader, in order. The call keeps their IDs while it is open,
// so that it recognizes a repeated answer.
func (Journals) Relayed(ctx *apply.Context, rec *call.Record) {
	box, to := inbox.Inbox(rec.Seq), messages.CallIDFrom(rec.Leader).Partition()
	for _, oldest := range box.Oldest(ctx.Tx, math.MaxInt) {
		in := box.Take(ctx.Tx, oldest.Topic())
		m := &messages.Answer{Workflow: rec.Leader, Event: in.Event, Match: in.Match, Value: in.Value, By: in.By, Sender: rec.Id,
			Refuse: in.Error != nil, Reason: in.Error.GetMessage()}
		if len(in.Ask) > 0 && box.TakeAsk(ctx.Tx, in.Ask) {
			values.Mail(ctx, to, calls.RelayAsk(ctx, messages.CallIDFrom(in.Ask), m))
		} else {
			values.Mail(ctx, to, m)
		}
		values.DropNames(ctx, messages.References(in.Value))
	}
}

// forwardAnswer sends an answer to the leader of a relayed call.
func forwardAnswer(ctx *apply.Context, rec *call.Record, m *messages.Answer) {
	m = proto.CloneOf(m)
	m.Workflow = rec.Leader
	values.Mail(ctx, messages.CallIDFrom(rec.Leader).Partition(), m)
}

// isRelayedRepair reports whether an answer for a repaired call can be forwarded to the leader of its rerun, rec. The
// API cannot find that leader from the ID of the repaired call.
func isRelayedRepair(ctx *apply.Context, rec *call.Record, m *messages.Answer) bool {
	return rec.ID() != messages.CallIDFrom(m.Workflow) && rec.Held == messages.Hold_HOLD_RELAYED && hasValue(ctx, m)
}

// forwardAsk sends an ask for rec to the call in another shard that receives its answers, and returns the reply. If a
// client or a journal has the ask's ID, a call with that ID follows the forwarded one, whose content is then that ID.
func forwardAsk(ctx *apply.Context, rec *call.Record, receiver []byte, m *messages.Ask) *messages.Reply {
	id, to := messages.CallIDFrom(m.Call.Id), messages.CallIDFrom(receiver).Partition()
	next, reply := proto.CloneOf(m), &messages.Reply{}
	next.Answer.Workflow, next.Call.Id = receiver, shard.Move(id, to).Bytes()
	if len(m.Answer.Sender) == 0 { // a refusal must reach the client's call, as it reaches a journal's
		next.Answer.Sender, next.Answer.Id, next.Step = rec.Id, id.String(), new(messages.Step)
		reply = apply.Enqueued(id, messages.CallState_QUEUED, false)
	}
	if next.Step != nil {
		next.Call.Content = m.Call.Id
		calls.AcceptRelayedAsk(ctx, m, rec, next.Call.Id)
	}
	values.Mail(ctx, to, next)
	return reply
}

// refuseRelayed rejects a client's command for a relayed call that is open, and otherwise returns nil.
func refuseRelayed(op string, rec *call.Record) *messages.Error {
	if rec.Held != messages.Hold_HOLD_RELAYED {
		return nil
	}
	return messages.Errorf(messages.Unavailable, op, "call "+rec.ID().String(), "the call runs in another shard, as call %s", messages.CallIDFrom(rec.Leader)).
		WithHint("try again, or use that ID")
}
