package limits

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Settle updates the offers and timers of a key and its limit. It follows every change of either. key
// is nil if only the limit has changed.
func Settle(ctx *apply.Context, l *limit.Limit, key *limit.Key) {
	if key != nil {
		advance(ctx, l, key, &key.Usage, l.PerKey)
		l.UpdateOffers(ctx.Tx, key)
	}
	advance(ctx, l, nil, &l.Usage, l.Total)
	if l.KeptUntil != 0 && !slices.ContainsFunc(l.Queues, func(q *limit.Queue) bool { return q.Shard == 0 }) {
		l.KeptUntil = 0
	}
	scheduleReview(ctx, l)
	p, ready := ctx.Processor(l.Processor), l.Ready()
	if p.Limits.Set(l.Name, ready); ready {
		ctx.MarkReady(p)
	}
}

func advance(ctx *apply.Context, l *limit.Limit, key *limit.Key, u *limit.Usage, declared limit.Rules) {
	if l.Dropped {
		u.Overrides = limit.Overrides{}
		u.ForgetHistory()
	}
	u.Advance(declared, ctx.Now)
	if at := u.NextChange(); at != u.Timer {
		if u.Timer != 0 {
			timer.Drop(ctx.Tx, Timer(l, key))
		}
		if u.Timer = at; at != 0 {
			ctx.SetTimer(Timer(l, key))
		}
	}
}

// Timer returns the timer of a key, or that of the limit if key is nil.
func Timer(l *limit.Limit, key *limit.Key) timer.Timer {
	t := timer.Timer{At: l.Timer, Kind: timer.Limit, Target: string(l.ID.Append(nil))}
	if key != nil {
		t.At, t.Target = key.Timer, t.Target+"/"+key.Name
	}
	return t
}

// Due ends the pause or rest of a limit or key.
func Due(ctx *apply.Context, t timer.Timer) {
	id, rest := limit.ReadID([]byte(t.Target))
	if l := Must(ctx, id.Processor, id.Name); len(rest) == 0 {
		Settle(ctx, l, nil)
	} else {
		Settle(ctx, l, ctx.LimitKey(l, string(rest[1:])))
	}
}

// Must returns a limit that has a call or a timer.
func Must(ctx *apply.Context, processor, name string) *limit.Limit {
	l := ctx.Limit(processor, name)
	if l == nil {
		apply.Fail("shared limit %s of processor %s is missing but still in use", name, processor)
	}
	return l
}

// Of returns the limit and the key in which a call waits or has a place.
func Of(ctx *apply.Context, k *socket.Socket, rec *call.Record) (*limit.Limit, *limit.Key) {
	l := Must(ctx, k.Config.Processor, rec.SharedLimit)
	return l, ctx.LimitKey(l, rec.LimitKey)
}

// Release frees the place of an attempt whose lease has ended.
func Release(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	l, key := Of(ctx, k, rec)
	if key.Running == 0 {
		apply.Fail("call %s frees a place that it does not have in shared limit %s", rec.ID(), l.Name)
	}
	l.Running--
	key.Running--
	if s := l.StandIn(ctx.Tx, ctx.Group, rec.Seq); s != nil {
		endOwn(ctx, l, s)
	} else {
		EndTrial(ctx, k.Number, rec.Charge)
	}
	Settle(ctx, l, key)
}

// EndTrial lets a socket's next attempt without an estimate start, if the attempt with a charge was its trial.
func EndTrial(ctx *apply.Context, socket uint32, charge *messages.Charge) {
	if !charge.GetTrial() {
		return
	}
	if recent := limit.LoadEstimates(ctx.Tx, socket); recent.Trial { // a removed socket has no estimates
		recent.Trial = false
		recent.Save(ctx.Tx)
	}
}

// Pause stops the starts of a snoozing attempt's limit or key for a delay in microseconds. scope is
// Snooze.Pause. It returns a warning for the call's history, or "".
func Pause(ctx *apply.Context, k *socket.Socket, rec *call.Record, scope string, delay int64) (warning string) {
	switch {
	case scope == "":
		return ""
	case !rec.HasLimitPlace():
		return "pause was ignored, because the call has no shared limit"
	}
	PauseStarts(ctx, Must(ctx, k.Config.Processor, rec.SharedLimit), &messages.PlacePause{Key: rec.LimitKey, Scope: scope, Delay: delay})
	return ""
}

// PauseStarts applies a pause in the shard that counts the limit.
func PauseStarts(ctx *apply.Context, l *limit.Limit, m *messages.PlacePause) {
	if l.IsAway() {
		report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Pause{Pause: m}})
		return
	}
	key, u := ctx.LimitKey(l, m.GetKey()), &l.Usage
	if m.GetScope() == messages.PauseKey {
		u = &key.Usage
	}
	u.PausedUntil = max(u.PausedUntil, ctx.Now+min(m.GetDelay(), messages.MaxLimitPause.Microseconds()))
	Settle(ctx, l, key)
}

// Erase deletes the history of an erased call's key, unless the key has other calls.
func Erase(ctx *apply.Context, rec *call.Record) {
	if rec.LimitKey == "" {
		return
	}
	if l := ctx.Limit(ctx.MustSocket(rec.Socket).Config.Processor, rec.SharedLimit); l != nil {
		EraseKey(ctx, l, rec.LimitKey)
	}
}

// EraseKey deletes the history of a key that has no calls, also at home.
func EraseKey(ctx *apply.Context, l *limit.Limit, name string) {
	if l.IsAway() {
		report(ctx, l, &messages.PlaceChange{Change: &messages.PlaceChange_Erased{Erased: name}})
	}
	if key := ctx.LimitKey(l, name); key.Running+key.Waiting == 0 {
		key.ForgetHistory()
		Settle(ctx, l, key)
	}
}
