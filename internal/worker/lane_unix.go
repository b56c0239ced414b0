//go:build unix

package worker

import (
	"cmp"
	"context"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Lane is a virtual worker that runs one call at a time. Coroutines run in a process that it shares
// with other lanes. Other functions run in its own process, unless Sharing.Processes is set. In that
// case, one goroutine delivers the events of all lanes of the pool, so a receiver must not block.
type Lane struct {
	virtualWorker
	loops *loops

	// loops.mu guards the remaining fields.
	ready    bool   // Ready was emitted
	on       *loop  // has the first call in the queue
	overdue  bool   // that call was cancelled, and has outlasted its grace period
	sent     uint64 // identifies its dispatch within the pool
	size     int    // of its frame
	own      *Process
	ownEnded int64 // calls that its own process has completed
	starting bool  // its own process is starting
	apart    int   // queued calls that were sent to its own process

	in             *laneQueue
	previous, next *Lane
	queuedAt       time.Time // of the first call; set only with a dispatcher
}

// isWaiting reports whether the lane's first call waits for a loop.
func (l *Lane) isWaiting() bool { return l.in != nil && l.on == nil }

// Send queues calls on the lane, in order.
func (l *Lane) Send(works ...Work) error {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	if err := l.enqueue(works); err != nil {
		return err
	}
	l.advance()
	l.loops.serve()
	return nil
}

// advance dispatches the next calls: one to a shared loop, or a consecutive run to the lane's own
// process.
func (l *Lane) advance() {
	if l.over || l.on != nil || l.starting || l.isWaiting() {
		return
	}
	end := l.apart
	for end < len(l.queue) && !l.loops.sole && (l.loops.apart[l.queue[end].Function] || l.loops.suspects[l.queue[end].Call]) {
		end++
	}
	switch {
	case end > l.apart && l.own == nil:
		l.startOwn()
	case end > l.apart:
		works := l.queue[l.apart:end]
		l.apart = end
		if err := l.own.Send(works...); err != nil {
			l.own.Kill()
		}
	case end == 0 && len(l.queue) > 0:
		if l.loops.pooled != nil {
			l.queuedAt = time.Now()
		}
		l.loops.queueOf(l).pushBack(l)
	}
}

func (l *Lane) startOwn() {
	l.starting = true
	env := l.loops.env
	env.Sharing = nil
	go func() {
		started := make(chan struct{})
		p, err := l.loops.launcher.Start(context.Background(), env, func(some ...Event) {
			<-started
			l.handleEvents(some)
		})
		l.loops.mu.Lock()
		defer l.loops.mu.Unlock()
		defer close(started)
		l.starting = false
		if err != nil {
			l.end(Exited{Reason: err.Error()})
			return
		}
		if l.own = p; l.over {
			p.Kill()
			return
		}
		l.advance()
	}()
}

// handleEvents forwards the events of the lane's own process.
func (l *Lane) handleEvents(some []Event) {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	for _, e := range some {
		switch e := e.(type) {
		case Ready:
		case *Done:
			l.apart--
			l.ownEnded++
			e.Process, e.Number = l.own.PID(), l.ownEnded
			l.done(e)
		case Exited:
			if l.own, l.ownEnded = nil, 0; l.on == nil {
				l.end(e)
			}
		default:
			l.emit(e)
		}
	}
	l.loops.serve()
}

func (l *Lane) begins(e Begun) {
	l.begun = true
	if l.emit(e); l.over {
		l.abort(patience)
	}
}

func (l *Lane) done(e *Done) {
	delete(l.loops.suspects, e.Call)
	l.respond(e)
	l.proceed()
}

// proceed is called after a call has left its process.
func (l *Lane) proceed() {
	if l.over {
		l.finish()
		return
	}
	l.advance()
}

// Recall takes back the last calls, which have not started, and returns their number.
func (l *Lane) Recall() (works int) {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	works = l.recall()
	l.loops.serve() // another loop may take the calls that were queued with them
	return works
}

func (l *Lane) recall() (works int) {
	if l.on != nil && !l.begun {
		l.on.recallPending()
	}
	kept := l.apart
	if l.on != nil {
		kept = 1
	} else if l.own != nil && l.apart > 0 {
		kept -= l.own.Recall()
		l.apart = kept
	}
	if l.isWaiting() {
		l.dequeue()
	}
	return l.recallAfter(kept)
}

// Terminate interrupts the running call like SIGTERM, and stops the lane. If the call outlasts the
// grace period, its process is killed. With Sharing.Processes, that waits for the process's other calls.
func (l *Lane) Terminate(grace time.Duration) { l.stop("was stopped", grace) }

// Kill is like Terminate, with a minimal grace period.
func (l *Lane) Kill() { l.stop("was killed", 0) }

// Fence kills the lane, because a shared process cannot have one call's deadline. Fenced workers
// must be started without Sharing.
func (l *Lane) Fence(time.Time) { l.Kill() }

func (l *Lane) stop(reason string, grace time.Duration) {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	if l.markStopped(reason) {
		l.recall()
	}
	if l.own != nil && grace > 0 {
		l.own.Terminate(grace)
	} else if l.own != nil {
		l.own.Kill()
	}
	if l.loops.pooled != nil {
		l.abort(cmp.Or(grace, patience))
	} else {
		l.abort(max(grace, patience/2))
	}
	l.finish()
	l.loops.serve()
}

// abort cancels the call that is running in a shared loop.
func (l *Lane) abort(grace time.Duration) {
	p := l.on
	if p == nil || p.Process == nil {
		return
	}
	p.Process.abort(l.seq)
	sent := l.sent
	time.AfterFunc(grace, func() {
		l.loops.mu.Lock()
		defer l.loops.mu.Unlock()
		switch d := l.loops.pooled; {
		case l.on != p || l.sent != sent:
		case d != nil:
			d.markOverdue(l)
		default:
			p.killFor(l)
		}
	})
}

// finish emits Exited for a stopped lane once none of its calls is running.
func (l *Lane) finish() {
	if l.over && l.on == nil && l.own == nil && !l.starting {
		l.end(Exited{Reason: l.reason, Loaded: l.ready})
	}
}

// end emits Exited.
func (l *Lane) end(e Exited) {
	if l.ended {
		return
	}
	if l.isWaiting() {
		l.dequeue()
	}
	if l.own != nil {
		l.own.Kill()
	}
	l.exit(e)
	l.loops.left(l)
}

// Resume responds to Wants. A call in a shared loop continues without it.
func (l *Lane) Resume() {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	if l.own != nil && l.apart > 0 {
		l.own.Resume()
	}
}

// Appended notifies the running attempt that its Append is committed.
func (l *Lane) Appended(call messages.CallID, attempt uint32) {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	if l.on != nil && l.begun && l.isFirst(call, attempt) {
		l.on.notify(seqFrame(frameAppended, l.seq))
	} else if l.own != nil {
		l.own.Appended(call, attempt)
	}
}

// process returns the process that runs, or would run, the lane's calls.
func (l *Lane) process() *Process {
	if l.on != nil {
		return l.on.Process
	}
	if l.own != nil {
		return l.own
	}
	for _, other := range l.loops.all {
		if other.Process != nil {
			return other.Process
		}
	}
	return nil
}

// PID returns the ID of the process that runs the lane's calls.
func (l *Lane) PID() int {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	if p := l.process(); p != nil {
		return p.PID()
	}
	return 0
}

// Dir returns that process's directory.
func (l *Lane) Dir() string {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	if p := l.process(); p != nil {
		return p.Dir()
	}
	return ""
}

// Used returns the resource usage of that process, including other lanes' calls.
func (l *Lane) Used() (memory int64, cpu time.Duration) {
	l.loops.mu.Lock()
	p := l.process()
	l.loops.mu.Unlock()
	if p == nil {
		return 0, 0
	}
	return p.Used()
}

// Printed returns what the running attempt has printed so far.
func (l *Lane) Printed(q *messages.PrintedQuery) *messages.PrintedAnswer {
	l.loops.mu.Lock()
	defer l.loops.mu.Unlock()
	call, attempt := messages.CallIDFrom(q.GetCall()), q.GetAfter().GetAttempt()
	if l.on != nil && l.isFirst(call, attempt) {
		return l.said.since(q.GetAfter())
	}
	if l.own != nil {
		if a := l.own.Printed(q); a.GetKnown() {
			return a
		}
	}
	for _, p := range l.loops.all {
		if p.Process != nil {
			if a := p.lengths(call, attempt); a.GetKnown() {
				return a
			}
		}
	}
	return &messages.PrintedAnswer{}
}
