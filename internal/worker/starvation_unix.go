//go:build unix

package worker

import "time"

// On an overloaded machine, a process can wait for a CPU for longer than the dispatcher's timeouts.
// Returning its calls would only add load, so those timeouts exclude such waits.

// A cpuProbe observes a process from outside.
type cpuProbe interface {
	// cpuTime returns a clock that advances while the process computes.
	cpuTime() time.Duration
	// isRunnable reports whether the process is using a CPU or waiting for one. It is expensive.
	isRunnable() bool
}

// wallProbe is the probe of a process that the system cannot observe. It always seems to compute.
type wallProbe struct{}

func (wallProbe) cpuTime() time.Duration { return time.Duration(time.Now().UnixNano()) }
func (wallProbe) isRunnable() bool       { return false }

// excusedTime returns the part of the time between two checks in which a process was neither computing
// nor blocked. used is its CPU time in that interval, and lagging is set if calls are not starting there.
func excusedTime(probe cpuProbe, elapsed, used time.Duration, lagging bool) time.Duration {
	off := max(elapsed-used, 0)
	if !lagging || off == 0 || probe.isRunnable() {
		return off
	}
	// It is asleep now. If the check itself is late, that says little about the time before.
	return max(off-2*checkInterval, 0)
}

// isStarved reports whether a process needs a CPU, but has had one for less than half of a timeout.
// since is its CPU time at the start of that timeout.
func isStarved(probe cpuProbe, since, timeout time.Duration) bool {
	return probe.cpuTime()-since < timeout/2 && probe.isRunnable()
}
