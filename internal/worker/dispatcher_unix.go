//go:build unix

package worker

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// checkInterval is how often a dispatcher checks the calls that have not started.
	checkInterval = 10 * time.Millisecond
	// growAfter is how long all processes must have had a backlog before more are started.
	growAfter = 50 * time.Millisecond
	// releaseAfter is how long a call waits while all processes are computing.
	releaseAfter = 100 * time.Millisecond
	// extraIdleTimeout is how long an idle process is kept if the pool has another.
	extraIdleTimeout = time.Minute

	// crowded is the number of calls in each process at which another is started, if that is allowed.
	crowded = 2500
)

// A dispatcher assigns calls to the processes of a pool that has Sharing.Processes. The pool's mu
// guards it.
//
// A process does not report that it is computing, because a blocked event loop could not. It only
// stops starting calls. The dispatcher then recalls them, and sends no more until the process has
// confirmed that.
type dispatcher struct {
	*loops
	homes    homes
	groups   map[messages.CallID]*crashGroup
	unplaced []*crashGroup // the groups that have had a call, but no process for it

	usable     []*loop   // the result of the last survey
	starting   int       // likewise
	lastReady  time.Time // when the last process became ready
	backlogged time.Time // since when all usable processes have had a backlog; zero if one has none
	checks     *time.Timer
	checking   bool          // checks is running
	measuredAt time.Time     // the start of the interval that the next check measures
	excused    time.Duration // the total time in which no process was computing or blocked

	// Tests change these timeouts.
	stuckAfter, blockedAfter, moveAfter time.Duration
}

func newDispatcher(o *loops) *dispatcher {
	return &dispatcher{loops: o, groups: map[messages.CallID]*crashGroup{}, stuckAfter: maxOverdue, blockedAfter: aliveTimeout, moveAfter: moveAfter}
}

// limit returns how many processes may take new calls.
func (d *dispatcher) limit() int {
	if d.env.Language == messages.Go {
		return 1
	}
	return d.env.Sharing.Processes
}

// queueOf returns the queue in which a worker's first call waits.
func (d *dispatcher) queueOf(v *PoolWorker) *workerQueue {
	w := &v.queue[0]
	if g := d.groups[w.Call]; g != nil {
		d.place(g)
		return &g.waiting
	}
	if p := d.homes.find(w); p != nil && p.takes() && !d.sole {
		return &p.homed
	}
	return &d.waiting
}

// survey finds the processes that take new calls. A blocked or draining one does not count toward the
// limit, since its calls may be waiting for those that need a process.
func (d *dispatcher) survey() {
	d.usable, d.starting = d.usable[:0], 0
	for _, p := range d.all {
		switch {
		case p.group != nil && !d.sole:
		case !p.ready:
			d.starting++
		case p.takes() && len(d.usable) < d.limit():
			d.usable = append(d.usable, p)
		default:
			d.evict(p.homed.last)
		}
	}
}

// assign sends waiting calls to processes, and starts the processes that cannot wait for a check.
func (d *dispatcher) assign() {
	d.survey()
	if d.sole {
		d.assignSole()
	} else {
		d.assignGroups()
		for d.assignNext() {
		}
	}
	d.survey()
	isCrowded, unstarted := len(d.usable) > 0, d.waiting.length
	for _, p := range d.usable {
		isCrowded = isCrowded && len(p.runs) >= crowded
		if unstarted += p.homed.length + p.pending.length; p.pending.length == 0 {
			p.pace.caughtUp(!p.stalled)
		}
	}
	switch most := int(d.env.Sharing.MaxCalls); {
	case len(d.usable) == 0 && d.waiting.length > 0 && most > 0:
		d.grow((d.waiting.length + most - 1) / most)
	case len(d.usable) == 0 && d.waiting.length > 0, len(d.all) == 0 && len(d.workers) > 0, isCrowded:
		d.grow(1)
	}
	if unstarted == 0 || len(d.usable) == 0 {
		d.backlogged = time.Time{}
	} else if !d.checking {
		d.checkLater()
	}
}

// assignNext sends one call to the process with the fewest, and reports whether it could.
func (d *dispatcher) assignNext() bool {
	var best *loop
	for _, p := range d.usable {
		if p.hasWindow() && d.waiting.length+p.homed.length > 0 && (best == nil || len(p.runs) < len(best.runs)) {
			best = p
		}
	}
	if best == nil {
		return false
	}
	v := best.homed.first
	if other := d.waiting.first; v == nil || other != nil && other.queuedAt.Before(v.queuedAt) {
		v = other
		d.homes.set(&v.queue[0], best)
	}
	best.run(v)
	return true
}

// grow starts processes until n are starting, within the limit.
func (d *dispatcher) grow(n int) {
	for d.starting < n && d.canGrow() && !d.paused {
		d.start()
		d.starting++
	}
}

func (d *dispatcher) canGrow() bool {
	return len(d.usable)+d.starting < d.limit() && !(d.sole && d.alive > 0)
}

func (d *dispatcher) checkLater() {
	if d.checking, d.measuredAt = true, time.Now(); d.checks != nil {
		d.checks.Reset(checkInterval)
		return
	}
	d.checks = time.AfterFunc(checkInterval, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.checking = false
		d.check()
	})
}

// check moves calls away from computing processes. If all are computing, it adds processes, or
// releases the calls.
func (d *dispatcher) check() {
	now := time.Now()
	d.survey()
	elapsed := now.Sub(d.measuredAt)
	excused := elapsed
	for _, p := range d.usable {
		excused = min(excused, p.checkPace(now, elapsed))
		if p.isComputing() {
			d.evict(p.homed.lastBefore(now.Add(-d.moveAfter)))
		}
	}
	d.excused += excused
	d.serve()
	d.measuredAt = now
	backlog, computing := len(d.usable) > 0, len(d.usable) > 0
	for _, p := range d.usable {
		backlog = backlog && (p.stalled || p.pending.length > 0)
		computing = computing && p.isComputing()
	}
	switch {
	case !backlog:
		d.backlogged = time.Time{}
	case d.backlogged.IsZero():
		d.backlogged = now
	case now.Sub(d.backlogged) >= growAfter:
		d.grow(len(d.usable))
	}
	if computing && d.starting == 0 && (d.paused || !d.canGrow()) && now.Sub(d.lastReady) >= releaseAfter {
		for v := d.waiting.first; v != nil && now.Sub(v.queuedAt)-(d.excused-v.excusedBefore) >= releaseAfter; v = d.waiting.first {
			v.dequeue()
			v.done(v.released())
		}
	}
}

// checkPace recalls the pending calls if they would wait too long. It returns the process's excusedTime.
func (p *loop) checkPace(now time.Time, elapsed time.Duration) (excused time.Duration) {
	cpu := p.probe.cpuTime()
	excused = excusedTime(p.probe, elapsed, cpu-p.cpu, p.isComputing() || p.pace.isPaused())
	p.cpu = cpu
	p.pace.excuse(excused)
	if p.pace.check(p.pending.length, p.largestPending(), cpu, now) {
		p.recallPending()
	}
	return excused
}

// largestPending returns the size of the largest call that has not started.
func (p *loop) largestPending() (size int) {
	for v := p.pending.first; v != nil; v = v.next {
		size = max(size, v.size)
	}
	return size
}

func (p *loop) hasWindow() bool { return p.takes() && !p.stalled && p.pending.length < p.pace.window }

// isComputing reports whether the process starts no calls, or starts them slowly.
func (p *loop) isComputing() bool {
	return p.stalled || p.pace.isSlow() && p.pending.length > 0
}

// isWorn reports whether the process has received as many calls as it may.
func (p *loop) isWorn() bool {
	most := p.of.env.Sharing.MaxCalls
	return most > 0 && p.calls >= most
}

// idleTimeout returns how long the process may stay idle, or 0 if there is no limit.
func (d *dispatcher) idleTimeout(p *loop) time.Duration {
	if d.sole {
		return 0
	}
	d.survey()
	for _, usable := range d.usable {
		if usable == p && len(d.usable) == 1 {
			return 0
		} else if usable == p {
			return extraIdleTimeout
		}
	}
	return idleTimeout
}
