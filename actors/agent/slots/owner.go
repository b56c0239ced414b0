package slots

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/actors/agent/workerpool"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// abortGrace is the time from SIGTERM to SIGKILL for a call that was cancelled or reached its time limit.
const abortGrace = 2 * time.Second

// owner owns one worker process, and is the only one that ends it: it starts
// the worker when it starts, and panics when the worker is gone, so that its
// supervisor starts both again, more slowly each time. The slot above it is
// told of the end by gone.
type owner struct {
	// interrupted is the response of a stopped attempt. Its threads can run until the worker has exited,
	// so a retry or a compensation must not start before then.
	interrupted *contract.Done

	system  *actors.System
	workers workerpool.Workers
	env     messages.Environment
	slot    *actor.PID
	number  int                // of the slot
	moved   *workerpool.Handle // the worker to begin with, from another slot; nil: none

	processor string // name

	generation uint64
	worker     *workerpool.Handle
	cancel     context.CancelFunc
	reaped     chan struct{}   // closed when the worker's processes are gone
	cause      cause           // why the worker is being ended
	worked     bool            // it has finished a call
	fed        []fedWork       // unanswered, in order; the first is running
	sending    []contract.Work // reused by each feed
	begun      bool            // the first of them, as far as the worker has told
	disarm     func()          // of the running call's time limit
	timer      uint64          // identifies the latest timer, since a stopped one may have fired
	deadline   time.Time       // when that timer fires
	timeLeft   time.Duration   // of the time limit, while the runner waits for a commit
	over       int64           // when that, or another bound, was reached, in microseconds
	fence      time.Time       // the deadline that the worker was given, or zero
	gauge
}

// cause is why a worker ended.
type cause int

const (
	crashed  cause = iota // by itself
	timedOut              // the running call reached its time limit
	aborted               // the running call was cancelled
	replaced              // nobody is to blame
)

// work is one attempt that an owner gets for its worker.
type work struct {
	contract.Work
	limit time.Duration // 0: none
	taken func()        // to be called when the worker has read it, or never will; nil: nobody cares
}

// fedWork is what an owner remembers of a work that has no response yet.
type fedWork struct {
	attempt    attempt
	limit      time.Duration
	taken      func()
	startsLate bool
}

// feeds holds the feeds that owners have handled. Their works are large, and every call needs one.
var feeds = sync.Pool{New: func() any { return new(feed) }}

// recycle ends the use of a feed.
func (f *feed) recycle() {
	clear(f.works)
	f.works = f.works[:0]
	feeds.Put(f)
}

// What a slot tells its owner. A feed for an earlier worker is ignored.
type (
	feed struct {
		generation uint64
		works      []work
		bounds     workerpool.Limits
		fence      time.Time // when the worker must be killed, or zero
	}
	end struct {
		generation uint64
		cause      cause
		grace      time.Duration
	}
	recall struct{ generation uint64 }
	resume struct{ generation uint64 }
)

// What an owner tells its slot.
type (
	ready struct {
		generation uint64
		pid        int
		dir        string
		held       *workerpool.Handle
	}
	done struct {
		generation uint64
		some       []*contract.Done // in order
		worn       bool             // the worker is to be replaced
	}
	lends    struct{ generation uint64 } // the running attempt waits for another call
	wantsCPU struct{ generation uint64 } // it waits for resume
	recalled struct {
		generation uint64
		works      int // the latest that it was fed, which will not run
	}
	gone struct {
		generation  uint64
		cause       cause
		exit        contract.Exited
		overdue     *messages.Failure // of the running call, when the worker timed out
		interrupted bool              // a call had started, and its lease is still valid
	}
)

// What the owner tells itself.
type (
	workerEvents struct {
		generation uint64
		some       []contract.Event
	}
	limitReached struct {
		generation uint64
		timer      uint64
	}
)

// workerGone is the reason of an owner's panic.
type workerGone struct {
	cause  cause
	worked bool
	exit   contract.Exited
}

func (g workerGone) Error() string { return "worker exited: " + g.exit.Reason }

// Excused: a worker that did its work, or was ended on purpose, is no crash loop.
func (g workerGone) Excused() bool { return g.worked || g.cause != crashed }

func (o *owner) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		o.start(c)
	case *actor.Restarting, *actor.Stopping:
		o.kill()
	case *feed:
		o.feed(c, m)
		m.recycle()
	case *recall:
		if m.generation == o.generation {
			c.Send(o.slot, &recalled{o.generation, o.recall(c)})
		}
	case *extendFence:
		if m.generation == o.generation {
			o.setFence(m.deadline)
		}
	case *resume:
		if m.generation == o.generation {
			o.worker.Resume()
		}
	case *appended:
		o.appended(c, m)
	case *end:
		if m.generation == o.generation {
			o.end(m.cause, m.grace)
		}
	case *limitReached:
		if m.generation == o.generation && m.timer == o.timer && len(o.fed) > 0 {
			o.over = time.Now().UnixMicro()
			o.end(timedOut, abortGrace)
		}
	case *checkLimits:
		if m.generation == o.generation {
			o.checkLimits(c)
		}
	case *messages.PrintedQuery:
		o.printed(c, m)
	case *workerEvents:
		if m.generation == o.generation {
			o.events(c, m.some)
		}
	}
}

func (w *work) read() { fedWork{taken: w.taken}.read() }

func (w fedWork) read() {
	if w.taken != nil {
		w.taken()
	}
}

func (o *owner) start(c actor.Context) {
	o.generation = o.system.Generation.Add(1)
	o.reaped = make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	o.cancel = cancel
	// The worker's goroutine must not touch the actor: it posts to it.
	system, self, generation, reaped := o.system, c.Self(), o.generation, o.reaped
	events := func(some ...contract.Event) {
		if _, last := some[len(some)-1].(contract.Exited); last {
			close(reaped)
		}
		system.Tell(self, &workerEvents{generation, some})
	}
	if o.moved.Accept(ctx, events) {
		if o.worker = o.moved; !o.moved.WasLoaded {
			c.Send(o.slot, &loading{o.generation, o.worker})
		}
		return
	}
	worker, err := workerpool.StartHandle(ctx, o.workers, o.env, events)
	if err != nil {
		o.fail(c, contract.Exited{Reason: err.Error()})
	}
	if o.worker = worker; o.env.Sharing == nil {
		c.Send(o.slot, &loading{o.generation, worker})
	}
}

func (o *owner) feed(c actor.Context, f *feed) {
	if f.generation != o.generation {
		for _, w := range f.works {
			w.read()
		}
		return
	}
	o.setFence(f.fence)
	idle := len(o.fed) == 0
	o.fed = slices.Grow(o.fed, len(f.works))
	for i := range f.works {
		w := &f.works[i]
		o.fed = append(o.fed, fedWork{attempt{w.Call, w.Attempt}, w.limit, w.taken, o.startsLate(w)})
	}
	if o.cause != crashed { // it is being ended: they are for the next worker
		return
	}
	some := o.sending[:0]
	for i := range f.works {
		some = append(some, f.works[i].Work)
		some[i].TimeLimit = f.works[i].limit
	}
	if idle && len(some) > 0 && o.fed[0].limit > 0 && !o.fed[0].startsLate {
		some[0].LimitStart = time.Now().UnixMicro()
	}
	if err := o.worker.Send(some...); err != nil {
		o.system.Log.Warn("cannot send calls to the worker", "actor", c.Self().Id, "error", err)
		o.worker.Kill()
	}
	clear(some)
	o.sending = some
	if idle {
		o.Limits, o.begun = f.bounds, false
		o.arm(c)
		o.measure(c)
	}
}

// arm sets the time limit of the running call, which is the first unanswered. A worker that shares processes may have to
// wait for one, which can take longer than a call may.
func (o *owner) arm(c actor.Context) {
	o.stopTimer()
	if len(o.fed) > 0 && o.fed[0].limit > 0 && (o.begun || !o.fed[0].startsLate) {
		o.startTimer(c, o.fed[0].limit)
	}
}

// startsLate reports whether a call may have to wait for a process, so that its time
// limit starts with Begun.
func (o *owner) startsLate(w *work) bool {
	pinned := workerpool.PinnedOf(&w.Work)
	return o.env.Sharing != nil || pinned != nil && (w.Kind.Durable() || pinned.Canary || o.env.Resources != nil)
}

func (o *owner) startTimer(c actor.Context, limit time.Duration) {
	o.stopTimer()
	o.deadline, o.disarm = time.Now().Add(limit), o.system.TellAfter(limit, c.Self(), &limitReached{o.generation, o.timer})
}

func (o *owner) stopTimer() {
	if o.disarm != nil {
		o.disarm()
	}
	o.timer++
	o.disarm, o.timeLeft = nil, 0
}

// recall takes back what the worker has not begun.
func (o *owner) recall(c actor.Context) (works int) {
	works = o.worker.Recall()
	kept := len(o.fed) - works
	for i := range o.fed[kept:] {
		o.fed[kept+i].read()
	}
	clear(o.fed[kept:])
	if o.fed = o.fed[:kept]; kept == 0 {
		o.arm(c)
	}
	return works
}

// end ends the worker. What it has not begun it does not begin while it ends.
func (o *owner) end(why cause, grace time.Duration) {
	if o.cause == crashed {
		o.cause = why
	}
	o.worker.Recall()
	if grace > 0 {
		o.worker.Terminate(grace)
		return
	}
	o.worker.Kill()
}

// events takes what has happened, and tells the slot together which attempts
// have ended.
func (o *owner) events(c actor.Context, some []contract.Event) {
	var ended []*contract.Done
	var frames []contract.Append
	for _, e := range some {
		if frame, ok := e.(contract.Append); ok {
			o.told(c, ended)
			ended, frames = nil, append(frames, frame)
			continue
		}
		o.forwardAppends(c, frames)
		frames = nil
		switch e := e.(type) {
		case contract.Ready:
			o.ready(c)
		case contract.Begun:
			if len(o.fed) > 0 && o.fed[0].attempt == (attempt{e.Call, e.Attempt}) {
				o.fed[0].read()
				if o.begun = true; o.fed[0].startsLate {
					o.arm(c)
				}
			}
		case workerpool.AwaitsUnits:
			c.Send(o.slot, &workerAwaitsUnits{o.generation, e.Resource})
		case workerpool.Evicted:
			c.Send(o.slot, &workerEvicted{})
		case contract.Lends:
			o.told(c, ended)
			ended = nil
			c.Send(o.slot, &lends{o.generation})
		case contract.Wants:
			c.Send(o.slot, &wantsCPU{o.generation})
		case *contract.Done:
			if o.cause != crashed && e.Outcome == messages.Outcome_RELEASED && e.Failure != nil {
				o.interrupted = e
				continue
			}
			if !o.finish(c, e) {
				continue
			}
			ended = append(ended, e)
			if e.Next && len(o.fed) > 0 {
				o.fed[0].read()
			}
		case contract.Exited:
			if o.interrupted != nil && o.finish(c, o.interrupted) {
				ended = append(ended, o.interrupted)
			}
			o.interrupted = nil
			o.told(c, ended)
			o.fail(c, e)
		}
	}
	o.forwardAppends(c, frames)
	o.told(c, ended)
}

// ready tells the slot of its worker. One that comes from another slot goes on with its life.
func (o *owner) ready(c actor.Context) {
	h, pid := o.worker, o.worker.PID()
	if h.Stats == nil {
		var base int64
		if o.env.Sharing == nil || o.env.Sharing.Processes == 0 { // a pool has thousands of workers, and no memory limit
			base, _ = h.Used()
		}
		h.RecordReady(base, c.Self().Id, o.number)
	}
	o.base, o.worked = h.Stats.Base, h.Stats.Calls.Load() > 0
	c.Send(o.slot, &ready{o.generation, pid, h.Dir(), h})
}

func (o *owner) told(c actor.Context, ended []*contract.Done) {
	if len(ended) > 0 {
		o.arm(c)
		c.Send(o.slot, &done{o.generation, ended, o.measure(c)})
	}
}

// finish says whether an attempt that has ended was the running one.
func (o *owner) finish(c actor.Context, e *contract.Done) bool {
	if len(o.fed) == 0 || o.fed[0].attempt != (attempt{e.Call, e.Attempt}) {
		o.system.Log.Warn("worker returned a result for an unexpected call", "actor", c.Self().Id, "call", e.Call, "attempt", e.Attempt)
		o.worker.Kill()
		return false
	}
	if o.cause == timedOut {
		o.cause = replaced // the worker ends without it
		if e.Outcome == messages.Outcome_RELEASED || e.Ended >= o.over {
			late(e, o.limitFailure())
		}
	}
	o.fed[0].read()
	o.fed[0] = fedWork{}
	if o.fed = o.fed[1:]; len(o.fed) == 0 {
		o.fed = nil
	}
	o.worked, o.begun = true, e.Next
	return true
}

// late makes a time-out of what an attempt gave after its limit, whatever it gave.
func late(e *contract.Done, why *messages.Failure) {
	traceback := e.Failure.GetTraceback()
	*e = contract.Done{Call: e.Call, Attempt: e.Attempt, Outcome: messages.Outcome_TIMEOUT, Log: e.Log, Progress: e.Progress, Started: e.Started, Ended: e.Ended, Next: e.Next,
		Artifacts: e.Artifacts, NewBlobs: e.NewBlobs, SetTags: e.SetTags, Cost: e.Cost}
	e.Failure = why
	e.Failure.Traceback = traceback
}

// fail tells the slot, and leaves the rest to the supervisor.
func (o *owner) fail(c actor.Context, e contract.Exited) {
	if e.Excess != "" && o.cause == crashed && o.begun {
		o.cause, o.excess = timedOut, &messages.Failure{Type: "memory", Message: e.Excess}
	}
	overdue := o.limitFailure()
	for _, w := range o.fed {
		w.read()
	}
	if passed(o.fence) && len(o.fed) > 0 {
		o.system.Log.Warn("killed a running call, because this node could not reach the partition's leader within --lost-after",
			"event", "calls_fenced", "processor", o.processor, "call", o.fed[0].attempt.call.String(), "attempt", o.fed[0].attempt.number)
	}
	// A Celery worker exits between calls when it exceeds worker_max_memory_per_child.
	retired := o.env.App == messages.AppCelery && o.worked && (!o.begun || len(o.fed) == 0)
	if o.cause == crashed && (e.Spared || retired || passed(o.fence)) {
		o.cause = replaced
	}
	if o.cause == crashed {
		o.system.CountCrash()
	}
	c.Send(o.slot, &gone{o.generation, o.cause, e, overdue, o.begun && len(o.fed) > 0 && !passed(o.fence)})
	panic(workerGone{o.cause, o.worked, e})
}

// kill ends the worker and waits until its processes are gone, so that the
// slot's next worker never runs beside it.
func (o *owner) kill() {
	if o.disarm != nil {
		o.disarm()
	}
	if o.cancel != nil {
		defer o.cancel()
	}
	if o.worker == nil {
		return
	}
	if len(o.fed) == 0 {
		workerpool.StopIdle(o.worker, o.env)
	} else {
		o.worker.Kill()
	}
	patience := time.NewTimer(workerpool.ReapWait)
	defer patience.Stop()
	select {
	case <-o.reaped:
	case <-patience.C:
		o.system.Log.Error("processes of a killed worker did not exit", "pid", fmt.Sprint(o.worker.PID()))
	}
}

func (o *owner) printed(c actor.Context, q *messages.PrintedQuery) {
	if o.worker == nil {
		c.Respond(&messages.PrintedAnswer{})
		return
	}
	c.Respond(o.worker.Printed(q))
}
