package durable

import (
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A function can put its own ID in a request, so that another call can answer it. A rerun has a new ID,
// and its replay then differs from the journal. In that case, each copied turn sees the ID under which
// it was recorded, and the rerun becomes the heir of the answers to that ID.

// failureMismatch is the type with which a runner reports a replay that differs from its journal.
const failureMismatch = "mismatch"

// retryWithRecordedIDs repeats a rerun's first turn if its replay under its own ID has differed from the
// journal, and reports whether it did. If the second replay stalls too, the next one starts over.
func retryWithRecordedIDs(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, c *messages.Complete) bool {
	if len(h.Recorders) == 0 || c.Outcome != messages.Outcome_STALLED {
		return false
	}
	if h.Adoption == journal.TryingIDs {
		h.Adoption = journal.OwnID
		return false
	}
	if h.Adoption != journal.OwnID || c.Failure.GetType() != failureMismatch {
		return false
	}
	h.Adoption = journal.TryingIDs
	calls.Suspend(ctx, k, rec)
	settle(ctx, k, rec, h)
	return true
}

// keepReplayedIDs stores the choice with which a rerun's first turn has succeeded.
func keepReplayedIDs(ctx *apply.Context, rec *call.Record, h *journal.Head) {
	switch h.Adoption {
	case journal.OwnID:
		h.Recorders = nil
	case journal.TryingIDs:
		h.Adopt(ctx.Tx)
		announceHeir(ctx, rec, h, false)
		rec.Note(ctx.Now, call.Resumed, "the copied turns see the ID of call "+h.Recorders[0].ID.String()+", and its answers reach this call")
	case journal.AdoptedIDs:
	}
}

// announceHeir tells the other partitions whose IDs a relayed rerun has adopted that it is their heir, or has ended.
func announceHeir(ctx *apply.Context, rec *call.Record, h *journal.Head, ended bool) {
	for _, r := range h.Recorders {
		if h.Adoption == journal.AdoptedIDs && r.ID.Partition() != ctx.Group {
			values.Mail(ctx, r.ID.Partition(), &messages.SetHeir{Call: r.ID.Bytes(), Heir: rec.Id, Ended: ended})
		}
	}
}

// SetHeir applies a message of announceHeir.
func SetHeir(ctx *apply.Context, m *messages.SetHeir) *messages.Reply {
	journal.SetRemoteHeir(ctx.Tx, messages.CallIDFrom(m.Call), messages.CallIDFrom(m.Heir), !m.Ended)
	return &messages.Reply{}
}

// remoteHeir returns the only heir of an ID, if that is in another shard and no new call has the same key.
func remoteHeir(ctx *apply.Context, id messages.CallID) (_ messages.CallID, ok bool) {
	heirs := journal.RemoteHeirs(ctx.Tx, id, 2)
	if len(heirs) != 1 || len(journal.Heirs(ctx.Tx, id, 1)) > 0 {
		return messages.CallID{}, false
	}
	place, stored := call.Find(ctx.Tx, id)
	return heirs[0], !stored || stateindex.Of(call.At(ctx.Tx, place).State) != stateindex.Open
}

// forwardToHeir sends an answer on if the only heir of its call is in another shard. It then returns the reply, and
// otherwise nil.
func forwardToHeir(ctx *apply.Context, m *messages.Answer) *messages.Reply {
	id := messages.CallIDFrom(m.Workflow)
	heir, ok := remoteHeir(ctx, id)
	if !ok || !hasValue(ctx, m) {
		return nil
	}
	rec := &call.Record{Call: &messages.Call{Id: m.Workflow, State: messages.CallState_QUEUED}}
	if place, ok := call.Find(ctx.Tx, id); ok {
		rec = call.At(ctx.Tx, place)
		if answeredBefore(ctx, rec, m) {
			return ctx.Unchanged(reply(rec))
		}
	}
	forwarded := proto.CloneOf(m)
	forwarded.Workflow = heir.Bytes()
	values.Mail(ctx, heir.Partition(), forwarded)
	return reply(rec)
}

// hasValue reports whether the partition has an answer's value, which it must before it can forward the answer.
func hasValue(ctx *apply.Context, m *messages.Answer) bool {
	return values.CheckPresent(ctx, "answer", m.GetEvent, messages.References(m.Value)) == nil
}

// heirOf returns the open rerun that has adopted an ID, or nil if there is none.
func heirOf(ctx *apply.Context, op string, id messages.CallID) (*call.Record, *messages.Error) {
	var heirs []*call.Record
	for _, seq := range journal.Heirs(ctx.Tx, id, 2) {
		heirs = append(heirs, call.At(ctx.Tx, call.Place{Seq: seq}))
	}
	switch len(heirs) {
	case 0:
		return nil, nil
	case 1:
		return heirs[0], nil
	}
	return nil, messages.Errorf(messages.Conflict, op, "call "+id.String(), "the call has ended, and several of its reruns are open, including %s and %s", heirs[0].ID(), heirs[1].ID()).
		WithHint("send the answer to one of those calls instead")
}

// findAnswered returns the call that an answer names. If retention has dropped it, that is its heir.
func findAnswered(ctx *apply.Context, op string, id messages.CallID) (call.Place, *messages.Error) {
	if place, ok := latestRepair(ctx, id); ok {
		return place, nil
	}
	heir, refusal := heirOf(ctx, op, id)
	switch {
	case refusal != nil:
		return call.Place{}, refusal
	case heir == nil:
		return call.Place{}, retention.Missing(ctx.Tx, op, id)
	}
	return call.Place{Seq: heir.Seq}, nil
}
