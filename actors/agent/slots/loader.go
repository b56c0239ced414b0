package slots

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// fetchAgain is the pause after a failed fetch.
const fetchAgain = 200 * time.Millisecond

// loader prepares queued leases for the worker. It fetches their large values, journals and blobs, and
// builds their older commits. It completes the calls that cannot be prepared.
type loader struct {
	*seat
	queue *leaseQueue
}

// prepared says whether a lease can be fed: its arguments are here. If not it has
// them fetched, when its turn has come: the worker is idle then, and reads them
// at once.
func (r *loader) prepared(c actor.Context, l *lease) bool {
	if r.isOlder(l) && l.pinned == nil && !r.prepareOlder(c.Self(), l) {
		return false
	}
	if l.arguments != nil || l.missed == 0 && !transfer.NeedsFetch(l.start) {
		return true
	}
	if r.queue.fed == 0 && !l.fetching {
		l.fetching = true
		r.fetch(c.Self(), l, 0)
	}
	return false
}

// workOf returns the work for a prepared lease, and moves the fetched values into it.
func (r *loader) workOf(l *lease) work {
	w := work{contract.Work{
		Call: l.call, Attempt: l.number, Function: l.start.Function, Arguments: transfer.NeededArguments(l.start.Arguments, l.start.Turn),
		Socket: l.start.SocketName, Tracking: messages.CallIDFrom(l.start.Tracking), Trace: r.system.TraceOf(l.start),
		Kind: l.start.Kind, ActorID: l.start.ActorId, Subject: l.start.Subject, State: l.start.State, StateTag: l.start.StateTag, Checkpoint: l.start.Checkpoint,
		Turn: l.start.Turn, Blobs: &r.workerBlobs, Inputs: l.inputs, Pinned: l.pinned, Tags: l.start.Tags, RunTags: l.start.RunTags, Visits: l.start.Visits,
		RunAhead: l.start.RunAhead, After: l.start.After, SlowLoad: l.start.HomeWait > 0, Memory: r.job.Limits.Memory,
		Tries: l.start.Tries, Crashes: l.start.Crashes, Lost: l.start.Lost, Snoozes: l.start.Snoozes, MaxRetries: l.start.MaxRetries,
	}, r.job.TimeLimit(l.start), nil}
	if l.arguments != nil {
		w.Arguments, w.Turn, w.taken = l.arguments, l.turn, l.taken
		w.State, w.Checkpoint = l.state, l.checkpoint
		l.arguments, l.turn, l.state, l.checkpoint = nil, nil, nil, nil
	}
	if w.Kind.IsBatch() {
		w.Kind, w.Arguments = messages.FunctionKind_FUNCTION_PLAIN, transfer.BatchArguments(w.Arguments)
	}
	if l.read != nil {
		l.read.uncount()
		w.Blobs = nil // a read stores nothing
	}
	r.addMaps(l, &w.Work)
	return w
}

// fetch reads a lease's large values, journal and blobs in the background.
func (r *loader) fetch(self *actor.PID, l *lease, pause time.Duration) {
	missed, session, env := l.missed, r.withAttempt(r.ctx, l.attempt), r.job.Environment
	if l.pinned != nil {
		env = l.pinned.Environment
	}
	r.pool.Do(func() {
		// A worker node may read a journal only with a lease.
		if claim := r.ledger.claimOf(l.attempt); missed != 0 && claim != nil && !claim.Wait(session) {
			r.system.Tell(self, &messages.Abort{Session: l.start.Session, Call: l.start.Call, Attempt: l.number})
			return
		}
		actors.Sleep(session, pause)
		m := &fetched{Inputs: r.inputs.Read(session, l.start, missed, &env), lease: l}
		if inputs := m.Blobs; m.Err == nil && len(inputs) > 0 {
			m.Release() // a transfer can take hours, so the texts are dropped and read again
			m.Inputs = &transfer.Inputs{Release: func() {}}
			if m.Err = r.blobs.FetchInputs(r.withAttempt(r.ledger.lifetime(l.attempt), l.attempt), messages.GroupID(l.start.Group), inputs); m.Err == nil {
				m.Inputs = r.inputs.Read(session, l.start, missed, &env)
			}
		}
		defer m.Release()
		unread, taken := context.WithTimeout(session, transfer.FetchTimeout)
		defer taken()
		m.taken = taken
		r.system.Tell(self, m)
		<-unread.Done()
	})
}

// refuseTooLarge ends calls that gates have formed of more than a worker takes.
func (r *loader) refuseTooLarge(c actor.Context) {
	for r.queue.fed < r.queue.len() {
		l := r.queue.next()
		size := transfer.CallSize(l.start)
		if size <= messages.MaxValue {
			return
		}
		what := "arguments"
		if l.start.Turn != nil {
			what = "arguments and new results"
		}
		r.refuse(c, l, messages.Outcome_BAD_RESULT, &messages.Failure{
			Type: transfer.FailureTooLarge, Message: fmt.Sprintf("the call's %s are too large: %d bytes in total (limit %d)", what, size, messages.MaxValue),
		})
	}
}

// refuse completes a queued call that cannot be sent to a worker. A durable call stalls instead of
// having the given outcome, because a failure would skip its compensation. A step stalls only if its
// parent cannot be replayed.
func (r *loader) refuse(c actor.Context, l *lease, outcome messages.Outcome, why *messages.Failure) {
	r.queue.leases = slices.DeleteFunc(r.queue.leases, func(other *lease) bool { return other == l })
	cannotReplay := why.Type == transfer.FailureMissingCode || why.Type == transfer.FailureTooLarge
	if l.start.Turn != nil && (l.start.Turn.Step == nil || cannotReplay) {
		outcome = messages.Outcome_STALLED
	}
	unprepared := why.Type == transfer.FailureMissingCode || why.Type == transfer.FailureCodeGone
	r.complete(c.Self(), l.attempt, &messages.Complete{Outcome: outcome, Failure: why, Unprepared: unprepared})
}

// fetched tells a slot the texts of a lease's arguments, or that they could not be read.
type fetched struct {
	*transfer.Inputs
	lease *lease
	taken func() // says that the worker has read them, or nobody will
}

// fetched feeds the worker, unless the lease is gone by now. What could not be
// had is tried again: it is there for as long as its call.
func (e *executor) fetched(c actor.Context, m *fetched) {
	l := m.lease
	if m.Err == nil && e.queue.holds(l) {
		l.fetching, l.arguments, l.turn, l.taken = false, m.Arguments, m.Turn, m.taken
		l.state, l.checkpoint, l.named, l.inputs = m.State, m.Checkpoint, m.Named, m.Blobs
		e.feed(c)
		return
	}
	m.taken()
	var final *transfer.AttemptError
	switch {
	case !e.queue.holds(l):
		if e.queue.len() > 0 { // these calls were waiting for it
			e.feed(c)
		}
		return
	case errors.Is(m.Err, transfer.ErrTurnTooLarge):
		e.loader.refuse(c, l, messages.Outcome_STALLED, &messages.Failure{Type: transfer.FailureTooLarge, Message: "the call cannot be replayed: " + m.Err.Error()})
	case errors.As(m.Err, &final):
		e.loader.refuse(c, l, final.Outcome, final.Failure("the call's input cannot be read on node "+e.name()))
		e.worker.yieldCPU(c)
	default:
		e.system.Log.Warn("cannot fetch the arguments or journal of a call", "actor", c.Self().Id, "call", l.call, "error", m.Err)
		e.loader.fetch(c.Self(), l, fetchAgain)
		return
	}
	e.feed(c)
	e.source.adjustWindow(c)
	e.source.leasesEnded(c)
}
