package limits

import (
	"cmp"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/messages"
)

// This file has home's side. The calls of other shards wait in its queues as stand-ins, beside its own calls.

// silenceCheck is how long a shard has to use or return one of its grants. Home notices silence within twice
// that time.
const silenceCheck = 2 * time.Second

// maxTrial is how long a trial in another shard keeps the other attempts of its function waiting. Home would not
// notice if that shard were lost after the start.
const maxTrial = time.Minute

// Expect returns a limit that another shard already uses. If home has not received it yet, its calls wait for that.
func Expect(ctx *apply.Context, id limit.ID) *limit.Limit {
	l := ctx.Limit(id.Processor, id.Name)
	if l == nil {
		l = &limit.Limit{ID: id, Number: ctx.NewNumber(), Declaration: limit.Declaration{Expected: true}}
		ctx.Limits.Add(id, l)
	}
	return l
}

// DeleteIfUnused starts to delete the limit of a removed processor after its last stand-in.
func DeleteIfUnused(ctx *apply.Context, l *limit.Limit) {
	if l.StandIns == 0 && (l.Dropped || l.Expected) && ctx.Processor(l.Processor).Config == nil {
		declare(ctx, l, limit.Declaration{Dropped: true})
	}
}

// Admit adds a stand-in, which waits unless its attempt already runs.
func Admit(ctx *apply.Context, l *limit.Limit, s *messages.StandIn) {
	key := ctx.LimitKey(l, s.Key)
	if s.Arrival = l.NextTicket(); !s.Retry { // a retry keeps its position before the calls of the same time
		s.After = ctx.Partition.Seq
	}
	if s.Started {
		if charge := s.Grant.GetCharge(); charge != nil {
			charge.Trial = false
		}
		l.Running++
		key.Running++
	} else {
		push(ctx, l, key, s)
	}
	l.AddStandIn(ctx.Tx, s)
	Settle(ctx, l, key)
}

func routeOf(s *messages.StandIn) limit.Route {
	return limit.Route{Socket: s.SocketNumber, Shard: limit.ShardOf(s), Remote: s.Queue}
}

func entryOf(s *messages.StandIn) limit.Entry { return limit.Entry{Priority: s.Priority, Order: s.Seq} }

func push(ctx *apply.Context, l *limit.Limit, key *limit.Key, s *messages.StandIn) *limit.Queue {
	return l.Queue(l.Push(ctx.Tx, key, routeOf(s), entryOf(s), s.Calls))
}

// RecountStandIn changes how many calls a stand-in counts as.
func RecountStandIn(ctx *apply.Context, l *limit.Limit, s *messages.StandIn, calls uint64) {
	if s.Grant == nil {
		l.Recount(ctx.LimitKey(l, s.Key), l.QueueOf(routeOf(s)).Number, s.Calls, calls)
	}
	s.Calls = calls
	l.SaveStandIn(ctx.Tx, s)
}

// Grant gives a place to a stand-in, and ends the turn of its key. charge counts its cost.
func Grant(ctx *apply.Context, l *limit.Limit, s *messages.StandIn, charge func(*limit.Key) *messages.Charge) {
	key, shard := ctx.LimitKey(l, s.Key), limit.ShardOf(s)
	s.Paces, key.Ticket = l.StartRevocably(key, ctx.Now), 0
	total, own := l.Rules(l.Total), key.Rules(l.PerKey)
	grant := &messages.PlaceGrant{Seq: s.Seq, Number: s.Number, At: ctx.Now, Charge: charge(key),
		Rate: total.Rate, CostRate: total.CostRate, KeyRate: own.Rate, KeyCostRate: own.CostRate}
	l.Remove(ctx.Tx, key, l.QueueOf(routeOf(s)).Number, entryOf(s), s.Calls)
	l.SetGrant(ctx.Tx, s, grant)
	if grant.Charge.GetTrial() && l.TrialUntil == 0 {
		l.TrialUntil = ctx.Now + maxTrial.Microseconds()
	}
	if l.Peer(shard) == nil {
		l.Peers = append(l.Peers, limit.Peer{Shard: shard, CheckAt: ctx.Now + silenceCheck.Microseconds()})
		slices.SortFunc(l.Peers, func(a, b limit.Peer) int { return cmp.Compare(a.Shard, b.Shard) })
	}
	l.Peer(shard).Unconfirmed++
	m := grantsTo(ctx, l, shard)
	m.Grants = append(m.Grants, grant)
	Settle(ctx, l, key)
}

// Refuse fails a call whose blocked caller has a place in the limit.
func Refuse(ctx *apply.Context, l *limit.Limit, shard messages.GroupID, seq uint64) {
	m := grantsTo(ctx, l, shard)
	m.Deadlocked = append(m.Deadlocked, seq)
}

// Confirm records that a stand-in's call has started.
func Confirm(ctx *apply.Context, l *limit.Limit, s *messages.StandIn) {
	s.Started, s.Paces = true, nil
	l.SaveStandIn(ctx.Tx, s)
	hear(l, limit.ShardOf(s))
	if plant.On(plant.PlaceFreedOnStart) {
		End(ctx, l, s)
	}
	Settle(ctx, l, nil)
}

// hear records that a shard has used or returned a grant.
func hear(l *limit.Limit, shard messages.GroupID) {
	p := l.Peer(shard)
	if p.Unconfirmed, p.Heard = p.Unconfirmed-1, true; p.Unconfirmed == 0 {
		l.Peers = slices.DeleteFunc(l.Peers, func(p limit.Peer) bool { return p.Shard == shard })
	}
}

// revoke takes back a grant that was not used, with its cost.
func revoke(ctx *apply.Context, l *limit.Limit, key *limit.Key, s *messages.StandIn) {
	l.RevokeStart(key, s.Paces)
	if charge := s.Grant.Charge; charge != nil {
		l.Correct(key, charge, 0, ctx.Now)
	}
	hear(l, limit.ShardOf(s))
}

// Park takes back a declined grant. The stand-in gets its position again, and its queue waits for Unpark.
func Park(ctx *apply.Context, l *limit.Limit, s *messages.StandIn) {
	key := ctx.LimitKey(l, s.Key)
	revoke(ctx, l, key, s)
	EndTrial(ctx, s.SocketNumber, s.Grant.Charge)
	s.Paces = nil
	l.SetGrant(ctx.Tx, s, nil)
	push(ctx, l, key, s).Parked = true
	Settle(ctx, l, key)
}

// Unpark lets a shard's queue get grants again. The shard gets a response even if no place is free.
func Unpark(ctx *apply.Context, l *limit.Limit, shard messages.GroupID, queue uint64) {
	for _, q := range l.Queues {
		q.Parked = q.Parked && (q.Shard != shard || q.Remote != queue)
	}
	grantsTo(ctx, l, shard).Resumed = true
	Settle(ctx, l, nil)
}

// End deletes a stand-in, and frees its place if it has one.
func End(ctx *apply.Context, l *limit.Limit, s *messages.StandIn) {
	key := ctx.LimitKey(l, s.Key)
	switch {
	case s.Started:
		l.Running--
		key.Running--
	case s.Grant != nil:
		revoke(ctx, l, key, s)
	default:
		l.Remove(ctx.Tx, key, l.QueueOf(routeOf(s)).Number, entryOf(s), s.Calls)
	}
	EndTrial(ctx, s.SocketNumber, s.Grant.GetCharge())
	l.DeleteStandIn(ctx.Tx, s)
	Settle(ctx, l, key)
}

// KeepsPlace reports whether the limit's last place still waits for a call at home that lacks only a slot.
// Without that wait, other shards would take every place before a slot at home became free.
func KeepsPlace(ctx *apply.Context, l *limit.Limit) bool {
	if l.KeptUntil == 0 {
		l.KeptUntil = ctx.Now + slotWait.Microseconds()
		scheduleReview(ctx, l)
	}
	return ctx.Now < l.KeptUntil
}

// reviewPeers finds the shards that have become silent.
func reviewPeers(ctx *apply.Context, l *limit.Limit) {
	for i := range l.Peers {
		switch p := &l.Peers[i]; {
		case p.CheckAt == 0 || p.CheckAt > ctx.Now:
		case p.Heard:
			p.Heard, p.CheckAt = false, ctx.Now+silenceCheck.Microseconds()
		default:
			p.CheckAt = 0
			markLate(ctx, l, p)
			reviewTrials(ctx, l)
		}
	}
}

// reviewTrials ends the trials that have taken too long, or whose shards are silent. Their attempts keep their places.
func reviewTrials(ctx *apply.Context, l *limit.Limit) {
	l.TrialUntil = 0
	for _, s := range slices.Collect(l.PlacedStandIns(ctx.Tx)) {
		until, p := s.Grant.At+maxTrial.Microseconds(), l.Peer(limit.ShardOf(s))
		switch {
		case !s.Grant.Charge.GetTrial():
		case until <= ctx.Now || p != nil && p.CheckAt == 0:
			EndTrial(ctx, s.SocketNumber, s.Grant.Charge)
			s.Grant.Charge.Trial = false
			l.SaveStandIn(ctx.Tx, s)
		case l.TrialUntil == 0 || until < l.TrialUntil:
			l.TrialUntil = until
		}
	}
}
