//go:build unix

package worker

import "time"

const (
	// paceInterval is the CPU time over which a process's starts are counted.
	paceInterval = 10 * time.Millisecond
	// maxPause is how long a process may start no call without needing a CPU, as when a call blocks
	// its event loop.
	maxPause = 100 * time.Millisecond
	// A process must read a call before it can start it. These generous allowances for each byte extend
	// paceInterval and maxPause, or a large call would be recalled each time.
	cpuPerByte, pausePerByte = 50 * time.Nanosecond, 500 * time.Nanosecond

	minWindow, maxWindow = 2, 256
	// slowWindow is the window below which a process computes for over a millisecond in each call.
	slowWindow = 8
)

// A pace measures how fast a process works off the calls that it has received. It counts in CPU time,
// because smaller batches would only slow down a process that has to wait for a CPU.
type pace struct {
	window int // the most calls that may be pending, which is what it starts in a paceInterval

	measuring bool
	cpu       time.Duration // at the start of the measurement
	starts    int           // since then
	seen      int           // starts at the last check
	lastStart time.Time     // the check that has noticed it
}

// check updates the window, and reports whether the pending calls would wait too long. size is that of
// the largest of them.
func (p *pace) check(pending, size int, cpu time.Duration, now time.Time) (recall bool) {
	if !p.measuring || pending == 0 {
		*p = pace{window: p.window, measuring: pending > 0, cpu: cpu, lastStart: now}
		return false
	}
	if p.starts > p.seen {
		p.seen, p.lastStart = p.starts, now
	}
	used := cpu - p.cpu
	if used < paceInterval+time.Duration(size)*cpuPerByte {
		return now.Sub(p.lastStart) >= maxPause+time.Duration(size)*pausePerByte
	}
	p.window = min(max(int(time.Duration(p.starts)*paceInterval/used), minWindow), maxWindow)
	recall = p.starts == 0 || pending > 2*p.window
	p.cpu, p.starts, p.seen = cpu, 0, 0
	return recall
}

// caughtUp records that no call is pending. If the process has started them all, it gets a fresh window.
func (p *pace) caughtUp(started bool) {
	if p.measuring = false; started {
		p.window = maxWindow
	}
}

func (p *pace) isSlow() bool { return p.window < slowWindow }

// isPaused reports whether calls have been pending since the last check, and none has started.
func (p *pace) isPaused() bool { return p.measuring && p.starts == p.seen }

// excuse extends the current pause's limit.
func (p *pace) excuse(d time.Duration) { p.lastStart = p.lastStart.Add(d) }
