//go:build unix

package worker

import (
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// maxSchedulerDelay is how long goroutines may wait for a CPU before calls stop starting. Raft shares
	// Go's scheduler with the handlers, and would otherwise miss its heartbeats.
	maxSchedulerDelay = 20 * time.Millisecond
	// startsPerCPU limits the calls that start between two measurements of that delay.
	startsPerCPU = 2
	// maxAloneWait is how long a running call can keep another from running alone. A longer one would
	// keep all calls from starting.
	maxAloneWait = 30 * time.Second
)

// schedulerDelay measures how long a goroutine waits for a CPU. It yields twice, because the scheduler
// sometimes lets a goroutine skip the queue.
func schedulerDelay() (longest time.Duration) {
	for i := 0; i < 2 && longest <= maxSchedulerDelay; i++ {
		start := time.Now()
		runtime.Gosched()
		longest = max(longest, time.Since(start))
	}
	return longest
}

// runsAlone reports whether a call may have ended the processes in which it was lost.
func runsAlone(w *Work) bool { return w.Lost >= messages.LostBeforeAlone }

// admit starts the waiting calls until ctx ends.
func (p *InProcess) admit(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.wake:
		}
		for again := true; again && ctx.Err() == nil; {
			var holding bool
			if again, holding = p.admitSome(); holding {
				time.Sleep(checkInterval)
			}
		}
	}
}

// admitSome starts a few calls. It reports whether it must be called again, and whether calls may not
// start now.
func (p *InProcess) admitSome() (again, holding bool) {
	cpus := runtime.GOMAXPROCS(0)
	p.mu.Lock()
	defer p.mu.Unlock()
	// Each CPU may always have a call, or the program's own goroutines could keep all from starting.
	room, hogged := cpus-p.active(), false
	if room <= 0 {
		p.mu.Unlock()
		hogged = p.schedulerDelay() > maxSchedulerDelay
		p.mu.Lock()
		if room = startsPerCPU * cpus; hogged {
			room = 0
		}
	}
	now := time.Now()
	for ; room > 0; room-- {
		i := p.nextWaiting()
		if i < 0 || p.isReserved(p.waiting[i], now) {
			break
		}
		v := p.waiting[i]
		p.waiting = slices.Delete(p.waiting, i, i+1)
		v.run()
	}
	var next *InProcessWorker
	if i := p.nextWaiting(); i >= 0 {
		next = p.waiting[i]
	}
	computing, reserved := p.noteHogged(hogged), p.isReserved(next, now)
	if p.holding = hogged || reserved; computing || reserved {
		p.releaseWaiting(now)
	}
	return next != nil || p.holding, p.holding
}

// noteHogged records whether goroutines wait for a CPU, and reports whether the process has computed for
// releaseAfter since they began to. Otherwise, the cause may be another process on the machine.
func (p *InProcess) noteHogged(hogged bool) (computing bool) {
	if hogged && !p.hogged {
		p.hoggedAt = p.cpuTime()
	}
	p.hogged = hogged
	return hogged && p.cpuTime()-p.hoggedAt >= releaseAfter
}

// active returns the number of running calls that are not stuck, and not waiting for other calls.
func (p *InProcess) active() int { return len(p.runs) - p.stuck - p.lending }

// nextWaiting returns the position of the next call to start, or -1. A call waits for the handler of its
// earlier attempt, which can outlast its lease.
func (p *InProcess) nextWaiting() int {
	return slices.IndexFunc(p.waiting, func(v *InProcessWorker) bool { return p.runs[v.queue[0].Call] == nil })
}

// isReserved reports whether a call is running alone, or next must wait until it can. next may be nil.
// Calls that wait for others do not count, because those may have to start here.
func (p *InProcess) isReserved(next *InProcessWorker, now time.Time) bool {
	if p.alone != nil && !p.alone.lends {
		return true
	}
	if next == nil || !runsAlone(&next.queue[0]) {
		return false
	}
	for _, v := range p.runs {
		if !v.stuck && !v.lends && now.Sub(v.since) < maxAloneWait {
			return true
		}
	}
	return false
}

// releaseWaiting returns the calls that have waited too long, so that other nodes can run them. A call
// that will run alone stays while it is next, because nothing else may start before it.
func (p *InProcess) releaseWaiting(now time.Time) {
	var kept *InProcessWorker
	if i := p.nextWaiting(); i >= 0 && p.alone == nil && runsAlone(&p.waiting[i].queue[0]) {
		kept = p.waiting[i]
	}
	var released []*InProcessWorker
	p.waiting = slices.DeleteFunc(p.waiting, func(v *InProcessWorker) bool {
		late := v != kept && now.Sub(v.since) >= releaseAfter
		if late {
			released = append(released, v)
		}
		return late
	})
	for _, v := range released {
		v.done(v.released())
	}
}
