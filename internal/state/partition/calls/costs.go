package calls

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// estimate returns the cost that was declared for each attempt of a call, or 0.
func estimate(k *socket.Socket, rec *call.Record) int64 {
	closure := rec.Step.GetClosure()
	switch own := rec.Overrides(); {
	case own.HasCost():
		return validCost(*own.Cost)
	case closure.GetEstimate() != 0:
		return validCost(closure.Estimate)
	case closure.GetNoLimit() || rec.Kind.Durable(): // a durable function's cost is for the steps in its limit
		return 0
	}
	return k.Config.Cost
}

// declaredCost is what a limit needs to charge an attempt.
type declaredCost struct {
	estimate int64
	learned  bool   // there is no estimate, so the recent real cost applies
	step     string // the name under which that is stored
}

func costOf(k *socket.Socket, rec *call.Record) declaredCost {
	cost := estimate(k, rec)
	return declaredCost{cost, cost == 0 && !rec.Overrides().HasCost(), rec.Step.GetClosure().GetName()}
}

// costOfStandIn is costOf for a call in another shard. k is nil if home lacks its socket.
func costOfStandIn(k *socket.Socket, s *messages.StandIn) declaredCost {
	if s.Estimate != nil || k == nil {
		return declaredCost{estimate: validCost(s.GetEstimate())}
	}
	return declaredCost{k.Config.Cost, k.Config.Cost == 0 && k.Stage != socket.Removed, s.Step}
}

// charge counts the cost of an attempt that starts. Without a declared estimate, that is its function's recent
// real cost. If there is none yet, the attempt is a trial.
func charge(ctx *apply.Context, l *limit.Limit, key *limit.Key, k *socket.Socket, declared declaredCost) *messages.Charge {
	if !l.CountsCosts(key) || !declared.learned || ctx.Partition.Level < messages.Level080 {
		return l.Charge(key, declared.estimate, ctx.Now)
	}
	recent := limit.LoadEstimates(ctx.Tx, k.Number)
	cost, known := recent.Of(declared.step)
	if !known {
		recent.Trial = true
		recent.Save(ctx.Tx)
	}
	c := l.Charge(key, cost, ctx.Now)
	c.Learned, c.Trial = true, !known
	return c
}

// AwaitsTrial reports whether the first call of a queue must wait until another attempt reveals a cost. key is
// that of the queue's first offer.
func AwaitsTrial(view kv.View, k *socket.Socket, l *limit.Limit, q *limit.Queue, key *limit.Key) bool {
	if !l.CountsCosts(key) {
		return false
	}
	recent := limit.LoadEstimates(view, k.Number)
	if !recent.Trial {
		return false
	}
	var declared declaredCost
	if seq := key.Lane(q.Number).Calls.First.Order; q.Shard != 0 {
		declared = costOfStandIn(k, l.StandIn(view, q.Shard, seq))
	} else {
		declared = costOf(k, call.At(view, call.Place{Seq: seq}))
	}
	_, known := recent.Of(declared.step)
	return !known && declared.learned
}

func validCost(cost int64) int64 { return max(0, min(cost, messages.MaxCost)) }

func isCharged(rec *call.Record) bool { return rec.Charge != nil && rec.HasLimitPlace() }

// correctCost replaces the estimate of a leased attempt with the cost that it has reported.
func correctCost(ctx *apply.Context, lease slot.Lease, c *messages.Complete) {
	if c.Cost == nil || ctx.Partition.Level < messages.Level070 {
		return
	}
	rec := Load(ctx, lease.Seq)
	if !isCharged(rec) {
		return
	}
	recharge(ctx, ctx.MustSocket(rec.Socket), rec, validCost(*c.Cost), rec.Charge.Learned)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// refundUnreported makes an attempt free that has succeeded without a declared or a reported cost. It does not
// lower a known estimate, because the next attempt may need it. The caller writes the record.
func refundUnreported(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete) {
	if c.Cost != nil || c.Outcome != messages.Outcome_OK || !isCharged(rec) || !rec.Charge.Learned {
		return
	}
	if rec.Charge.Trial || rec.Charge.Cost != 0 {
		recharge(ctx, k, rec, 0, rec.Charge.Trial)
	}
}

// recharge changes the cost of an attempt. If learns is set, its function's estimate follows. The caller writes
// the record.
func recharge(ctx *apply.Context, k *socket.Socket, rec *call.Record, cost int64, learns bool) {
	l, m := limits.Must(ctx, k.Config.Processor, rec.SharedLimit), &messages.PlaceCost{Key: rec.LimitKey, Charge: rec.Charge, Cost: cost}
	if learns {
		m.Socket, m.Step = messages.BatchedSocket(k.ID), rec.Step.GetClosure().GetName()
	}
	if l.IsAway() {
		limits.ReportCost(ctx, l, m)
	} else {
		CorrectCharge(ctx, l, m)
	}
	rec.Charge = &messages.Charge{Cost: cost, At: rec.Charge.At, Learned: rec.Charge.Learned, Trial: rec.Charge.Trial}
}

// CorrectCharge applies the real cost of an attempt in the shard that counts its limit.
func CorrectCharge(ctx *apply.Context, l *limit.Limit, m *messages.PlaceCost) {
	key, cost := ctx.LimitKey(l, m.Key), validCost(m.Cost)
	if m.Socket != "" {
		learnCost(ctx, m.Socket, m.Step, cost)
	}
	l.Correct(key, m.Charge, cost, ctx.Now)
	if plant.On(plant.CostCorrectedTwice) {
		l.Correct(key, m.Charge, cost, ctx.Now)
	}
	limits.Settle(ctx, l, key)
}

func learnCost(ctx *apply.Context, socketID, step string, cost int64) {
	if k, ok := ctx.Socket(socketID); ok && k.Stage != socket.Removed { // home can remove a socket before another shard
		recent := limit.LoadEstimates(ctx.Tx, k.Number)
		recent.Learn(step, cost)
		recent.Save(ctx.Tx)
	}
}

// warnOfIgnoredCost adds one warning to a call whose cost no limit has counted. An agent adapter reports
// costs whether or not they are counted, so its steps get none. The caller writes the record.
func warnOfIgnoredCost(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete) {
	hasCost := c.Cost != nil || estimate(k, rec) != 0
	if !hasCost || isCharged(rec) || rec.CostIgnored || rec.Kind.IsBatchMember() || rec.Step.GetClosure().GetEstimate() != 0 || ctx.Partition.Level < messages.Level070 {
		return
	}
	rec.CostIgnored = true
	if rec.Kind.Durable() {
		rec.Note(ctx.Now, call.CostIgnored, "the cost was ignored, because only the steps of a durable call have one")
	} else {
		rec.Note(ctx.Now, call.CostIgnored, "the cost was ignored, because the call has no shared limit with a cost rate")
	}
}
