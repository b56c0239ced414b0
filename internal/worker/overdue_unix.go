//go:build unix

package worker

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// maxOverdue is how long other calls can keep a process alive whose cancelled call has not stopped.
	maxOverdue = time.Minute
	// aliveTimeout is how long an event loop has to respond to an overdue frame.
	aliveTimeout = time.Second
)

const reasonInnocent = "was terminated because another call in the same process did not stop in time"

// markOverdue handles a cancelled call that has outlasted its grace period. Its process takes no new
// calls until it has stopped. Killing the process immediately would keep long calls from ever
// completing when time limits are exceeded frequently.
func (d *dispatcher) markOverdue(v *PoolWorker) {
	p := v.on
	if v.overdue {
		return
	}
	v.overdue = true
	p.overdue++
	p.recallPending()
	p.killIfStuck()
	killUnless := func(after time.Duration, spared func() bool) {
		time.AfterFunc(after, func() {
			d.mu.Lock()
			defer d.mu.Unlock()
			if v.on == p && !spared() {
				p.killFor(v)
			}
		})
	}
	killUnless(d.stuckAfter, func() bool { return false })
	if p.language != messages.Go { // it has no event loop that a call could block
		responses := p.responses
		p.pipe.frame(seqFrame(frameOverdue, v.seq))
		killUnless(d.blockedAfter, func() bool { return p.responses > responses })
	}
	d.serve()
}

// killIfStuck kills a process that has only overdue calls.
func (p *loop) killIfStuck() {
	if p.overdue > 0 && p.overdue == len(p.runs) {
		for _, v := range p.runs {
			p.killFor(v)
			return
		}
	}
}

func (p *loop) killFor(v *PoolWorker) {
	if p.killedFor == nil {
		p.killedFor, p.draining = v, true
		p.Kill()
	}
}

// refuse removes the result, the state and the requests from the response of an overdue call.
func refuse(e *Done) {
	if e.Outcome != messages.Outcome_RELEASED {
		*e = Done{Call: e.Call, Attempt: e.Attempt, Outcome: messages.Outcome_RELEASED, Failure: &messages.Failure{}, Log: e.Log, Started: e.Started, Ended: e.Ended}
	}
}
