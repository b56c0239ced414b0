//go:build unix

package worker

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
)

// An InProcessLane is a worker of an InProcess. It runs one call at a time.
type InProcessLane struct {
	virtualWorker
	of *InProcess

	// of.mu guards the remaining fields.
	since  time.Time // when the first call began to wait, or was sent
	sent   bool      // the runner has that call
	stuck  bool      // that call has outlasted its grace period
	fence  *time.Timer
	stopAt time.Time // when it was stopped
}

// Send queues calls on the lane, in order.
func (l *InProcessLane) Send(works ...Work) error {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	idle := len(l.queue) == 0
	if err := l.enqueue(works); err != nil {
		return err
	}
	if idle {
		l.advance()
	}
	l.of.changed()
	return nil
}

// advance lets the next call wait for its start, or ends a stopped lane.
func (l *InProcessLane) advance() {
	if l.over {
		l.end()
	} else if len(l.queue) > 0 {
		l.since, l.of.waiting = time.Now(), append(l.of.waiting, l)
	}
}

// run sends the first call to the runner.
func (l *InProcessLane) run() {
	p, w := l.of, &l.queue[0]
	l.seq = p.pipe.nextSeq()
	if err := p.pipe.Send(*w); err != nil {
		if !p.closed && !errors.Is(err, messages.Unavailable) { // a node that is failing releases its calls
			l.done(l.tooLarge(err))
		}
		return
	}
	l.sent, l.since, l.said, p.runs[w.Call] = true, time.Now(), callOutput{}, l
	if runsAlone(w) {
		p.alone = l
	}
}

func (l *InProcessLane) begins(e Begun) {
	l.begun = true
	if l.emit(e); l.over {
		l.of.pipe.abort(l.seq)
	}
}

func (l *InProcessLane) setLends(lends bool, e Event) {
	if l.stuck || l.lends == lends {
		return
	}
	if l.lends = lends; lends {
		l.of.lending++
	} else {
		l.of.lending--
	}
	l.emit(e)
}

// returned handles the runner's response.
func (l *InProcessLane) returned(e *Done) {
	p := l.of
	delete(p.runs, e.Call)
	if l.stuck {
		p.stuck--
		refuse(e)
	} else if l.lends {
		p.lending--
	}
	if p.alone == l {
		p.alone = nil
	}
	l.sent, l.begun, l.lends, l.stuck = false, false, false, false
	p.completed++
	e.Process, e.Number = l.PID(), p.completed
	l.done(e)
}

func (l *InProcessLane) done(e *Done) {
	l.respond(e)
	l.advance()
}

// Recall takes back the last calls, which have not started, and returns their number.
func (l *InProcessLane) Recall() int {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	return l.recall()
}

func (l *InProcessLane) recall() (works int) {
	kept := 0
	if l.sent {
		kept = 1
	} else if len(l.queue) > 0 {
		l.of.waiting = deleteLane(l.of.waiting, l)
	}
	return l.recallAfter(kept)
}

func deleteLane(all []*InProcessLane, l *InProcessLane) []*InProcessLane {
	return slices.DeleteFunc(all, func(other *InProcessLane) bool { return other == l })
}

// Terminate cancels the running call, and stops the lane. Exited follows when the handler has
// returned. If that takes longer than the grace period, the call is stuck, and commits nothing more.
func (l *InProcessLane) Terminate(grace time.Duration) {
	l.stop("was stopped", cmp.Or(grace, patience))
}

// Kill is like Terminate, with the default grace period.
func (l *InProcessLane) Kill() { l.stop("was killed", patience) }

// Fence kills the lane at a deadline. The zero time removes the deadline.
func (l *InProcessLane) Fence(deadline time.Time) {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	if l.fence != nil {
		l.fence.Stop()
	}
	if !deadline.IsZero() {
		l.fence = time.AfterFunc(time.Until(deadline), l.Kill)
	}
}

func (l *InProcessLane) stop(reason string, grace time.Duration) {
	p := l.of
	p.mu.Lock()
	defer p.mu.Unlock()
	if l.markStopped(reason) {
		l.stopAt = time.Now()
	}
	if l.recall(); !l.sent {
		p.unready = deleteLane(p.unready, l)
		l.end()
		return
	}
	p.pipe.abort(l.seq)
	time.AfterFunc(grace, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if l.markStuck() && 2*p.stuck >= p.config.Concurrency {
			p.config.Fail(stuckError(p.stuckCalls()))
		}
		p.changed()
	})
}

// markStuck reports whether the lane has a running call that was not stuck before.
func (l *InProcessLane) markStuck() bool {
	if !l.sent || l.stuck {
		return false
	}
	p := l.of
	if l.lends {
		p.lending--
	}
	if p.alone == l {
		p.alone = nil
	}
	l.stuck, l.lends = true, false
	p.stuck++
	p.pipe.notify(seqFrame(frameOverdue, l.seq))
	return true
}

func (l *InProcessLane) describe() *messages.StuckCall {
	return &messages.StuckCall{Id: l.queue[0].Call.String(), Socket: l.queue[0].Socket, Since: l.stopAt.UnixMicro()}
}

// end emits Exited, unless it has done so.
func (l *InProcessLane) end() {
	e := Exited{Reason: l.reason, Loaded: l.of.manifest != ""}
	if l.sent {
		e.Log = l.said.log(messages.MaxLog)
	}
	l.exit(e)
}

// Resume does nothing, because a call continues without waiting for a CPU.
func (*InProcessLane) Resume() {}

// Appended notifies the running attempt that its Append is committed.
func (l *InProcessLane) Appended(call messages.CallID, attempt uint32) {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	if l.isRunning(call, attempt) {
		l.of.pipe.notify(seqFrame(frameAppended, l.seq))
	}
}

func (l *InProcessLane) isRunning(call messages.CallID, attempt uint32) bool {
	return l.begun && l.isFirst(call, attempt)
}

// Printed returns what the running attempt has logged so far.
func (l *InProcessLane) Printed(q *messages.PrintedQuery) *messages.PrintedAnswer {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	if l.isRunning(messages.CallIDFrom(q.GetCall()), q.GetAfter().GetAttempt()) {
		return l.said.since(q.GetAfter())
	}
	return &messages.PrintedAnswer{}
}

// PID returns the ID of the node's process.
func (*InProcessLane) PID() int { return os.Getpid() }

// Dir returns "", because the lane has no directory.
func (*InProcessLane) Dir() string { return "" }

// Used returns zeros, because stopping the lane would free nothing.
func (*InProcessLane) Used() (memory int64, cpu time.Duration) { return 0, 0 }
