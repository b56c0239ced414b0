package limits

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/messages"
)

// This file has the side of a shard that is not home. Its calls wait in its own copy of the limit, which counts
// nothing. It reports each of them to home, and starts one only with a grant.

// slotWait is how long a place waits for a slot, or a slot for home's response. It limits how long after its grant
// an attempt starts, and is long enough for a shard to borrow a slot.
const slotWait = 250 * time.Millisecond

// Want asks home for a place for a call that has entered a queue. The caller settles the limit.
func Want(ctx *apply.Context, l *limit.Limit, s *messages.StandIn) {
	s.Number = l.NextTicket()
	l.AddStandIn(ctx.Tx, s)
	report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Wanted{Wanted: s}})
}

// Recount reports how many calls the first call of a mailbox key counts as.
func Recount(ctx *apply.Context, l *limit.Limit, seq, calls uint64) {
	if s := l.StandIn(ctx.Tx, ctx.Group, seq); s != nil && s.Calls != calls {
		s.Calls = calls
		l.SaveStandIn(ctx.Tx, s)
		report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Recounted{Recounted: &messages.StandIn{Seq: seq, Calls: calls}}})
	}
}

// Withdraw ends the stand-in of a call that has left its queue, unless the call starts. The caller settles the limit.
func Withdraw(ctx *apply.Context, l *limit.Limit, seq uint64) {
	if s := l.StandIn(ctx.Tx, ctx.Group, seq); s != nil && !s.Started {
		endOwn(ctx, l, s)
	}
}

func endOwn(ctx *apply.Context, l *limit.Limit, s *messages.StandIn) {
	dropHeld(l, s.Seq)
	l.DeleteStandIn(ctx.Tx, s)
	report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Ended{Ended: s.Seq}})
}

func dropHeld(l *limit.Limit, seq uint64) {
	l.Held = slices.DeleteFunc(l.Held, func(h limit.Held) bool { return h.Seq == seq })
}

// Hold keeps a grant until its call gets a slot, or for slotWait. The caller settles the limit.
func Hold(ctx *apply.Context, l *limit.Limit, s *messages.StandIn, grant *messages.PlaceGrant) {
	l.SetGrant(ctx.Tx, s, grant)
	l.Held = append(l.Held, limit.Held{Seq: s.Seq, Queue: s.Queue, Until: ctx.Now + slotWait.Microseconds()})
}

// Use uses the grant of a call that starts, and returns it. The caller settles the limit and the key.
func Use(ctx *apply.Context, l *limit.Limit, key *limit.Key, seq uint64) *messages.PlaceGrant {
	s := l.StandIn(ctx.Tx, ctx.Group, seq)
	s.Started = true
	l.SaveStandIn(ctx.Tx, s)
	dropHeld(l, seq)
	l.Running++
	key.Running++
	report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Started{Started: seq}})
	return s.Grant
}

// Decline returns a grant that its call cannot use, and parks the call's queue. The caller settles the limit.
func Decline(ctx *apply.Context, l *limit.Limit, s *messages.StandIn) {
	if s.Grant != nil {
		dropHeld(l, s.Seq)
		l.SetGrant(ctx.Tx, s, nil)
	}
	l.Queue(s.Queue).Parked = true
	report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Declined{Declined: s.Seq}})
}

// Resume asks again for the places of a parked queue, whose first call has a slot now. The shard leases nothing
// until home responds, or other calls would take every slot before a grant could arrive.
func Resume(ctx *apply.Context, l *limit.Limit, q *limit.Queue) {
	q.Parked, l.AskedUntil = false, ctx.Now+slotWait.Microseconds()
	report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Resumed{Resumed: q.Number}})
	Settle(ctx, l, nil)
}

// ReportCost has home correct the cost of an attempt.
func ReportCost(ctx *apply.Context, l *limit.Limit, cost *messages.PlaceCost) {
	report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Cost{Cost: cost}})
}

// ReportCaller has home check that the blocked caller of a new call has no place.
func ReportCaller(ctx *apply.Context, l *limit.Limit, blocked *messages.PlaceCaller) {
	report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Blocked{Blocked: blocked}})
}

// reviewWants returns the grants that have found no slot, and stops waiting for home's response.
func reviewWants(ctx *apply.Context, l *limit.Limit) {
	for len(l.Held) > 0 && l.Held[0].Until <= ctx.Now {
		Decline(ctx, l, l.StandIn(ctx.Tx, ctx.Group, l.Held[0].Seq))
	}
	if l.AskedUntil <= ctx.Now {
		l.AskedUntil = 0
	}
}

// repeatWants reports all stand-ins to a home that has lost them.
func repeatWants(ctx *apply.Context, l *limit.Limit) {
	l.Held, l.AskedUntil = nil, 0
	for _, q := range l.Queues {
		q.Parked = false
	}
	for i, s := range slices.Collect(l.AllStandIns(ctx.Tx)) {
		if !s.Started {
			s.Number = l.NextTicket()
			l.SetGrant(ctx.Tx, s, nil)
		}
		report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Wanted{Wanted: s}})
		if (i+1)%ctx.MaxWork() == 0 {
			SendMail(ctx)
		}
	}
}
