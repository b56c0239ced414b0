package partition

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/metric"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// maxExaminedRetries limits the retrying calls of a socket that one query reads.
const maxExaminedRetries = 128

// Problems returns what Activity reports about retries, for each socket that has any.
func Problems(view kv.View, now int64) (all []*messages.SocketActivity) {
	for _, state := range socket.States(view) {
		a := &messages.SocketActivity{}
		if addProblems(view, state, a, now); a.Retrying+a.BlockedWait == 0 {
			continue
		}
		if a.Socket = socket.ID(view, state.Number); a.Socket == messages.OwnerSocket(a.Socket) {
			all = append(all, a)
		}
	}
	return all
}

// addProblems adds the stalled and retrying calls of a socket and of its steps.
func addProblems(view kv.View, k *socket.Socket, a *messages.SocketActivity, now int64) {
	addRetries(view, k, a, now)
	a.Stalled = stalledCount(view, k)
	if k.Suspended == 0 {
		return
	}
	if steps, ok := stepsOf(view, k.Number); ok {
		addRetries(view, steps, a, now)
	}
}

func addRetries(view kv.View, k *socket.Socket, a *messages.SocketActivity, now int64) {
	if k.Counts.Queued+k.Counts.Running == 0 {
		return
	}
	if seq := k.OldestSnoozing(view); seq != 0 {
		rec := call.At(view, call.Place{Seq: seq})
		a.SnoozingCall, a.Snoozes = rec.Id, rec.Snoozes
	}
	if k.Retrying == 0 {
		return
	}
	examined, waits := 0, false
	for seq, failed := range k.RetryingCalls(view) {
		rec := call.At(view, call.Place{Seq: seq})
		if rec.Lost >= calls.SuspiciousLosses && rec.Lost > a.Losses {
			a.LostCall, a.Losses = rec.Id, rec.Lost
		}
		if rec.State == messages.CallState_QUEUED && !rec.Answered() {
			waits = true
			if next := behind(view, k, rec); next != nil {
				a.BlockedWait = max(a.BlockedWait, now-max(failed, metric.Due(next.Call)))
			}
		}
		if examined++; examined == maxExaminedRetries {
			waits = waits || k.Retrying > k.Counts.Running
			break
		}
	}
	if waits {
		a.Retrying += int64(k.Retrying)
		a.FailedAttempts += int64(k.FailedAttempts)
	}
}

// behind returns the next call of the key or ordered socket that a call holds, or nil. A step holds the
// key of its parent.
func behind(view kv.View, k *socket.Socket, rec *call.Record) *call.Record {
	if k.Holder.Seq == rec.Seq {
		if e, ok := k.Box.First(view); ok && e.First != rec.Seq {
			return call.At(view, call.Place{Seq: e.First, Block: e.Block})
		}
	}
	if rec.Kind.IsStep() {
		if parent, ok := call.Find(view, messages.CallIDFrom(rec.Parent)); ok {
			rec = call.At(view, parent)
		}
	}
	if rec.Permit {
		if key := keyed.Load(view, keyed.Of(rec.Call)); key.Waiting > 0 && key.Ticket == 0 && key.Limited.Calls == 0 {
			return call.At(view, call.Place{Seq: key.Next.Seq})
		}
	}
	return nil
}
