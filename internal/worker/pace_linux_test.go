package worker

import (
	"testing"
	"time"
)

func TestPaceTellsComputingFromWaitingForACPU(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name            string
		starts, pending int
		cpu, wall       time.Duration
		recall          bool
		window          int
	}{
		{"short calls", 1000, 200, 10 * ms, 10 * ms, false, maxWindow},
		{"one long computation", 0, 1, 10 * ms, 10 * ms, true, minWindow},
		{"calls of 2 ms", 10, 10, 20 * ms, 20 * ms, false, 5},
		{"too many calls of 2 ms", 10, 11, 20 * ms, 20 * ms, true, 5},
		{"no CPU for a moment", 0, 200, 0, maxPause - ms, false, maxWindow},
		{"little CPU for long", 1, 200, ms, time.Second, false, maxWindow},
		{"blocked", 0, 1, 0, maxPause, true, maxWindow},
		{"nothing pending", 0, 0, time.Second, time.Second, false, maxWindow},
	} {
		p, start := pace{window: maxWindow}, time.Unix(1, 0)
		if p.check(1, 0, time.Hour, start) {
			t.Errorf("%s: the first check recalls", c.name)
		}
		p.starts += c.starts
		if recall := p.check(c.pending, 0, time.Hour+c.cpu, start.Add(c.wall)); recall != c.recall || p.window != c.window {
			t.Errorf("%s: recall %v and window %d, want %v and %d", c.name, recall, p.window, c.recall, c.window)
		}
	}
}

func TestPaceAllowsForReadingALargeCall(t *testing.T) {
	const size, ms = 10_000_000, time.Millisecond
	for _, c := range []struct {
		cpu, wall time.Duration
		recall    bool
	}{{400 * ms, 4 * time.Second, false}, {600 * ms, time.Second, true}, {0, 6 * time.Second, true}} {
		p, start := pace{window: maxWindow}, time.Unix(1, 0)
		p.check(1, size, 0, start)
		if recall := p.check(1, size, c.cpu, start.Add(c.wall)); recall != c.recall {
			t.Errorf("after %v with %v of CPU time: recall is %v", c.wall, c.cpu, recall)
		}
	}
}
