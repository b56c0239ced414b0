package calls

import (
	"cmp"
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/stable"
)

// A call with a shared limit waits in that limit instead of its socket's mailbox. There are two
// exceptions, which preserve order. A mailbox key keeps its calls, and offers only the first. An ordered
// socket sends only its holder.

// LimitName returns the name of the shared limit that a call's next attempt needs, or "".
func LimitName(k *socket.Socket, rec *call.Record) string {
	if k.Config.Kind.Durable() || rec.Resumes() || rec.Step.GetClosure().GetNoLimit() {
		return ""
	}
	return cmp.Or(rec.Step.GetClosure().GetSharedLimit(), k.Config.SharedLimit)
}

// limitOf returns the shared limit that a call's next attempt needs, or nil.
func limitOf(ctx *apply.Context, k *socket.Socket, rec *call.Record) *limit.Limit {
	return activeLimit(ctx, k, LimitName(k, rec))
}

func activeLimit(ctx *apply.Context, k *socket.Socket, name string) *limit.Limit {
	if name == "" {
		return nil
	}
	if l := ctx.Limit(k.Config.Processor, name); l != nil && !l.Dropped {
		return l
	}
	return nil
}

// limitKeyOf returns a call's key in a limit.
func limitKeyOf(ctx *apply.Context, l *limit.Limit, rec *call.Record) string {
	if l.PerTag == "" && rec.Kind.IsStep() {
		if parent, ok := call.Find(ctx.Tx, messages.CallIDFrom(rec.Parent)); ok {
			return call.At(ctx.Tx, parent).MailboxKey
		}
	}
	return l.KeyOf(rec.Call)
}

func limitEntry(e keyed.Entry) limit.Entry { return limit.Entry{Priority: e.Priority, Order: e.Seq} }

func isOrdered(k *socket.Socket, rec *call.Record) bool { return k.Config.Ordered && !rec.Keyed() }

// holdForLimit adds a call to its limit, and reports whether it belongs there. The caller writes the record.
func holdForLimit(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	l := limitOf(ctx, k, rec)
	if l == nil || isOrdered(k, rec) || rec.Keyed() && !rec.Permit {
		return false
	}
	if enterLimit(ctx, k, l, rec, limit.Ordinary); rec.Permit {
		ctx.RecheckExemptRuns(k) // one of their calls may wait for the permit
	}
	return true
}

func enterLimit(ctx *apply.Context, k *socket.Socket, l *limit.Limit, rec *call.Record, class limit.Class) {
	key := ctx.LimitKey(l, limitKeyOf(ctx, l, rec))
	route := limit.Route{Socket: k.Number, Version: VersionOf(ctx.Tx, ctx.Processor(l.Processor), k, rec), Class: class}
	rec.Held, rec.SharedLimit, rec.LimitKey = messages.Hold_HOLD_LIMIT, l.Name, key.Name
	rec.LimitQueue = l.Push(ctx.Tx, key, route, limitEntry(EntryOf(k, rec)), 1)
	if l.IsAway() {
		wantPlace(ctx, l, key.Name, rec.LimitQueue, k, rec, 1)
	}
	limits.Settle(ctx, l, key)
}

// leaveLimit reverses enterLimit.
func leaveLimit(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	l, key := limits.Of(ctx, k, rec)
	l.Remove(ctx.Tx, key, rec.LimitQueue, limitEntry(EntryOf(k, rec)), 1)
	limits.Withdraw(ctx, l, rec.Seq)
	rec.Held, rec.LimitQueue = messages.Hold_HOLD_NONE, 0
	limits.Settle(ctx, l, key)
}

// offerToLimit offers the first call of a mailbox key to its limit, or updates the offer's count. It
// returns false if the call has no limit.
func offerToLimit(ctx *apply.Context, key *keyed.Key) bool {
	k := ctx.SocketByNumber(key.Next.Socket)
	if offer := &key.Limited; offer.Calls != 0 {
		l := limits.Must(ctx, k.Config.Processor, offer.Limit)
		l.Recount(ctx.LimitKey(l, offer.Key), offer.Queue, offer.Calls, key.Waiting)
		limits.Recount(ctx, l, key.Next.Seq, key.Waiting)
		offer.Calls = key.Waiting
		return true
	}
	if !k.HasSharedLimit() {
		return false
	}
	l := activeLimit(ctx, k, k.Config.SharedLimit)
	if l == nil {
		return false
	}
	if putLimitOffer(ctx, k, l, key, limit.Ordinary); k.HeldBack() != nil {
		ctx.RecheckExemptRuns(k) // the key may have one of their calls
		ctx.Settle(k)
	}
	return true
}

func putLimitOffer(ctx *apply.Context, k *socket.Socket, l *limit.Limit, key *keyed.Key, class limit.Class) {
	name, route := key.Name, limit.Route{Socket: k.Number, Class: class}
	if p := ctx.Processor(l.Processor); l.PerTag != "" || p.Routes() {
		rec := call.At(ctx.Tx, call.Place{Seq: key.Next.Seq})
		name, route.Version = limitKeyOf(ctx, l, rec), VersionOf(ctx.Tx, p, k, rec)
	}
	limitKey := ctx.LimitKey(l, name)
	queue := l.Push(ctx.Tx, limitKey, route, limitEntry(key.Next), key.Waiting)
	key.Limited = keyed.LimitOffer{Limit: l.Name, Key: name, Queue: queue, Calls: key.Waiting}
	if l.IsAway() {
		wantPlace(ctx, l, name, queue, k, call.At(ctx.Tx, call.Place{Seq: key.Next.Seq}), key.Waiting)
	}
	limits.Settle(ctx, l, limitKey)
}

func withdrawLimitOffer(ctx *apply.Context, key *keyed.Key) {
	offer := key.Limited
	l := limits.Must(ctx, ctx.SocketByNumber(key.Next.Socket).Config.Processor, offer.Limit)
	limitKey := ctx.LimitKey(l, offer.Key)
	l.Remove(ctx.Tx, limitKey, offer.Queue, limitEntry(key.Next), offer.Calls)
	limits.Withdraw(ctx, l, key.Next.Seq)
	key.Limited = keyed.LimitOffer{}
	limits.Settle(ctx, l, limitKey)
}

// divertTaken sends a call that was taken from the mailbox to its limit, and reports whether it has one.
// The call's socket is ordered, or got the limit after the call had arrived.
func divertTaken(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	l := limitOf(ctx, k, rec)
	if l == nil || k.Class != 0 && rec.Scope == 0 { // a method needs its actor first
		return false
	}
	ctx.Leased++
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	class := limit.Ordinary
	if isOrdered(k, rec) {
		k.Holder, class = socket.Holder{Seq: rec.Seq}, limit.Holder
	}
	if enterLimit(ctx, k, l, rec, class); rec.Expires != 0 {
		ctx.SetTimer(expireTimer(rec)) // the timer of its block no longer covers it
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.Settle(k)
	return true
}

// moveQueued moves a queued call to the queue that it now belongs in. A call without its permit must be
// the first of its mailbox key.
func moveQueued(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if rec.Keyed() && !rec.Permit {
		key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
		withdrawOffer(ctx, key)
		settleKey(ctx, key)
		return
	}
	unqueue(ctx, k, rec)
	queue(ctx, k, rec)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.Settle(k)
}

// belongsIn reports whether a call still belongs in the limit, key and queue that it waits in.
func belongsIn(ctx *apply.Context, k *socket.Socket, rec *call.Record, l *limit.Limit, key string, q *limit.Queue) bool {
	if l.IsAway() && l.StandIn(ctx.Tx, ctx.Group, rec.Seq) == nil { // it has waited since before Level080
		return false
	}
	holds := k.Holder.Seq == rec.Seq
	return !l.Dropped && LimitName(k, rec) == l.Name && limitKeyOf(ctx, l, rec) == key && holds == isOrdered(k, rec) && holds == (q.Class == limit.Holder)
}

// LimitChanged moves a socket's calls out of the limit that its previous configuration named, if necessary.
func LimitChanged(ctx *apply.Context, k *socket.Socket, before *messages.ConfigureSocket) {
	if c := k.Config; before.SharedLimit != "" && (c.SharedLimit != before.SharedLimit || c.Ordered != before.Ordered || c.Kind != before.Kind) {
		RequeueLimited(ctx, limits.RequeueTimer(ctx.Now, k.Number, 0), ctx.MaxWork())
	}
}

// RequeueLimited checks up to budget calls of a socket, moves those whose limit or key has changed,
// and sets a timer for the rest. It returns the number of calls.
func RequeueLimited(ctx *apply.Context, t timer.Timer, budget int) int {
	k := ctx.SocketByNumber(uint32(t.Number()))
	places := waitingCalls(ctx, k, binary.BigEndian.Uint64(t.Value), budget)
	for _, place := range places {
		if place.Block != 0 {
			continue
		}
		rec := Load(ctx, place.Seq)
		if at, first := LimitPosition(ctx.Tx, rec); first {
			if l := limits.Must(ctx, k.Config.Processor, at.Limit); !belongsIn(ctx, k, rec, l, at.Key, l.Queue(at.Queue)) {
				moveQueued(ctx, k, rec)
			}
		}
	}
	if len(places) == budget {
		ctx.SetTimer(limits.RequeueTimer(ctx.Now, k.Number, places[budget-1].Seq+1))
	}
	return max(1, len(places))
}

// LimitPosition returns where a call, or the first call of its mailbox key, waits in a shared limit. The
// position is zero if neither does. own is set if it is the position of the call itself.
func LimitPosition(view kv.View, rec *call.Record) (at keyed.LimitOffer, own bool) {
	switch {
	case rec.Held == messages.Hold_HOLD_LIMIT:
		return keyed.LimitOffer{Limit: rec.SharedLimit, Key: rec.LimitKey, Queue: rec.LimitQueue, Calls: 1}, true
	case rec.Keyed() && !rec.Permit && rec.Waits():
		key := keyed.Load(view, keyed.Of(rec.Call))
		return key.Limited, key.Limited.Calls != 0 && key.Next.Seq == rec.Seq
	}
	return at, false
}

// exemptInLimit lets the calls of a run that wait in a limit start despite their socket's backpressure.
// For a call of a mailbox key, it exempts the key's first call, and the retries that hold its permits.
func exemptInLimit(ctx *apply.Context, k *socket.Socket, run messages.CallID) {
	if !k.HasSharedLimit() {
		return
	}
	findInRun(ctx.Tx, k, run, 0, func(rec *call.Record) (mailbox.Entry, bool) {
		if rec.Socket == k.ID && rec.Keyed() && !rec.Permit && rec.Waits() {
			for _, seq := range keyed.Load(ctx.Tx, keyed.Of(rec.Call)).Holders {
				exemptPosition(ctx, k, call.At(ctx.Tx, call.Place{Seq: seq}))
			}
		}
		exemptPosition(ctx, k, rec)
		return mailbox.Entry{}, false
	})
}

// exemptPosition exempts the call at rec's LimitPosition, if it belongs to the socket.
func exemptPosition(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	at, _ := LimitPosition(ctx.Tx, rec)
	if at.Calls == 0 || rec.Socket != k.ID {
		return
	}
	l := limits.Must(ctx, k.Config.Processor, at.Limit)
	switch q := l.Queue(at.Queue); {
	case q.Class != limit.Ordinary || q.Socket != k.Number:
	case rec.Held == messages.Hold_HOLD_LIMIT:
		leaveLimit(ctx, k, rec)
		enterLimit(ctx, k, l, rec, limit.Exempt)
		ctx.Recent.Calls.Put(ctx.Tx, rec)
	default:
		key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
		withdrawLimitOffer(ctx, key)
		putLimitOffer(ctx, k, l, key, limit.Exempt)
		settleKey(ctx, key)
	}
}

// limitDeadlock returns a failure if a call blocks an attempt that has a place in the call's own limit.
// Free places make no difference, so that the mistake also shows without load. If only home can tell, the
// call fails on its response.
func limitDeadlock(ctx *apply.Context, k *socket.Socket, rec *call.Record) *messages.Failure {
	if !rec.Blocking {
		return nil
	}
	l := limitOf(ctx, k, rec)
	switch caller := messages.CallIDFrom(rec.Parent); {
	case l == nil:
	case l.IsAway() && caller.Partition() != ctx.Group:
		limits.ReportCaller(ctx, l, &messages.PlaceCaller{Seq: rec.Seq, Caller: rec.Parent})
	case HasPlace(ctx, l, caller):
		return callerHoldsPlace(k, l)
	}
	return nil
}

func callerHoldsPlace(k *socket.Socket, l *limit.Limit) *messages.Failure {
	return &messages.Failure{Type: messages.FailureDeadlock,
		Message: stable.Sprintf("%s needs shared limit %q, which its caller holds while it waits for this call", k.Config.Name, l.Name)}
}
