package calls

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// This file dispatches the calls of a limit that spans shards. Package limits describes the exchange.

// wantPlace asks home for the place of a call that has entered a queue away from home, and counts as n calls.
func wantPlace(ctx *apply.Context, l *limit.Limit, key string, queue uint64, k *socket.Socket, rec *call.Record, n uint64) {
	s := &messages.StandIn{Seq: rec.Seq, Call: rec.ID().Bytes(), Socket: k.ID, Key: key, Queue: queue, Priority: EntryOf(k, rec).Priority, Calls: n,
		Received: rec.Received, Retry: rec.Attempt > 0, Step: rec.Step.GetClosure().GetName()}
	if rec.Overrides().HasCost() || rec.Step.GetClosure().GetEstimate() != 0 {
		s.Estimate = new(estimate(k, rec))
	}
	limits.Want(ctx, l, s)
}

// ReceiveGrants holds or declines the grants of a processor's home. It ignores those whose calls have left their
// queues, because home has been notified of that.
func ReceiveGrants(ctx *apply.Context, m *messages.GrantPlaces) *messages.Reply {
	l := ctx.Limit(m.Processor, m.Limit)
	if l == nil || !l.IsAway() {
		return ctx.Unchanged(&messages.Reply{})
	}
	if m.Resumed {
		l.AskedUntil = 0
	}
	for _, seq := range m.Deadlocked {
		if rec, ok := call.Get(ctx.Tx, seq); ok && rec.State == messages.CallState_QUEUED && rec.Attempt == 0 && rec.Held != messages.Hold_HOLD_RELAYED {
			k := ctx.MustSocket(rec.Socket)
			Fail(ctx, k, withdraw(ctx, k, call.Place{Seq: seq}, false), callerHoldsPlace(k, l))
			ctx.Settle(k)
		}
	}
	for _, grant := range m.Grants {
		s := l.StandIn(ctx.Tx, ctx.Group, grant.Seq)
		if s == nil || s.Number != grant.Number || s.Grant != nil {
			continue
		}
		if m.Late || !MayStartLimited(ctx.MustSocket(s.Socket), l.Queue(s.Queue)) {
			limits.Decline(ctx, l, s)
		} else {
			limits.Hold(ctx, l, s, grant)
		}
	}
	limits.Settle(ctx, l, nil)
	ctx.MarkReady(ctx.Processor(l.Processor))
	return &messages.Reply{}
}

// spansShards reports whether the processor's limits can have calls in several shards.
func (r *router) spansShards() bool {
	return r.p.Config.GetShards() > 1 && r.ctx.Partition.Level >= messages.Level080
}

// awaitsGrants reports whether the shard keeps its free slots for the grants that it has just asked for.
func (r *router) awaitsGrants() bool {
	return r.spansShards() && slices.ContainsFunc(r.p.Limits.Ready, func(name string) bool { return limits.Must(r.ctx, r.p.ID, name).AskedUntil != 0 })
}

// serveAway starts a call that holds a grant, or else resumes the parked queues that have a slot. It reports
// whether it has done either.
func (r *router) serveAway(l *limit.Limit) (served bool) {
	ctx := r.ctx
	for _, h := range l.Held {
		q := l.Queue(h.Queue)
		if k := ctx.SocketByNumber(q.Socket); MayStartLimited(k, q) && r.hasSlotFor(k, h.Seq) {
			leaseLimited(ctx, r.p, l, q, ctx.LimitKey(l, l.StandIn(ctx.Tx, ctx.Group, h.Seq).Key), h.Seq)
			return true
		}
	}
	for _, q := range l.Queues {
		if !q.Parked || q.Offers.Len == 0 {
			continue
		}
		if k := ctx.SocketByNumber(q.Socket); MayStartLimited(k, q) && r.hasSlotFor(k, firstCall(ctx, l, q)) {
			limits.Resume(ctx, l, q)
			served = true
		}
	}
	return served
}

// HasRunnable reports whether a call of this shard lacks only a slot. A limit can be ready without one, as when
// the sockets of its calls are paused.
func HasRunnable(ctx *apply.Context, p *processor.Processor) bool {
	r := router{ctx: ctx, p: p}
	needsSlot := func(name string) bool {
		l := limits.Must(ctx, p.ID, name)
		return slices.ContainsFunc(l.Queues, func(q *limit.Queue) bool {
			return q.Shard == 0 && q.Offers.Len > 0 && (!l.IsAway() || l.NeedsSlot(q)) && r.mayTakePlace(l, q)
		})
	}
	return p.Leases() && (p.Turns.Any() || len(p.VersionQueues) > 0 || slices.ContainsFunc(p.Limits.Ready, needsSlot))
}

// firstStandIn returns the stand-in in the first offer of another shard's queue.
func firstStandIn(ctx *apply.Context, l *limit.Limit, q *limit.Queue) *messages.StandIn {
	return l.StandIn(ctx.Tx, q.Shard, firstCall(ctx, l, q))
}

// isOlder compares the first calls of two queues that belong to different shards. Their positions have no common
// order, so the times decide, and then the order in which home has learned of them.
func isOlder(ctx *apply.Context, l *limit.Limit, a, b *limit.Queue) bool {
	age := func(q *limit.Queue) (received int64, after, arrival uint64) {
		if q.Shard != 0 {
			s := firstStandIn(ctx, l, q)
			return s.Received, s.After, s.Arrival
		}
		rec := call.At(ctx.Tx, call.Place{Seq: firstCall(ctx, l, q)})
		return rec.Received, rec.Seq, 0
	}
	receivedA, afterA, arrivalA := age(a)
	receivedB, afterB, arrivalB := age(b)
	return cmp.Or(cmp.Compare(receivedA, receivedB), cmp.Compare(afterA, afterB), cmp.Compare(arrivalA, arrivalB)) < 0
}

// keepsPlace reports whether the first stand-in of a queue must leave the last place to a better call at home,
// which lacks only a slot.
func (r *router) keepsPlace(l *limit.Limit, q *limit.Queue) bool {
	key := q.Offers.First.Key
	needsPlace := func(own *limit.Queue) bool {
		if own.Shard != 0 || own.Offers.Len == 0 {
			return false
		}
		competes := l.IsScarce(l.Total) || own.Offers.First.Key == key && r.ctx.LimitKey(l, key).IsScarce(l.PerKey)
		return competes && precedes(r.ctx, l, own, q) && r.mayTakePlace(l, own)
	}
	return slices.ContainsFunc(l.Queues, needsPlace) && limits.KeepsPlace(r.ctx, l)
}

// grantPlace gives a place to the first stand-in of a queue.
func grantPlace(ctx *apply.Context, l *limit.Limit, q *limit.Queue) {
	ctx.Leased++
	s := firstStandIn(ctx, l, q)
	if key := ctx.LimitKey(l, s.Key); l.KeyBlocked(key) { // the rules have changed, and SweepKeys has not reached it yet
		limits.Settle(ctx, l, key)
		return
	}
	var k *socket.Socket
	if s.SocketNumber != 0 {
		k = ctx.SocketByNumber(s.SocketNumber)
	}
	limits.Grant(ctx, l, s, func(key *limit.Key) *messages.Charge { return charge(ctx, l, key, k, costOfStandIn(k, s)) })
}

// HasPlace reports whether a call has a place in a limit. Only home knows the calls of other shards.
func HasPlace(ctx *apply.Context, l *limit.Limit, id messages.CallID) bool {
	if id.Partition() != ctx.Group {
		return l.HasGranted(ctx.Tx, id)
	}
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return false
	}
	rec := call.At(ctx.Tx, place)
	return rec.State == messages.CallState_RUNNING && rec.HasLimitPlace() && rec.SharedLimit == l.Name && ctx.MustSocket(rec.Socket).Config.Processor == l.Processor
}
