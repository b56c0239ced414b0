package slots

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors/agent/outcomes"
	"github.com/elasticcode/flow/actors/agent/transfer"
	"github.com/elasticcode/flow/internal/fault/buggify"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// insert queues a lease.
func (e *executor) insert(l *lease) {
	e.cpu.recordCallGap()
	l.stays = e.reading.active && time.Now().Before(e.reading.callsStay)
	if at := e.queue.insert(l); l.start.HomeWait > 0 {
		e.home.arrive(at)
	}
}

// feed gives the worker what it may have.
func (e *executor) feed(c actor.Context) {
	if e.reading.active {
		e.reading.dropAbandoned(c)
	}
	if e.home.tend(c); e.worker.give(c) {
		return
	}
	if e.releaseLapsed(c); e.queue.len() > 0 && !e.mayRun() {
		return
	}
	if e.queue.len() == 0 || e.worker.state.isLeaving() || e.fenced || e.stowing > 0 || e.cpu.state.isYielding() || e.cpu.state.isLent() || e.worker.isRecalling() {
		return
	}
	if e.queue.fed == 0 && !e.cpu.acquire(c) {
		return
	}
	if e.worker.state != workerReady {
		if e.worker.state == workerNone {
			e.worker.start(c)
		}
		return
	}
	if e.queue.fed == 0 && e.worker.needsAnother() {
		if !e.stopping { // or the calls go back
			e.worker.dismiss(c, onReplace)
		}
		return
	}
	if e.reading.active {
		e.reading.takeTurns(c)
	}
	e.loader.refuseTooLarge(c)
	depth := e.depth()
	f := feeds.Get().(*feed)
	for ; e.queue.fed < min(depth, e.queue.len()); e.queue.fed++ {
		l := e.queue.next()
		if l.awaitsRestart || e.worker.reachedLimit() || e.reading.holdsBack(l) || e.home.awaitsWrite() || !e.loader.prepared(c, l) {
			break
		}
		if e.loader.stallMisread(c, l) {
			e.queue.fed-- // it has left the queue
			continue
		}
		if !e.source.mayStart(c, l) || !e.isSpaced(c, l) {
			break
		}
		if e.queue.fed == 0 {
			e.queue.since = time.Now()
		}
		f.works = append(f.works, e.loader.workOf(l))
	}
	if len(f.works) == 0 {
		f.recycle()
	} else {
		e.queue.settled = false
		f.generation, f.bounds, f.fence = e.worker.generation, e.job.Limits, e.fenceDeadline()
		c.Send(e.worker.owner, f)
		if e.job.Limits.Calls > 0 {
			e.worker.prestartSuccessor()
		}
	}
	if e.queue.len() > 1 {
		e.watching.Arm(e.system, c.Self(), e.slow(), &watch{})
	}
}

// depth returns how many calls the worker may hold now.
func (e *executor) depth() int {
	depth := e.measured.depth()
	if depth > 1 && e.queue.len() > 0 && e.measured.isBatched(e.queue.first()) {
		depth = max(depth, outcomes.MethodsBatch)
	}
	if e.queue.overrun != nil || e.queue.settled && e.queue.fed > 0 {
		depth = 1 // what would be behind the running call was wanted back a moment ago
	}
	if depth = e.loader.untilOtherCode(depth); e.queue.fed > 0 && e.worker.isOwed() {
		depth = 1
	}
	return depth
}

// finish completes the calls that have run.
func (e *executor) finish(c actor.Context, m *done) {
	if m.generation != e.worker.generation {
		return
	}
	now := time.Now()
	awaited := now.Sub(e.queue.since)
	calls := int64(0)
	for _, d := range m.some {
		if d.Miss == 0 { // otherwise --max-calls could replace the worker during every replay
			calls++
		}
		e.worker.life.NoteProcess(d)
		e.finishOne(c, d, awaited)
	}
	e.worker.life.Calls.Add(calls)
	e.worker.worn = m.worn
	e.worker.recycle(c)
	e.queue.since = now
	if e.queue.len() == 0 {
		e.cpu.emptied = now
		e.cpu.bursts.end()
	}
	e.worker.unlend(c)
	e.worker.yieldCPU(c)
	e.endAborted(c)
	e.feed(c)
	e.source.adjustWindow(c)
	e.source.leasesEnded(c)
}

// finishOne completes the running call.
func (e *executor) finishOne(c actor.Context, d *contract.Done, awaited time.Duration) {
	if e.queue.fed == 0 || e.queue.first().attempt != (attempt{d.Call, d.Attempt}) {
		return
	}
	if e.queue.runsRead() {
		e.reading.finish(c, d)
		return
	}
	l := e.queue.pop()
	if d.Outcome == messages.Outcome_RELEASED && !l.aborted {
		e.source.notStarted(c, l)
		return
	}
	if d.Miss > 0 && l.start.After != "" && !l.aborted {
		e.release(c, l, "the call must wait until the actor's earlier calls have committed")
		return
	}
	if d.Miss > 0 && !l.aborted {
		e.queue.missed(l, d.Miss)
		return
	}
	ran := took(d, awaited)
	e.measured.measure(ran)
	// A worker's first call is often many times slower, and would make all slots of the node take turns for seconds.
	if e.worker.life.Calls.Load() > 0 || e.job.Limits.Calls == 1 {
		e.cpu.bursts.add(ran)
	}
	e.home.noteReaderWait(d)
	switch {
	case l.aborted:
		e.letGo(c, l, d)
	default:
		m := &messages.Complete{
			Outcome: d.Outcome, Result: d.Result, Workflow: d.Tree, Routed: d.Routed, Output: d.Output, Failure: d.Failure, Log: d.Log, Started: d.Started, Ended: d.Ended,
			Changes: d.Changes, Progress: d.Progress, SetTags: d.SetTags, Snooze: d.Snooze, Cost: d.Cost, Shareable: d.Shareable,
		}
		if l.start.Kind.IsBatch() {
			transfer.SplitBatch(m)
		}
		l.reads.amend(m)
		limitAnswerTypes(m.Changes)
		one := e.completeWithBlobs(c.Self(), l.attempt, m, e.blobsOf(l, d, m))
		one.Processor, one.Commit = e.job.Processor, l.start.Commit
		if !e.claimTurn(l, one) && e.holdsOutcome(l) {
			one.HoldUntil = time.Now().Add(outcomes.MaxHold)
		}
		if l.isPlainMethod() && len(d.Changes.GetState()) > 0 {
			if e.reads.recordWrite(l, d.Changes); e.home.active {
				e.home.wrote(l, d.Changes)
			}
		}
	}
}

// took is how long a call ran: by its worker's clock, which knows it of each of
// several calls that are heard of together, but no longer than they were awaited.
func took(d *contract.Done, awaited time.Duration) time.Duration {
	if d.Started <= 0 || d.Ended < d.Started {
		return awaited
	}
	return min(time.Duration(d.Ended-d.Started)*time.Microsecond, awaited)
}

// whyBehind is why calls that wait for the running one go back.
func (e *executor) whyBehind() string {
	switch {
	case e.stopping:
		return e.why
	case e.next != nil:
		return "the processor's commit was replaced"
	case !e.mayRun():
		return e.whyFenced()
	case e.worker.lacks != "":
		return "no " + e.worker.lacks + " was free on node " + e.name()
	case e.cpu.isStarved():
		return "no CPU was free on node " + e.name()
	}
	return "another call is occupying the slot"
}

// releaseBehind releases the calls that follow the first keep ones, except those that need this worker's
// instance. It then recalls those that the worker has not started.
func (e *executor) releaseBehind(c actor.Context, keep int) {
	for _, l := range e.queue.leases[keep:] {
		if e.keepsWaiting(l) {
			e.queue.leases[keep] = l
			keep++
		} else {
			e.release(c, l, e.whyBehind())
		}
	}
	clear(e.queue.leases[keep:])
	if e.queue.leases = e.queue.leases[:keep]; e.queue.fed > 1 {
		e.worker.recall(c)
	}
}

// releaseBehindOverrun releases the calls that wait for a slow one. That one may have been recalled, but
// it stays, because the partition would lease it to this slot again.
func (e *executor) releaseBehindOverrun(c actor.Context) {
	e.releaseBehind(c, max(e.queue.fed, min(e.queue.len(), 1)))
}

// keepsWaiting reports whether a call stays behind a slow one.
func (e *executor) keepsWaiting(l *lease) bool {
	if l.read != nil {
		return e.reading.canRun()
	}
	if e.granted == 0 || e.stopping || !e.mayRun() {
		return false
	}
	if l.start.After != "" { // no other slot could start it before its predecessors
		return e.queue.first().start.RunAhead && sameActor(e.queue.first().start, l.start)
	}
	return !e.cpu.state.isLent() && time.Now().Before(l.leaves) // a call that lends its CPU may be waiting for this one
}

// recalled has calls again that were with the worker: those that were cancelled end, the
// others go back, or to the worker anew.
func (e *executor) recalled(c actor.Context, m *recalled) {
	if m.generation != e.worker.recalling {
		return
	}
	e.worker.recalling, e.queue.settled = 0, true
	if m.generation != e.worker.generation {
		return
	}
	e.queue.fed = max(e.queue.fed-m.works, 0) // 0: they were forgotten meanwhile
	back := e.queue.waiting()
	kept := slices.DeleteFunc(back, func(l *lease) bool {
		if l.aborted {
			e.release(c, l, cancelled)
		}
		return l.aborted
	})
	e.queue.leases = e.queue.leases[:e.queue.fed+len(kept)]
	e.endAborted(c)
	e.worker.recycle(c)
	e.source.adjustWindow(c)
	e.feed(c)
	e.source.leasesEnded(c)
}

// endAborted ends the running call if it was cancelled while it was with the worker, behind
// another.
func (e *executor) endAborted(c actor.Context) {
	if e.queue.fed > 0 && e.queue.first().aborted && e.worker.state == workerReady && !e.worker.isRecalling() {
		e.worker.end(c, aborted, abortGrace)
	}
}

// slow is when the running call will have run for too long.
func (e *executor) slow() time.Time {
	if buggify.On(buggify.EarlyWatch) {
		return e.queue.since
	}
	return e.queue.since.Add(e.measured.overrun())
}

// watch looks whether the running call keeps others waiting for too long. It
// runs while there are others.
func (e *executor) watch(c actor.Context) {
	if e.queue.fed == 0 || e.queue.len() < 2 || e.queue.overrun != nil {
		return
	}
	over := e.slow()
	if e.queue.runsRead() {
		over = e.reading.overrunAt()
	}
	if over.IsZero() || !slices.ContainsFunc(e.queue.leases[1:], func(l *lease) bool { return l.read == nil }) {
		return // reads have their own deadlines
	}
	if time.Now().Before(over) {
		e.watching.Arm(e.system, c.Self(), over, &watch{})
		return
	}
	e.queue.overrun = e.queue.first()
	e.source.adjustWindow(c)
}

// abort ends a cancelled call: the running one with its worker.
func (e *executor) abort(c actor.Context, m *messages.Abort) {
	if m.Session != e.session || e.job == nil {
		return
	}
	a := attempt{messages.CallIDFrom(m.Call), m.Attempt}
	for i, l := range e.queue.leases {
		if l.attempt != a {
			continue
		}
		switch {
		case l.aborted:
		case i < e.queue.fed:
			l.aborted = true
			if t := e.streams[a]; t != nil {
				t.cancel()
			}
			if i > 0 {
				e.worker.recall(c)
			}
			e.endAborted(c)
		default:
			e.queue.leases = append(e.queue.leases[:i], e.queue.leases[i+1:]...)
			e.release(c, l, cancelled)
			e.feed(c) // others may have waited for its code or its arguments
		}
		return
	}
	e.abortUnqueued(c, a)
}

// stowed tells a slot that a large result has left the node's memory.
type stowed struct{ session string }

func (e *executor) stowed(c actor.Context, m *stowed) {
	if m.session == e.session && e.stowing > 0 {
		e.stowing--
		e.feed(c)
	}
}
