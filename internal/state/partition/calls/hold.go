package calls

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// hold marks a queued call as being in no mailbox.
func hold(ctx *apply.Context, k *socket.Socket, rec *call.Record, why messages.Hold) {
	rec.Held, rec.Expires = why, 0
	if count, total := heldCounts(ctx, k, why); count != nil {
		*count++
		*total++
		k.HeldBytes += rec.Size
	}
	if why == messages.Hold_HOLD_RELAYED {
		ctx.EnterRelayed(k, rec)
	}
}

// unhold reverses hold, and removes the call's timer or its place among followers.
func unhold(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if count, total := heldCounts(ctx, k, rec.Held); count != nil {
		*count--
		*total--
		k.HeldBytes -= rec.Size
	}
	switch rec.Held {
	case messages.Hold_HOLD_DELAYED:
		timer.Drop(ctx.Tx, DueTimer(rec))
		countDelayed(ctx, rec, -1)
	case messages.Hold_HOLD_FOLLOWER:
		keyed.LoadGroup(ctx.Tx, rec.Group).Remove(ctx.Tx, rec.Seq)
		rec.Group = 0
	case messages.Hold_HOLD_RELAYED:
		ctx.LeaveRelayed(k, rec)
	case messages.Hold_HOLD_MOVING:
		unexpire(ctx, rec)
		move.ClassOf(k).Unhold(ctx.Tx, rec.MailboxKey, rec.Seq)
	case messages.Hold_HOLD_VERSION:
		leaveVersionQueue(ctx, k, rec)
	case messages.Hold_HOLD_LIMIT:
		unexpire(ctx, rec)
		leaveLimit(ctx, k, rec)
	case messages.Hold_HOLD_STALLED:
		SetStalled(ctx, k, rec, "")
	}
	rec.Held = messages.Hold_HOLD_NONE
}

// heldCounts returns the socket's and the partition's counter for a hold, or nil if such calls count
// as backlog.
func heldCounts(ctx *apply.Context, k *socket.Socket, why messages.Hold) (count, total *uint64) {
	switch why {
	case messages.Hold_HOLD_DELAYED:
		return &k.Delayed, &ctx.Partition.Delayed
	case messages.Hold_HOLD_SUSPENDED:
		return &k.Suspended, &ctx.Partition.Suspended
	}
	return nil, nil
}

// dueAt returns when a new call with these options is due, or 0 if it is due now.
func dueAt(ctx *apply.Context, delay, notBefore int64) int64 {
	at := max(ctx.Now+apply.Micros(delay), min(notBefore, ctx.Now+messages.MaxCallDelay.Microseconds()))
	if at == ctx.Now {
		return 0
	}
	return at
}

// delay holds a call until rec.NotBefore, and writes its record.
func delay(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	hold(ctx, k, rec, messages.Hold_HOLD_DELAYED)
	countDelayed(ctx, rec, 1)
	ctx.SetTimer(DueTimer(rec))
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// DueTimer returns the timer of a delayed call.
func DueTimer(rec *call.Record) timer.Timer {
	return timer.Timer{At: rec.NotBefore, Kind: timer.CallDue, Target: timer.Seq(rec.Seq)}
}

// Due moves a delayed call to its mailbox, or fails it if it cannot enter one.
func Due(ctx *apply.Context, seq uint64) {
	rec := Load(ctx, seq)
	k := ctx.MustSocket(rec.Socket)
	wasLeftBehind, followsActor := k.Class != 0 && rec.Scope == 0, rec.IsReader() && !rec.Reminder
	followsKey := k.Class == 0 && k.Config.Keys != nil && ClassRoute(ctx, k) != nil
	if wasLeftBehind || followsActor || followsKey {
		if to := partitionFor(ctx, k, rec); to != ctx.Group {
			RelayAdmitted(ctx, k, rec, to)
			return
		}
	}
	unhold(ctx, k, rec)
	if f := assignKey(ctx, k, rec, nil); f != nil {
		Fail(ctx, k, rec, f)
		return
	}
	arrive(ctx, k, rec)
	ctx.Settle(k)
}

// Suspend holds a durable call until Wake. The call must be RUNNING without a lease, or woken. It
// keeps its permit. Suspending a suspended call does nothing. The caller writes the record.
func Suspend(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	switch {
	case rec.Held == messages.Hold_HOLD_SUSPENDED:
		return
	case rec.State == messages.CallState_RUNNING:
		ctx.Leave(k, rec.State, rec.Size)
		rec.State, rec.Session, rec.Slot, rec.Started = messages.CallState_QUEUED, "", "", 0
		stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
		ctx.Enter(k, rec.State, rec.Size)
	case rec.Held == messages.Hold_HOLD_VERSION:
		unhold(ctx, k, rec)
	case rec.RetryAt != 0: // see postponeSimilar
		timer.Drop(ctx.Tx, retryTimer(rec))
		rec.RetryAt = 0
	default:
		unexpire(ctx, rec)
		unqueue(ctx, k, rec)
	}
	if plant.On(plant.PermitFreedOnSuspend) && rec.Permit {
		releasePermit(ctx, rec, nil)
	}
	rec.Lastupdated = ctx.Now
	hold(ctx, k, rec, messages.Hold_HOLD_SUSPENDED)
	ctx.Settle(k)
}

// Wake queues a suspended call for its next turn, and writes its record. It does nothing to a call
// in any other state, unless an upgrade has changed the version that the call waits for.
func Wake(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if rec.Held != messages.Hold_HOLD_SUSPENDED && (!rec.Resumes() || !isMisplaced(ctx, k, rec)) {
		return
	}
	if unhold(ctx, k, rec); !holdForVersion(ctx, k, rec) {
		rec.Ticket = k.Woken.Put(ctx.Tx, ready.Woken(k.Number), 0, rec.Seq)
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	ctx.Settle(k)
}
