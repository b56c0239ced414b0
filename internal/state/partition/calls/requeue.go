package calls

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/canaries"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// queue inserts a call that has a record into its mailbox at its original position. The caller
// writes the record.
func queue(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	rec.State = messages.CallState_QUEUED
	rec.Session, rec.Slot, rec.Started, rec.RetryAt = "", "", 0, 0
	if rec.RunAhead && rec.Permit {
		leaveChain(ctx, rec)
	}
	if rec.Kind.IsBatchMember() {
		leaveEarlierBatch(ctx, k, rec)
	}
	switch {
	case holdForMethod(ctx, k, rec):
		return
	case holdForLimit(ctx, k, rec):
	case holdForVersion(ctx, k, rec):
		return
	case rec.Resumes():
		rec.Ticket = k.Woken.Put(ctx.Tx, ready.Woken(k.Number), 0, rec.Seq)
		return
	case rec.Permit:
		rec.Ticket = offer(ctx, k, EntryOf(k, rec).Priority, rec.Seq)
	case rec.Keyed():
		waitForPermit(ctx, k, rec)
	default:
		k.Box.Put(ctx.Tx, mailbox.Entry{Priority: rec.Priority, Range: seqrange.One(rec.Seq)})
	}
	ctx.NoteQueued(k, messages.CallIDFrom(rec.Tracking), rec.Seq)
	if k.Holder.Seq == rec.Seq {
		k.Holder.Priority, k.Holder.Ready = rec.Priority, true
	}
}

// requeue returns a started call to its mailbox. It keeps its permit, so it first waits for its key's rate
// limit, like a retry.
func requeue(ctx *apply.Context, k *socket.Socket, rec *call.Record, event, note string) {
	if ctx.Partition.Level >= messages.Level070 {
		if wait := paceRetry(ctx, rec); wait > 0 {
			rec.Note(ctx.Now, event, note)
			retryAfter(ctx, k, rec, wait)
			return
		}
	}
	requeuePaced(ctx, k, rec, event, note)
}

// requeuePaced is requeue for a call that has passed its key's rate limit.
func requeuePaced(ctx *apply.Context, k *socket.Socket, rec *call.Record, event, note string) {
	rec.Expires = 0
	putBack(ctx, k, rec, event, note)
}

// release returns a leased call that has not started to its mailbox, unless it has expired.
func release(ctx *apply.Context, k *socket.Socket, rec *call.Record, note string) {
	if rec.Expires != 0 && rec.Expires <= ctx.Now {
		rec.Started = 0
		endExpired(ctx, k, rec, note)
		return
	}
	putBack(ctx, k, rec, call.Released, note)
	if rec.Expires != 0 {
		ctx.SetTimer(expireTimer(rec))
	}
}

func putBack(ctx *apply.Context, k *socket.Socket, rec *call.Record, event, note string) {
	rec.Note(ctx.Now, event, note)
	ctx.Leave(k, messages.CallState_RUNNING, rec.Size)
	queue(ctx, k, rec)
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, messages.CallState_QUEUED, rec.Size)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// ReturnLease ends a lease and requeues its call without charging it. A cancelled call stays
// cancelled.
func ReturnLease(ctx *apply.Context, l slot.Lease, began bool, note string) {
	EndLease(ctx, l, func(k *socket.Socket, rec *call.Record) {
		switch {
		case rec.Kind.IsBatch():
			end := &messages.Complete{Outcome: messages.Outcome_RELEASED}
			if began {
				end.Started = rec.Started
			}
			releaseBatch(ctx, k, rec, end, note)
		case began:
			requeue(ctx, k, rec, call.Released, note)
		default:
			release(ctx, k, rec, note)
		}
	})
}

// EndLease ends a lease and decides what happens to its call, unless the call was cancelled.
func EndLease(ctx *apply.Context, l slot.Lease, then func(k *socket.Socket, rec *call.Record)) *call.Record {
	rec := ctx.Recent.Calls.TakePostponed(l.Seq) // its lease is not aborting, so then writes it
	if rec == nil {
		rec = Load(ctx, l.Seq)
	}
	k := ctx.MustSocket(rec.Socket)
	unlease(ctx, k)
	if rec.HasLimitPlace() {
		limits.Release(ctx, batches.FunctionSocket(ctx, k), rec)
	}
	actordata.ReleaseSnapshot(ctx, rec)
	if !l.Aborting {
		then(k, rec)
	} else {
		abortEnded(ctx, rec)
		retention.SweepAt(ctx, k, ctx.Now) // retention may have been waiting for this lease
	}
	ctx.Settle(k)
	return rec
}

// chargeCrash charges a call with the crash of its worker.
func chargeCrash(ctx *apply.Context, k *socket.Socket, rec *call.Record, reason string) {
	if rec.Kind.IsBatch() {
		abandonBatch(ctx, k, rec, &messages.Failure{Type: "crash", Message: reason}, func(k *socket.Socket, member *call.Record, reason string) { chargeCrash(ctx, k, member, reason) })
		return
	}
	if canaries.IsFirstAttempt(rec) && !rec.Kind.Durable() {
		canaries.CountForCanary(ctx, k, rec, true)
	}
	rec.Crashes++
	note := storedtext.WorkerDied.At(ctx.Partition.Level, rec.Crashes, messages.MaxCrashes, reason)
	if rec.Crashes < messages.MaxCrashes {
		if !rec.Kind.Durable() { // a durable call can continue for months after a crash
			trackFailure(ctx, k, rec)
			keepLastError(ctx, rec, call.Bound(&messages.Failure{Type: "crash", Message: note}))
		}
		ctx.RecordRetry(k, rec.Call)
		requeue(ctx, k, rec, call.Retried, note)
		return
	}
	quarantine(ctx, k, rec, note)
}

// ChargeLost charges a call with the loss of its session. inProcess is set if it ran in the node's process.
func ChargeLost(ctx *apply.Context, k *socket.Socket, rec *call.Record, reason string, inProcess bool) {
	if rec.Kind.IsBatch() {
		abandonBatch(ctx, k, rec, &messages.Failure{Type: "lost", Message: reason}, func(k *socket.Socket, member *call.Record, _ string) { ChargeLost(ctx, k, member, reason, inProcess) })
		return
	}
	rec.Lost++
	if plant.On(plant.LimitPlaceLeaks) && rec.HasLimitPlace() {
		l, key := limits.Of(ctx, k, rec)
		l.Running, key.Running = l.Running+1, key.Running+1
		limits.Settle(ctx, l, key)
	}
	limit := uint32(messages.MaxLost)
	if inProcess {
		limit = max(messages.MaxLostInProcess, rec.Lost)
	}
	note := storedtext.SessionEnded.At(ctx.Partition.Level, rec.Lost, limit, reason)
	if rec.Lost >= limit {
		quarantine(ctx, k, rec, note)
		return
	}
	trackLoss(ctx, k, rec)
	ctx.RecordRetry(k, rec.Call)
	if inProcess && rec.Lost >= messages.LostBeforeAlone {
		rec.Note(ctx.Now, call.Lost, note)
		retryAfter(ctx, k, rec, lostDelay(ctx, rec))
		return
	}
	requeue(ctx, k, rec, call.Lost, note)
}

// quarantine fails or stalls a call that has crashed too many workers or lost too many sessions.
func quarantine(ctx *apply.Context, k *socket.Socket, rec *call.Record, reason string) {
	if rec.Kind.Durable() {
		ctx.Journals.Stall(ctx, k, rec, reason)
		return
	}
	f := call.Bound(&messages.Failure{Type: "quarantined", Message: reason})
	if stallsAfterRetries(ctx, k, rec) && !isFinal(ctx, k, rec, f) {
		Stall(ctx, k, rec, f)
		return
	}
	Fail(ctx, k, rec, f)
}

// abortEnded does what Terminate postponed until the worker of a cancelled call had stopped.
func abortEnded(ctx *apply.Context, rec *call.Record) {
	if rec.Kind.IsBatch() {
		batchAborted(ctx, ctx.MustSocket(rec.Socket), rec)
	}
	if rec.Permit {
		releasePermit(ctx, rec, nil)
		ctx.Recent.Calls.Put(ctx.Tx, rec)
		if rec.Kind.Method() {
			touchActor(ctx, keyed.Of(rec.Call))
		}
	}
	if rec.Kind.Method() {
		methodStopped(ctx, ctx.MustSocket(rec.Socket), rec)
	}
	if reportsWhenStopped(rec) {
		ctx.Later(func() { ctx.StepEnded(rec, nil) })
	}
}
