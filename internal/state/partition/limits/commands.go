package limits

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// Commands lists the commands that change shared limits.
var Commands = []apply.Command{apply.On(configure), apply.On(override)}

func configure(ctx *apply.Context, m *messages.ConfigureLimits) (*messages.Reply, *messages.Error) {
	if refusal := apply.CheckID("configure", "processor", m.Processor); refusal != nil {
		return nil, refusal
	}
	listed := map[string]bool{}
	for _, d := range m.Limits {
		listed[d.Name] = true
		declared := limit.Declaration{PerTag: d.PerTag, Undeclared: d.Undeclared, Home: messages.GroupID(m.Home),
			Total:  limit.Rules{Concurrency: uint64(d.Concurrency), Rate: d.RateLimit},
			PerKey: limit.Rules{Concurrency: uint64(d.KeyConcurrency), Rate: d.KeyRate}}
		if ctx.Partition.Level >= messages.Level070 {
			declared.Total.CostRate, declared.PerKey.CostRate = d.CostRate, d.KeyCostRate
		}
		if l := ctx.Limit(m.Processor, d.Name); l != nil {
			declare(ctx, l, declared)
		} else {
			id := limit.ID{Processor: m.Processor, Name: d.Name}
			ctx.Limits.Add(id, &limit.Limit{ID: id, Number: ctx.NewNumber(), Declaration: declared})
		}
	}
	ctx.FlushLimits()
	for _, l := range limit.All(ctx.Tx, m.Processor) {
		if !listed[l.Name] && !l.Dropped {
			declare(ctx, Must(ctx, l.Processor, l.Name), limit.Declaration{Dropped: true})
		}
	}
	return &messages.Reply{}, nil
}

// RemoveAll starts to delete the limits of a processor that has been removed.
func RemoveAll(ctx *apply.Context, processor string) {
	ctx.FlushLimits()
	for _, l := range limit.All(ctx.Tx, processor) {
		declare(ctx, Must(ctx, l.Processor, l.Name), limit.Declaration{Dropped: true})
	}
}

// declare changes a limit's declaration. Timers apply it to the keys and the waiting calls.
func declare(ctx *apply.Context, l *limit.Limit, d limit.Declaration) {
	if d.Dropped || l.StandIns > 0 {
		d.Home = l.Home // its stand-ins must still end there
	}
	if d.Dropped || d.PerTag != l.PerTag || d.Home != l.Home {
		for _, q := range l.Queues {
			if q.Shard == 0 { // the other shards move their own calls
				ctx.SetTimer(RequeueTimer(ctx.Now, q.Socket, 0))
			}
		}
	}
	if d.Dropped || d.PerKey != l.PerKey || d.Home != l.Home {
		if !l.Sweeping {
			ctx.SetTimer(sweepTimer(ctx, l))
		}
		l.Sweeping, l.SweepFrom = true, ""
	}
	if l.Declaration = d; d.Dropped {
		l.AskedUntil = 0
	}
	Settle(ctx, l, nil)
}

// RequeueTimer returns the timer that moves a socket's calls, from a position on, after their limit
// or key has changed. The position is part of the target, so that two passes have separate timers.
func RequeueTimer(at int64, socket uint32, from uint64) timer.Timer {
	return timer.Timer{At: at, Kind: timer.LimitCalls, Target: timer.Seq(uint64(socket)) + timer.Seq(from), Value: []byte(timer.Seq(from))}
}

func sweepTimer(ctx *apply.Context, l *limit.Limit) timer.Timer {
	return timer.Timer{At: ctx.Now, Kind: timer.LimitKeys, Target: string(l.ID.Append(nil))}
}

// SweepKeys applies a limit's declaration to up to budget keys, and sets a timer for the rest. It
// returns the number of keys.
func SweepKeys(ctx *apply.Context, t timer.Timer, budget int) int {
	id, _ := limit.ReadID([]byte(t.Target))
	l := Must(ctx, id.Processor, id.Name)
	ctx.FlushLimits()
	var names []string
	from := l.SweepFrom
	l.Sweeping, l.SweepFrom = false, ""
	for key := range l.Keys(ctx.Tx, from) {
		if len(names) == budget {
			l.Sweeping, l.SweepFrom = true, key.Name
			break
		}
		names = append(names, key.Name)
	}
	for _, name := range names {
		Settle(ctx, l, ctx.LimitKey(l, name))
	}
	if p := ctx.Processor(l.Processor); l.Sweeping {
		ctx.SetTimer(sweepTimer(ctx, l))
	} else if l.Dropped && p.Config == nil && p.Sockets == 0 && l.StandIns == 0 {
		dropReview(ctx, l)
		l.Delete(ctx.Tx)
		ctx.Limits.Drop(id)
	}
	return max(1, len(names))
}

func override(ctx *apply.Context, m *messages.OverrideLimit) (*messages.Reply, *messages.Error) {
	const op = "update"
	l := ctx.Limit(m.Processor, m.Name)
	if l == nil || l.Dropped {
		return nil, NotReady(op, m.Name)
	}
	if _, err := rate.Parse(m.GetRate()); err != nil || m.GetConcurrency() < 0 || len(m.GetKey()) > messages.MaxMailboxKey {
		return nil, messages.Errorf(messages.Invalid, op, "limit "+m.Name, "invalid concurrency, rate or key")
	}
	setsCostRate := m.CostRate != nil && ctx.Partition.Level >= messages.Level070
	if _, err := rate.ParseCost(m.GetCostRate()); setsCostRate && err != nil {
		return nil, messages.Errorf(messages.Invalid, op, "limit "+m.Name, "invalid cost rate")
	}
	var key *limit.Key
	u := &l.Usage
	if m.Key != nil {
		key = ctx.LimitKey(l, *m.Key)
		u = &key.Usage
	}
	if m.Clear {
		u.Overrides = limit.Overrides{}
	}
	if m.Concurrency != nil {
		u.HasConcurrency, u.Own.Concurrency = true, uint64(*m.Concurrency)
	}
	if m.Rate != nil {
		u.HasRate, u.Own.Rate = true, *m.Rate
	}
	if setsCostRate {
		u.HasCostRate, u.Own.CostRate = true, *m.CostRate
	}
	if m.Paused != nil {
		if u.Paused = *m.Paused; !u.Paused {
			u.PausedUntil = 0
		}
	}
	Settle(ctx, l, key)
	return &messages.Reply{}, nil
}

// NotReady returns the error for a limit that the model has, but the partition does not.
func NotReady(op, name string) *messages.Error {
	return messages.Errorf(messages.Unavailable, op, "limit "+name, "the limit is still being set up; try again in a moment")
}
