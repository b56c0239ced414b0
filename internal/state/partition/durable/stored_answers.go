package durable

import (
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// This file stores the answers that have a match, and notifies the calls that wait for them.

// storeAnswer accepts an answer with a match at its socket's home. It does not check the partition's level,
// which can lag behind the network's. Nodes send such an answer only if all replicas understand it.
func storeAnswer(ctx *apply.Context, m *messages.AnswerSocket) (*messages.Reply, *messages.Error) {
	const op = "answer"
	k, refusal := answeredSocket(ctx, m)
	if refusal != nil {
		return nil, refusal
	}
	if len(m.Answer.Match) > messages.MaxMatch {
		return nil, messages.Errorf(messages.Invalid, op, k.String(), "the match is too long: %d bytes (limit %d)", len(m.Answer.Match), messages.MaxMatch)
	}
	topic := match.TopicOf(k.ID, m.Answer.Event, m.Answer.Match)
	id := messages.DeriveCallID(fmt.Sprintf("answer %x", string(topic)), m.Answer.Id, 0, ctx.Group)
	reply, refusal, known := idempotency.AnswerKnownID(ctx, id, m.Call.GetContent())
	if refusal != nil {
		return nil, messages.Errorf(messages.Conflict, op, k.String(), "the idempotency key was already used for another answer with this event and match").
			WithHint("use a different key")
	} else if known {
		return withCopies(ctx, k, reply), nil
	}
	in := &messages.TurnInput{Kind: messages.InputKind_INPUT_EVENT, Time: ctx.Now, Event: m.Answer.Event, Match: m.Answer.Match,
		By: call.Cut(m.Answer.By, messages.MaxName), Value: m.Answer.Value, WebhookTime: m.Answer.WebhookTime}
	if m.Answer.Refuse {
		in.Value, in.Error = nil, call.Bound(&messages.Failure{Type: "refused", Message: m.Answer.Reason})
	} else if len(in.Value) == 0 {
		in.Value = []byte("null")
	}
	store := AnswerStore(ctx, k.ID, k.Config.Name, k.Config.Retention)
	seq := AcceptAnswer(ctx, store, id, m.Call, in, nil)
	a := &match.Answer{Topic: topic, Seq: seq, Position: seq, Input: in}
	in.Value = nil
	a.Add(ctx.Tx, store.Number)
	copyToShards(ctx, k, store, a)
	deliver(ctx, topic)
	return withCopies(ctx, k, apply.Enqueued(id, messages.CallState_FINISHED, false)), nil
}

// answeredSocket returns the socket that an answer is for, and checks the answer.
func answeredSocket(ctx *apply.Context, m *messages.AnswerSocket) (*socket.Socket, *messages.Error) {
	const op = "answer"
	k, ok := ctx.Socket(m.Socket)
	if !ok || k.Stage >= socket.Removed {
		return nil, messages.Errorf(messages.NotFound, op, "socket "+m.Socket, "the socket does not exist")
	}
	if m.Answer.GetId() == "" || len(m.Answer.Event) > messages.MaxName {
		return nil, messages.Errorf(messages.Invalid, op, k.String(), "an answer needs an ID, and an event name of at most %d bytes", messages.MaxName)
	}
	if refusal := calls.CheckSize(ctx, op, k.String, messages.Only(m.Answer.Value)); refusal != nil {
		return nil, refusal
	}
	return k, values.CheckPresent(ctx, op, k.String, messages.References(m.Answer.Value))
}

// StoredValue returns the value of the call that stores an answer, or nil for a refusal.
func StoredValue(view kv.View, rec *call.Record) []byte {
	if given := call.Arguments(view, rec).GetPositional(); len(given) > 0 {
		return given[0]
	}
	return nil
}

// deliver notifies the calls that wait for a topic with a new answer. Each topic has its own timer for
// the calls that do not fit in the command, so a large delivery does not delay other topics.
func deliver(ctx *apply.Context, topic match.Topic) {
	if d, running := topic.Delivery(ctx.Tx); running {
		topic.SetDelivery(ctx.Tx, match.Delivery{From: d.From, Again: true})
		return
	}
	if next, _ := notifyCalls(ctx, topic, 0, ctx.Cap(inlineReceivers)); next != 0 {
		deliverLater(ctx, topic, match.Delivery{From: next})
	}
}

const (
	// inlineReceivers limits the calls that a new answer wakes in its own command. One turn can send 256 answers.
	inlineReceivers = 16
	// receiversPerTick limits those of each later command. If more woke together, their turns would fill the
	// partition's log entries, and its other calls would wait behind those.
	receiversPerTick = 8
	// idleReceivers is the limit instead while the partition is idle.
	idleReceivers = 256

	// A partition is idle if it has accepted only child calls, and at most idleChildren, for idleTime. The woken
	// calls may have started those.
	idleTime     = 100 * time.Millisecond
	idleChildren = 512
)

// isIdle reports whether many calls can wake together without delaying others.
func isIdle(ctx *apply.Context) bool {
	view, children := call.ReadAhead(ctx.Tx, false), uint64(0)
	for r := range call.Descend(view, call.Last) {
		rec := call.At(view, call.Place{Seq: r.Last, Block: r.Block})
		if rec.Received <= ctx.Now-idleTime.Microseconds() {
			break
		}
		if children += r.Len(); len(rec.Parent) == 0 || children > idleChildren {
			return false
		}
	}
	return true
}

func deliverLater(ctx *apply.Context, topic match.Topic, d match.Delivery) {
	topic.SetDelivery(ctx.Tx, d)
	ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.DeliverMatch, Target: string(topic)})
}

// continueDelivery advances a topic's delivery, and returns the amount of work.
func continueDelivery(ctx *apply.Context, topic match.Topic) int {
	d, _ := topic.Delivery(ctx.Tx)
	limit := receiversPerTick
	if ctx.Partition.Level >= messages.Level080 && isIdle(ctx) {
		limit = idleReceivers
	}
	next, work := notifyCalls(ctx, topic, d.From, ctx.Cap(limit))
	switch {
	case next != 0:
		deliverLater(ctx, topic, match.Delivery{From: next, Again: d.Again})
	case d.Again:
		deliverLater(ctx, topic, match.Delivery{})
	default:
		topic.EndDelivery(ctx.Tx)
	}
	return max(1, work)
}

// notifyCalls lets up to limit waiting calls take their next answers. It returns the position of the next call
// or 0, and the amount of work.
func notifyCalls(ctx *apply.Context, topic match.Topic, from uint64, limit int) (next uint64, work int) {
	copied := uint64(0)
	for i, seq := range topic.Waiting(ctx.Tx, from, limit+1) {
		if i == limit || copied >= uint64(ctx.Cap(maxCopiedBytes)) {
			return seq, work
		}
		rec, h := calls.Load(ctx, seq), journal.MustLoad(ctx.Tx, seq)
		before := h.Size
		if takeStored(ctx, rec, h, func(t match.Topic) bool { return t == topic }) {
			h.Save(ctx.Tx)
			ctx.Recent.Calls.Put(ctx.Tx, rec)
			wakeRecord(ctx, rec)
		}
		copied += h.Size - before
		work = max(i+1, int(copied*apply.MaxWork/maxCopiedBytes))
	}
	return 0, work
}
