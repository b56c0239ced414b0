package limits

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// This file has the messages and the timer of a limit that spans shards. A command sends one message for each limit
// and shard, so home frees a place only together with the cost and the pause of its attempt.

// draft returns the message that the current command will send about a limit to a partition.
func draft(ctx *apply.Context, l *limit.Limit, to messages.GroupID, create func() proto.Message) proto.Message {
	i := slices.IndexFunc(ctx.LimitMail, func(m apply.LimitMessage) bool { return m.To == to && m.Limit == l.ID })
	if i < 0 {
		i, ctx.LimitMail = len(ctx.LimitMail), append(ctx.LimitMail, apply.LimitMessage{To: to, Limit: l.ID, Message: create()})
	}
	return ctx.LimitMail[i].Message
}

func report(ctx *apply.Context, l *limit.Limit, change *messages.PlaceChange) {
	m := draft(ctx, l, l.Home, func() proto.Message {
		return &messages.ChangePlaces{Processor: l.Processor, Limit: l.Name, From: uint32(ctx.Group)}
	}).(*messages.ChangePlaces)
	m.Changes = append(m.Changes, change)
}

func grantsTo(ctx *apply.Context, l *limit.Limit, shard messages.GroupID) *messages.GrantPlaces {
	return draft(ctx, l, shard, func() proto.Message {
		return &messages.GrantPlaces{Processor: l.Processor, Limit: l.Name, To: uint32(shard)}
	}).(*messages.GrantPlaces)
}

// SendMail puts the messages of the current command into the outbox.
func SendMail(ctx *apply.Context) {
	for _, m := range ctx.LimitMail {
		values.Mail(ctx, m.To, m.Message)
	}
	ctx.LimitMail = nil
}

// maxMarked limits the messages that markLate reads.
const maxMarked = 4096

// markLate makes a silent shard decline the grants that it has not received yet. Their attempts would otherwise
// start together when it returns, and even during a pause.
func markLate(ctx *apply.Context, l *limit.Limit, p *limit.Peer) {
	last := outbox.Last(ctx.Tx, p.Shard)
	var marked []outbox.Message
	for pending := range outbox.PendingBack(ctx.Tx, p.Shard, last) {
		if last-pending.Seq >= maxMarked {
			break
		}
		if pending.Command.Type != messages.CommandGrantPlaces {
			continue
		}
		decoded, err := pending.Command.Decode()
		if err != nil {
			apply.Fail("cannot decode message %d to partition %d: %v", pending.Seq, p.Shard, err)
		}
		if m := decoded.(*messages.GrantPlaces); m.Processor == l.Processor && m.Limit == l.Name {
			m.Late = true
			if pending.Command, err = messages.NewCommand(m); err != nil {
				apply.Fail("cannot encode a message to partition %d: %v", p.Shard, err)
			}
			marked = append(marked, pending)
		}
	}
	for _, m := range marked {
		outbox.Replace(ctx.Tx, m)
	}
}

// NextReview returns when the first of a limit's waits for another shard or for a slot ends, or 0.
func NextReview(l *limit.Limit) (at int64) {
	consider := func(t int64) {
		if t != 0 && (at == 0 || t < at) {
			at = t
		}
	}
	consider(l.AskedUntil)
	consider(l.TrialUntil)
	if len(l.Held) > 0 {
		consider(l.Held[0].Until)
	}
	for _, p := range l.Peers {
		consider(p.CheckAt)
	}
	if l.KeptUntil != limit.Expired {
		consider(l.KeptUntil)
	}
	return at
}

// ReviewTimer returns the timer of a limit's next review.
func ReviewTimer(l *limit.Limit) timer.Timer {
	return timer.Timer{At: l.ReviewAt, Kind: timer.Places, Target: string(l.ID.Append(nil))}
}

// scheduleReview only advances the timer. Most waits end early, and a needless review is cheaper than a new timer
// for each grant.
func scheduleReview(ctx *apply.Context, l *limit.Limit) {
	at := NextReview(l)
	if at == 0 || l.ReviewAt != 0 && l.ReviewAt <= at {
		return
	}
	dropReview(ctx, l)
	l.ReviewAt = at
	ctx.SetTimer(ReviewTimer(l))
}

func dropReview(ctx *apply.Context, l *limit.Limit) {
	if l.ReviewAt != 0 {
		timer.Drop(ctx.Tx, ReviewTimer(l))
	}
}

// Review ends the waits of a limit whose time has come.
func Review(ctx *apply.Context, t timer.Timer) {
	id, _ := limit.ReadID([]byte(t.Target))
	l := Must(ctx, id.Processor, id.Name)
	if l.ReviewAt = 0; l.KeptUntil != 0 && l.KeptUntil <= ctx.Now {
		l.KeptUntil = limit.Expired
	}
	reviewWants(ctx, l)
	reviewPeers(ctx, l)
	if l.TrialUntil != 0 && l.TrialUntil <= ctx.Now {
		reviewTrials(ctx, l)
	}
	Settle(ctx, l, nil)
	ctx.MarkReady(ctx.Processor(l.Processor))
}

// WriteOff ends the exchange with a partition that a recovery has emptied. Home frees the places of that shard.
// Another shard reports its calls to the empty home again. The messages to it must already be void.
func WriteOff(ctx *apply.Context, emptied messages.GroupID) {
	ctx.FlushLimits()
	for _, stored := range limit.All(ctx.Tx, "") {
		if stored.StandIns == 0 || stored.IsAway() && stored.Home != emptied {
			continue
		}
		l := Must(ctx, stored.Processor, stored.Name)
		if l.IsAway() {
			repeatWants(ctx, l)
		} else {
			for _, s := range slices.Collect(l.AllStandIns(ctx.Tx)) {
				if limit.ShardOf(s) == emptied {
					End(ctx, l, s)
				}
			}
			DeleteIfUnused(ctx, l)
		}
		Settle(ctx, l, nil)
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Dispatch, Target: l.Processor})
	}
	SendMail(ctx)
	ctx.FlushLimits()
	ctx.Processors.Keep()
}
