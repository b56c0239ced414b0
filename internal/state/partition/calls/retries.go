package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// RetryNow ends a call's retry delay, and reports whether it had one.
func RetryNow(ctx *apply.Context, rec *call.Record, note string) bool {
	if rec.RetryAt == 0 {
		return false
	}
	rec = Load(ctx, rec.Seq)
	timer.Drop(ctx.Tx, retryTimer(rec))
	rec.Note(ctx.Now, call.Resumed, note)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	Retry(ctx, rec.Seq)
	return true
}

// trackFailure records for a socket's health that an attempt has failed, and will be retried.
func trackFailure(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if ctx.Partition.Level >= messages.LevelFailedAttempts && !ctx.IsDraft(rec.Call) {
		k.FailedAttempts++
		k.AddRetrying(ctx.Tx, rec.Seq, ctx.Now)
	}
}

// SuspiciousLosses is the number of lost nodes from which a call is reported as their possible cause.
const SuspiciousLosses = 2

// trackLoss records for a socket's health that a call keeps losing its node.
func trackLoss(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if rec.Lost >= SuspiciousLosses && ctx.Partition.Level >= messages.LevelRepair && !ctx.IsDraft(rec.Call) {
		k.AddRetrying(ctx.Tx, rec.Seq, ctx.Now)
	}
}

// ForgetCrashes resets the crashes and losses of a durable call, which can continue for months.
func ForgetCrashes(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if rec.Lost >= SuspiciousLosses && ctx.Partition.Level >= messages.LevelRepair {
		k.RemoveRetrying(ctx.Tx, rec.Seq)
	}
	rec.Crashes, rec.Lost = 0, 0
}

// trackEnd records for a socket's health that a call has ended.
func trackEnd(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if rec.Snoozes > messages.ManySnoozes {
		k.RemoveSnoozing(ctx.Tx, rec.Seq)
	}
	if k.Retrying > 0 {
		k.RemoveRetrying(ctx.Tx, rec.Seq)
	}
	switch {
	case rec.Attempt == 0: // for example, the result came from the cache
	case rec.State == messages.CallState_FINISHED:
		k.FailedAttempts = 0
	case rec.State == messages.CallState_FAILED && ctx.Partition.Level >= messages.LevelFailedAttempts && !ctx.IsDraft(rec.Call):
		k.FailedAttempts++
	}
}
