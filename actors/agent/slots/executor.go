package slots

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent/scheduler"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// executor runs leases on one worker, one at a time, and completes them. It is part of an actor, which
// supplies the leases.
//
// The executor coordinates its parts. They share the seat and the queue, and never call it.
type executor struct {
	*seat
	source leaseSource

	queue   leaseQueue
	worker  slotWorker
	cpu     slotCPU
	loader  loader
	home    home
	reading readQueue

	measured window
	watching actors.AlarmClock // fires when the running call may have become too slow
	spacing  actors.AlarmClock // fires when a rate limit lets the next call start
}

// leaseSource is the actor that supplies an executor's leases.
type leaseSource interface {
	// adjustWindow is called when the number of calls that the executor wants may have changed.
	adjustWindow(actor.Context)
	// leasesEnded is called when the queue may have become empty.
	leasesEnded(actor.Context)
	// workerExited replaces both calls after a worker has exited, or has failed to start.
	workerExited(actor.Context)
	// mayStart reports whether a prepared call may go to the worker now.
	mayStart(actor.Context, *lease) bool
	// notStarted takes back a call that the worker has returned.
	notStarted(actor.Context, *lease)
	// crashed takes back the calls behind one that has crashed the worker.
	crashed(c actor.Context, behind []*lease)
	// claimed reports a turn that the executor has queued without waiting for its lease.
	claimed(attempt)
}

// watch is the message of executor.watching.
type watch struct{}

func newExecutor(st *seat, source leaseSource, policy workerPolicy) *executor {
	e := &executor{seat: st, source: source}
	e.cpu = slotCPU{seat: st, queue: &e.queue, measured: &e.measured}
	e.loader = loader{seat: st, queue: &e.queue}
	e.home = home{seat: st, queue: &e.queue}
	e.worker = slotWorker{seat: st, workerPolicy: policy, queue: &e.queue, cpu: &e.cpu, home: &e.home}
	e.reading = readQueue{seat: st, queue: &e.queue, worker: &e.worker}
	return e
}

// receive handles the executor's messages, and ignores all others.
func (e *executor) receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *done:
		e.finish(c, m)
	case *recalled:
		e.recalled(c, m)
	case *ready:
		e.ready(c, m)
	case *gone:
		e.lost(c, m)
	case *fetched:
		e.fetched(c, m)
	case *olderReady:
		e.olderReady(c, m)
	case *stowed:
		e.stowed(c, m)
	case *lends:
		e.lend(c, m)
	case *wantsCPU:
		e.worker.takeBack(c, m)
	case *appends:
		e.appends(c, m)
	case *itemsBlocked:
		e.itemsBlocked(c, m)
	case *itemsCommitted:
		e.itemsCommitted(c, m)
	case *itemsRejected:
		e.itemsRejected(c, m)
	case *messages.Abort:
		e.abort(c, m)
	case *scheduler.CPUGiven:
		e.onCPUGiven(c)
	case *waitTimedOut:
		if e.cpu.timedOut(c) {
			e.source.adjustWindow(c)
		}
	case *scheduler.EndWorker:
		e.worker.evict(c)
	case *workerAwaitsUnits:
		if e.worker.awaitUnits(c, m) {
			e.source.adjustWindow(c)
		}
	case *scheduler.CheckSharedUnits:
		e.worker.checkSharedUnits(c)
	case *workerEvicted:
		e.worker.recycle(c)
	case *workerTaken:
		e.worker.taken(c)
	case *loading:
		e.worker.cold.loading = m
	case *scheduler.CheckExchange:
		e.checkExchange(c)
	case *watch:
		e.watching.Fired()
		e.watch(c)
	case *spacingOver:
		e.onSpacingOver(c)
	case *restartRequest:
		e.onRestartResponse(c, m)
	case *homeOverdue:
		e.home.alarm.Fired()
		e.feed(c)
	case *readsDue:
		e.reading.alarm.Disarm()
		e.feed(c)
	case *refreshed:
		e.reading.refreshed(m)
		e.feed(c)
	case *messages.PrintedQuery:
		e.worker.printed(c)
	case *actor.Restarting:
		e.fall(c)
	case *actor.Stopping:
		e.detach()
	}
}

// afterMessage must run after each message of the actor.
func (e *executor) afterMessage(c actor.Context) {
	defer e.tell()
	if e.reading.active && e.worker.state != workerDetached {
		e.reading.expire(c)
	}
	if e.queue.forgetOverrun() && e.worker.state != workerDetached {
		e.source.adjustWindow(c)
	}
	e.leaveCPU(c)
	e.worker.askForLoaded(c)
}

// begin starts the executor. After a panic, the seat already has a job.
func (e *executor) begin(c actor.Context) {
	e.worker.stale = e.system.Generation.Load()
	e.resetClaim()
	if e.job != nil && !e.stopping {
		e.hire(c, false)
	}
}

// detach is called when the actor stops or restarts. It can still receive messages, but must not use or
// start a worker.
func (e *executor) detach() {
	e.watching.Disarm()
	e.spacing.Disarm()
	e.home.alarm.Disarm()
	e.reading.alarm.Disarm()
	e.queue.refuseReads()
	e.cpu.timeout.Disarm()
	e.worker.detach()
}

// fall ends the leases that the executor held when its actor panicked.
func (e *executor) fall(c actor.Context) {
	e.detach()
	e.worker.setLacks("")
	if e.queue.runs() && !e.queue.runsRead() {
		e.crashed(c, &messages.Failure{Type: "crash", Message: "the slot's actor panicked"}, contract.Exited{})
		return
	}
	for _, l := range e.queue.leases {
		e.release(c, l, "the slot's actor panicked")
	}
}

// startJob replaces the worker after the seat's job has changed. The queue must be empty.
func (e *executor) startJob(c actor.Context) {
	e.worker.takeSuccessor().Drop()
	e.worker.failures, e.measured, e.proven = 0, window{}, false
	e.expect(c)
	if e.worker.state.hasOwner() {
		e.worker.dismiss(c, onReplace)
		return
	}
	e.hire(c, false)
}

// applyReservation acquires the CPU and starts the worker that the job now reserves, if any.
func (e *executor) applyReservation(c actor.Context) {
	e.cpu.acquireReserved(c)
	if e.worker.state == workerNone && (e.hasReservedCPU() && !e.job.Echo && !e.job.startsOnDemand() || e.worker.startsKeptWorker()) {
		e.worker.start(c)
	}
}

// hire lets the job's calls come, with a worker if one may wait here for them. The first
// one of new code always starts: only that shows that it does. If the previous worker was
// retired, the next one normally starts with the next call.
func (e *executor) hire(c actor.Context, retired bool) {
	e.cpu.acquireReserved(c)
	if e.worker.ownReceived(c) {
		e.feed(c)
		return
	}
	if e.worker.startsKeptWorker() {
		e.worker.start(c)
		return
	}
	first := e.worker.proves() || e.hasReservedCPU() || e.worker.eager
	if rests := retired || e.job.Spare || e.job.IsAway() || !e.cpus.Spare(e.claim); e.job.Echo || e.job.startsOnDemand() || e.worker.leavesUnitsFree() || rests && !first && !e.cpu.state.isHeld() {
		e.worker.takeSuccessor().Drop()
		e.worker.report(c, &Status{Ready: true})
		e.source.adjustWindow(c)
		e.feed(c)
		return
	}
	e.worker.start(c)
}

// reaped handles the end of a child actor, and reports whether that was the dismissed owner.
func (e *executor) reaped(c actor.Context, who *actor.PID) bool {
	if e.worker.owner == nil || !e.worker.owner.Equal(who) {
		return false
	}
	retired := e.worker.state == workerRetiring
	e.worker.reap()
	if e.job != nil && !e.stopping {
		e.hire(c, retired)
	}
	return true
}

// ready lets calls come.
func (e *executor) ready(c actor.Context, m *ready) {
	if m.generation <= e.worker.stale || e.worker.state.isDismissed() {
		return
	}
	evicted := e.worker.state == workerProving
	e.worker.setReady(c, m)
	e.source.adjustWindow(c)
	e.feed(c)
	if evicted {
		e.worker.evict(c)
	}
}

// wanted is how many calls the slot should hold now.
func (e *executor) wanted() uint32 {
	switch {
	case e.stopping || e.next != nil || !e.mayRun():
		return 0
	case e.job.Echo:
		return e.measured.room()
	case e.cpu.isStarved() || e.worker.lacks != "":
		return 0
	case !e.worker.state.hasOwner():
		return max(e.granted, 1) // the first call starts a worker
	case !e.worker.state.isUp() && e.worker.failures > 0:
		return 0 // its worker does not start: others may take the calls
	case e.worker.isStarting():
		return e.granted // its worker will be back
	case e.queue.overrun != nil && e.queue.overrun.start.Claimed && !e.ledger.claimOf(e.queue.overrun.attempt).IsPending():
		return 0 // a refused turn has no lease, so it would not fill a window of 1
	case e.queue.overrun != nil && e.queue.overrun.read != nil:
		return 0 // nor has a read
	case e.queue.overrun != nil:
		return 1
	}
	e.measured.commit = e.outcomes.To(e.job.Group).CommitTime()
	return e.measured.size()
}
