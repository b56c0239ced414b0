package calls

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/ratelimits"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// MayStartLimited reports whether a socket allows the calls in one of a limit's queues to start.
func MayStartLimited(k *socket.Socket, q *limit.Queue) bool {
	if _, rests := k.Pace.Rests(); rests || k.Stage >= socket.Forced || k.Paused() || k.Config.Ordered && k.Leased > 0 {
		return false
	}
	return q.Class == limit.Holder || k.Holder.Seq == 0 && (q.Class == limit.Exempt || k.HeldBack() == nil)
}

// serveLimit gives the turn to the first shared limit that can lease or move a call, and reports whether
// one has.
func (r *router) serveLimit() bool {
	ctx, p := r.ctx, r.p
	if len(p.Limits.Ready) == 0 || !r.spansShards() && !p.Routes() && !p.Credits.Free(false) && !p.Credits.Free(true) {
		return false
	}
	ctx.FlushCoalesced()
	if ctx.Leased >= ctx.MaxLeases() {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Dispatch, Target: p.ID})
		return false
	}
	for _, name := range p.Limits.Ready {
		l := limits.Must(ctx, p.ID, name)
		if l.IsAway() && r.serveAway(l) || !l.IsAway() && r.serveAtHome(l) {
			return true
		}
	}
	return false
}

// serveAtHome gives a limit's next place to a call or a stand-in, and reports whether it has.
func (r *router) serveAtHome(l *limit.Limit) bool {
	switch q := r.nextQueue(l); {
	case q == nil || q.Shard != 0 && r.keepsPlace(l, q):
		return false
	case q.Shard != 0:
		grantPlace(r.ctx, l, q)
	default:
		leaseLimited(r.ctx, r.p, l, q, r.ctx.LimitKey(l, q.Offers.First.Key), firstCall(r.ctx, l, q))
	}
	return true
}

// nextQueue returns the queue with the best offer, among those whose first call can start. It returns
// nil if there is none.
func (r *router) nextQueue(l *limit.Limit) (best *limit.Queue) {
	for _, q := range l.Queues {
		if !l.HasOffer(q) || best != nil && !precedes(r.ctx, l, q, best) || !r.mayTakePlace(l, q) {
			continue
		}
		if q.Shard != 0 || r.hasSlotFor(r.ctx.SocketByNumber(q.Socket), firstCall(r.ctx, l, q)) {
			best = q
		}
	}
	return best
}

// mayTakePlace reports whether the first call of a queue at home lacks at most a slot. The shard of a stand-in
// checks its own socket.
func (r *router) mayTakePlace(l *limit.Limit, q *limit.Queue) bool {
	if q.Socket == 0 {
		return true
	}
	k := r.ctx.SocketByNumber(q.Socket)
	return (q.Shard != 0 || MayStartLimited(k, q)) && !AwaitsTrial(r.ctx.Tx, k, l, q, r.ctx.LimitKey(l, q.Offers.First.Key))
}

// hasSlotFor is hasSlot for any processor. It reads the call only if that is necessary.
func (r *router) hasSlotFor(k *socket.Socket, seq uint64) bool {
	if r.p.Routes() {
		return r.hasSlot(k, r.read(seq))
	}
	return r.p.Credits.Free(k.Config.Alone)
}

func precedes(ctx *apply.Context, l *limit.Limit, a, b *limit.Queue) bool {
	if a.Offers.First == b.Offers.First { // the same key and priority
		if a.Shard != b.Shard {
			return isOlder(ctx, l, a, b)
		}
		return firstCall(ctx, l, a) < firstCall(ctx, l, b)
	}
	return a.Offers.First.Before(b.Offers.First)
}

// firstCall returns the position of the call in a queue's first offer.
func firstCall(ctx *apply.Context, l *limit.Limit, q *limit.Queue) uint64 {
	return ctx.LimitKey(l, q.Offers.First.Key).Lane(q.Number).Calls.First.Order
}

// leaseLimited gives a place and a slot to a call of a queue and a key. If a setting has changed and its
// timer has not reached the call yet, it applies that change instead.
func leaseLimited(ctx *apply.Context, p *processor.Processor, l *limit.Limit, q *limit.Queue, key *limit.Key, seq uint64) {
	k, rec := ctx.SocketByNumber(q.Socket), Load(ctx, seq)
	if l.KeyBlocked(key) || !belongsIn(ctx, k, rec, l, key.Name, q) {
		ctx.Leased++
		moveQueued(ctx, k, rec)
		return
	}
	if rec.Held == messages.Hold_HOLD_LIMIT {
		takePlace(ctx, p, l, key, k, rec)
		leaveLimit(ctx, k, rec)
	} else {
		mailbox := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
		if reason, _ := mailbox.Blocked(rulesOf(ctx, mailbox.ID)); reason != "" || !joinChain(ctx, p, k, mailbox, rec) {
			ctx.Leased++
			settleKey(ctx, mailbox)
			return
		}
		takePlace(ctx, p, l, key, k, rec)
		leaveKey(ctx, mailbox, mailbox.Next)
		grantPermit(ctx, mailbox, rec)
	}
	k.Holder = socket.Holder{} // it can only be this call, and the lease sets it again
	stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
	ctx.Leave(k, messages.CallState_QUEUED, rec.Size)
	start, rec := leaseOrBatch(ctx, p, k, rec, ctx.Recent.Calls.Arguments(ctx.Tx, rec))
	addLimitSpacings(ctx.Tx, start, l, key, rec)
	rec.SharedLimit, rec.LimitKey, rec.LimitAttempt = l.Name, key.Name, rec.Attempt
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// takePlace counts an attempt and its cost, and ends the turns of its limit and key. The caller settles both.
func takePlace(ctx *apply.Context, p *processor.Processor, l *limit.Limit, key *limit.Key, k *socket.Socket, rec *call.Record) {
	if l.IsAway() {
		rec.Charge = limits.Use(ctx, l, key, rec.Seq).Charge
	} else {
		l.Start(l.Total, ctx.Now)
		key.Start(l.PerKey, ctx.Now)
		rec.Charge = charge(ctx, l, key, k, costOf(k, rec))
	}
	key.Ticket, l.KeptUntil = 0, 0
	p.Limits.LimitServed(l.Name, &p.Turns)
}

func addLimitSpacings(view kv.View, start *messages.Start, l *limit.Limit, key *limit.Key, rec *call.Record) {
	total, own, charge := l.Rules(l.Total), key.Rules(l.PerKey), rec.Charge
	if g := l.StandIn(view, rec.ID().Partition(), rec.Seq).GetGrant(); g != nil { // only home has the overrides
		total, own = limit.Rules{Rate: g.Rate, CostRate: g.CostRate}, limit.Rules{Rate: g.KeyRate, CostRate: g.KeyCostRate}
	}
	ratelimits.AddSpacing(start, total.RateLimit(), true, "limit", l.Name)
	if charge != nil && total.CostRate != "" {
		ratelimits.AddCostSpacing(start, charge.Gap, limit.CostDuration(total.CostRate, charge.Cost), "limit cost", l.Name)
	}
	ratelimits.AddSpacing(start, own.RateLimit(), true, "limit key", l.Name, key.Name)
	if charge != nil && own.CostRate != "" {
		ratelimits.AddCostSpacing(start, charge.KeyGap, limit.CostDuration(own.CostRate, charge.Cost), "limit key cost", l.Name, key.Name)
	}
}

// addStoredLimitSpacings is addLimitSpacings for a start that is sent again.
func addStoredLimitSpacings(view kv.View, start *messages.Start, rec *call.Record) {
	if !rec.HasLimitPlace() {
		return
	}
	if l := limit.Load(view, limit.ID{Processor: start.Processor, Name: rec.SharedLimit}); l != nil {
		addLimitSpacings(view, start, l, l.LoadKey(view, rec.LimitKey), rec)
	}
}
