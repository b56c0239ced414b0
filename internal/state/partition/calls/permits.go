package calls

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/rate"
)

// A key that may start a call offers that call in its socket's ready queue. Dispatch takes the first
// offer, so it never looks at a blocked key. Keys are not cached: code that loads one must settle it
// before calling anything that may load it again.

// rulesOf returns the rules of a key's socket, or nil for an actor.
func rulesOf(ctx *apply.Context, id keyed.ID) *messages.KeyRules {
	if id.IsActor() {
		return nil
	}
	return ctx.SocketByNumber(id.Scope).Config.Keys
}

// settleKey updates a key's offer and timer, and writes or deletes it. It follows every change of a key.
func settleKey(ctx *apply.Context, key *keyed.Key) {
	if reason, _ := key.Blocked(rulesOf(ctx, key.ID)); reason != "" {
		withdrawOffer(ctx, key)
	} else if key.Waiting > 0 && key.Ticket == 0 && !offerToLimit(ctx, key) {
		k := ctx.SocketByNumber(key.Next.Socket)
		key.Ticket = offer(ctx, k, key.Next.Priority, key.Next.Seq)
		ctx.Settle(k)
	}
	if _, rests := key.Pace.Rests(); !rests && key.Pace.UsedUntil() <= ctx.Now {
		key.Pace = ratelimit.Limit{}
	}
	if at := key.NextChange(); at != key.Timer {
		if key.Timer != 0 {
			timer.Drop(ctx.Tx, KeyTimer(key))
		}
		if key.Timer = at; at != 0 {
			ctx.SetTimer(KeyTimer(key))
		}
	}
	if key.Idle() && !plant.On(plant.KeyRecordLeaks) {
		key.Delete(ctx.Tx)
	} else {
		key.Save(ctx.Tx)
	}
	noteKeyChange(ctx, key)
}

// offer adds a call to a socket's ready queue, and returns its ticket.
func offer(ctx *apply.Context, k *socket.Socket, priority int32, seq uint64) uint64 {
	if k.Ready.Calls == 0 {
		ctx.RecheckExemptRuns(k) // their calls may have been behind blocked keys
	}
	return k.Ready.Put(ctx.Tx, ready.Keyed(k.Number), priority, seq)
}

func withdrawOffer(ctx *apply.Context, key *keyed.Key) {
	if key.Limited.Calls != 0 {
		withdrawLimitOffer(ctx, key)
	}
	if key.Ticket != 0 {
		k := ctx.SocketByNumber(key.Next.Socket)
		k.Ready.Remove(ctx.Tx, ready.Keyed(k.Number), ready.Position{Priority: key.Next.Priority, Ticket: key.Ticket})
		key.Ticket = 0
		ctx.Settle(k)
	}
}

// KeyTimer returns a key's timer.
func KeyTimer(key *keyed.Key) timer.Timer {
	return timer.Timer{At: key.Timer, Kind: timer.Key, Target: string(key.StoreKey(""))}
}

// KeyDue ends a key's rest, debounce period or cached result when their time has come.
func KeyDue(ctx *apply.Context, t timer.Timer) {
	id, _ := keyed.ReadID([]byte(t.Target))
	key := keyed.Load(ctx.Tx, id)
	key.Timer = 0
	if key.Pace.UsedUntil() <= ctx.Now {
		key.Pace = ratelimit.Limit{}
	}
	if key.QuietAt <= ctx.Now {
		key.QuietAt = 0
	}
	if key.CachedUntil <= ctx.Now {
		dropCached(ctx, key)
	}
	settleKey(ctx, key)
}

// EntryOf returns a keyed call's entry in its key's queue.
func EntryOf(k *socket.Socket, rec *call.Record) keyed.Entry {
	e := keyed.Entry{Seq: rec.Seq, Socket: k.Number}
	if !rec.Kind.Method() { // actors ignore priority
		e.Priority = rec.Priority
	}
	return e
}

// waitForPermit adds a call to its key's queue.
func waitForPermit(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	key, e := keyed.Load(ctx.Tx, keyed.Of(rec.Call)), EntryOf(k, rec)
	if e.Before(key.Next) {
		withdrawOffer(ctx, key)
	}
	key.Push(ctx.Tx, e)
	if k.Config.Kind.IsBatchMember() {
		batches.Add(ctx, k.Config.Keys, key, rec)
	}
	if key.Next == e && k.HasSharedLimit() {
		ctx.Recent.Calls.Put(ctx.Tx, rec) // the offer may need its tags
	}
	settleKey(ctx, key)
}

// leaveKey removes a call from its key's queue. The caller settles the key.
func leaveKey(ctx *apply.Context, key *keyed.Key, e keyed.Entry) {
	if key.Next.Seq == e.Seq {
		withdrawOffer(ctx, key)
	}
	key.Remove(ctx.Tx, e)
}

// grantPermit grants a permit to a call that is not in its key's queue, and settles the key.
func grantPermit(ctx *apply.Context, key *keyed.Key, rec *call.Record) {
	key.Grant(rec.Seq)
	rec.Permit = true
	if limit := key.RateLimit(rulesOf(ctx, key.ID)); !limit.None() {
		key.Pace.Pass(limit, ctx.Now)
	}
	settleKey(ctx, key)
}

// paceRetry counts a due retry toward its key's rate limit. If the limit is used up, it returns the
// microseconds to wait instead. Retry timers fire before those of keys, so new calls cannot starve a retry.
func paceRetry(ctx *apply.Context, rec *call.Record) (wait int64) {
	if !rec.Permit || rec.Resumes() || rec.Kind.IsBatchMember() || ctx.Partition.Level < messages.LevelPolicies {
		return 0
	}
	key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
	limit := key.RateLimit(rulesOf(ctx, key.ID))
	if limit.None() {
		return 0
	}
	if until, _ := key.Pace.Rests(); until > ctx.Now {
		return until - ctx.Now
	}
	key.Pace.Wake()
	key.Pace.Pass(limit, ctx.Now)
	settleKey(ctx, key)
	return 0
}

// releasePermit returns a call's permit. result is nil unless the call has finished.
func releasePermit(ctx *apply.Context, rec *call.Record, result []byte) {
	key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
	key.Release(rec.Seq)
	rec.Permit = false
	if key.Left != 0 {
		ctx.Moves.PermitReturned(ctx, key)
	} else if result != nil {
		cacheResult(ctx, key, rec, result)
	}
	settleKey(ctx, key)
}

// ConfigureKey overrides a socket's rules for one key.
func ConfigureKey(ctx *apply.Context, c *messages.ConfigureKey) (*messages.Reply, *messages.Error) {
	const op = "update mailbox"
	k, ok := ctx.Socket(c.Socket)
	if !ok || k.Stage >= socket.Removed {
		return nil, messages.Errorf(messages.NotFound, op, "socket "+c.Socket, "the socket was deleted or is not ready yet (partition %d); if you just created it, try again", ctx.Group)
	}
	_, rateErr := rate.Parse(c.GetRate())
	changes := c.Concurrency != nil || c.Rate != nil || c.GetPaused()
	switch {
	case !hasKeys(k) && changes:
		return nil, messages.Errorf(messages.Invalid, op, k.String(), "cannot limit or pause a single key, because this function's calls are not grouped by key").WithHint("to group them by an argument, set --per on the socket")
	case len(c.Key) > messages.MaxMailboxKey:
		return nil, messages.Errorf(messages.Invalid, op, k.String(), "the key is too long: %d bytes (limit %d)", len(c.Key), messages.MaxMailboxKey)
	case k.Class != 0 && (c.Concurrency != nil || c.Rate != nil):
		return nil, messages.Errorf(messages.Invalid, op, k.String(), "an actor's concurrency and rate cannot be changed")
	case c.GetConcurrency() < 0:
		return nil, messages.Errorf(messages.Invalid, op, k.String(), "the limit on concurrent calls cannot be negative")
	case rateErr != nil:
		return nil, messages.Errorf(messages.Invalid, op, k.String(), "invalid rate %q", c.GetRate()).WithHint("write N/s, N/m or N/h")
	}
	if k.Class != 0 {
		if refusal := CheckActorHere(ctx, move.ClassOf(k), c.Key); refusal != nil {
			return nil, refusal
		}
	} else if k.Config.Route != nil {
		if refusal := move.Elsewhere(ctx.Tx, move.ClassOf(k), c.Key, true, false); refusal != nil {
			return nil, refusal
		}
	}
	key := keyed.Load(ctx.Tx, keyed.ID{Scope: ScopeOf(k), Name: c.Key})
	before := key.RateText(k.Config.Keys)
	if c.Clear {
		key.Overrides = keyed.Overrides{}
	}
	if c.Concurrency != nil {
		key.Concurrency = c.Concurrency
	}
	if c.Rate != nil {
		key.Rate = c.Rate
	}
	if c.Paused != nil {
		key.Paused = *c.Paused
	}
	if key.RateText(k.Config.Keys) != before {
		key.Pace = ratelimit.Limit{}
	}
	settleKey(ctx, key)
	return &messages.Reply{}, nil
}

// ScopeOf returns the scope of the keys that a socket's new calls get.
func ScopeOf(k *socket.Socket) uint32 {
	if k.Class != 0 {
		return k.Class
	}
	return k.Number
}

// Flags in the first byte of the value of a timer.Rekey. The name of the last key that was visited
// follows.
const (
	rekeyResumes = 1 << iota
	rekeyNewRate
)

// RulesChanged starts to apply new rules to the keys of a scope, or to clear the keys of a scope
// that was removed. before is the previous rules.
func RulesChanged(ctx *apply.Context, scope uint32, before *messages.KeyRules) {
	flags := byte(0)
	if before.GetRate() != rulesOf(ctx, keyed.ID{Scope: scope}).GetRate() {
		flags = rekeyNewRate
	}
	Rekey(ctx, timer.Timer{Target: timer.Seq(uint64(scope)), Value: []byte{flags}}, ctx.MaxWork())
}

// Rekey settles up to budget keys after a change of their rules, and sets a timer for the rest. It
// returns the number of keys.
func Rekey(ctx *apply.Context, t timer.Timer, budget int) int {
	scope, flags := uint32(t.Number()), t.Value[0]
	var after *string
	if name := string(t.Value[1:]); flags&rekeyResumes != 0 {
		after = &name
	}
	var keys []*keyed.Key
	for key := range keyed.In(ctx.Tx, scope, after) {
		if keys = append(keys, key); len(keys) >= budget {
			break
		}
	}
	removed := ctx.ScopeRemoved(scope)
	for _, key := range keys {
		rules := rulesOf(ctx, key.ID)
		if removed {
			key.Overrides, key.Remote = keyed.Overrides{}, nil
		}
		if removed || flags&rekeyNewRate != 0 && key.Rate == nil {
			key.Pace = ratelimit.Limit{}
		}
		isFilling := !removed && key.QuietAt != 0 && rules.GetBatch() > 0
		if removed || rules.GetDebounce() == 0 {
			key.QuietAt, key.Pending = 0, 0
		}
		if isFilling {
			batches.Recount(ctx, rules, key)
		}
		if removed || rules.GetCache() == 0 {
			dropCached(ctx, key)
		}
		settleKey(ctx, key)
	}
	if len(keys) >= budget {
		rest := append([]byte{flags | rekeyResumes}, keys[len(keys)-1].Name...)
		// The value is part of the target, so that two sweeps of one scope have separate timers.
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.Rekey, Target: timer.Seq(uint64(scope)) + string(rest), Value: rest})
	}
	return max(1, len(keys))
}
