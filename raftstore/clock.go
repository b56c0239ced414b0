package raftstore

import (
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
)

const (
	// maxClockJump is the largest forward clock jump that is accepted immediately.
	maxClockJump = 2 * time.Second
	// jumpSettleTime is how long a larger jump must persist before it is accepted. Wrong clocks tend to
	// get corrected, but a log's time can never go back. In a larger network, the other nodes
	// detect the error within this time.
	jumpSettleTime = 10 * time.Second
	// farAhead is how far the clock must be ahead of the other nodes before their time is used
	// instead. A smaller offset does not harm a log.
	farAhead = time.Minute
)

// clock is the system clock with forward jumps filtered out. Backward jumps are accepted
// immediately, since logTime keeps a log's time monotonic.
type clock struct {
	wall    func() time.Time
	started time.Time // base for monotonic time

	mu          sync.Mutex
	ahead       time.Duration // accepted wall time minus monotonic time
	jumpPending bool          // a forward jump is pending
	leap        time.Duration // the value of ahead after the pending jump
	since       time.Duration // monotonic time when the jump was first seen
	wrong       bool          // other nodes contradict the jump, so it is never accepted
	shift       time.Duration // added to the time; only test nodes set it
	stoppedAt   time.Duration // if not 0, replaces the running time; only test nodes set it
}

func newClock(wall func() time.Time) *clock {
	c := &clock{wall: wall, started: time.Now()}
	c.ahead = time.Duration(wall().UnixNano())
	return c
}

// Now returns the time for new entries. Call it periodically so that jumps are detected promptly.
func (c *clock) Now() time.Time {
	now, _ := c.read()
	return now
}

// read returns the time for new entries, and whether the clock is stopped.
func (c *clock) read() (now time.Time, stopped bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stoppedAt != 0 {
		return time.Unix(0, int64(c.stoppedAt+c.shift)), true
	}
	passed, _ := c.sample()
	return time.Unix(0, int64(c.ahead+passed+c.shift)), false
}

// setStopped stops the clock, or lets it catch up with the system clock and run again.
func (c *clock) setStopped(stopped bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !stopped {
		c.stoppedAt = 0
	} else if c.stoppedAt == 0 {
		passed, _ := c.sample()
		c.stoppedAt = c.ahead + passed
	}
}

// sample reads the system clock and decides whether to accept it. The caller holds mu.
func (c *clock) sample() (passed, ahead time.Duration) {
	passed = time.Since(c.started)
	ahead = time.Duration(c.wall().UnixNano()) - passed
	switch {
	case ahead <= c.ahead+maxClockJump || plant.On(plant.LeapBelieved):
		c.ahead, c.jumpPending, c.wrong = ahead, false, false
	case !c.jumpPending || (ahead-c.leap).Abs() > maxClockJump:
		c.jumpPending, c.leap, c.since = true, ahead, passed
	case passed-c.since >= jumpSettleTime && !c.wrong:
		c.ahead, c.jumpPending = ahead, false
	}
	return passed, ahead
}

// compare records how far the system clock is ahead of the other nodes. The verdict persists while
// too few nodes are reachable for a new one, because that is when a node with a wrong clock can
// become leader.
func (c *clock) compare(by time.Duration, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ahead := c.sample(); known && !plant.On(plant.LeapBelieved) {
		if c.wrong = by > farAhead; c.wrong {
			c.ahead = ahead - by // also if the node started with the wrong clock
		}
	}
}

// logTime is the time of one group's log. It never goes back. If the clock is behind it, because an
// earlier leader's clock was ahead, it advances slightly slower than real time until the clock
// catches up. Stopping it instead could delay a one-second timer by a day.
type logTime struct {
	clock   *clock
	applied func() int64                           // latest time that this replica knows, in microseconds
	others  func(empty bool) (time.Duration, bool) // Parts.Clocks

	mu   sync.Mutex
	last int64
	at   time.Time // when last was set
}

// stamp returns the timestamp for a new entry. A clock far ahead of the log means either a long
// pause or a wrong clock. A node that just started with a wrong clock can become leader before it
// has compared clocks.
func (l *logTime) stamp() int64 {
	if applied := l.applied(); l.others != nil && l.clock.Now().UnixMicro()-applied > farAhead.Microseconds() {
		l.clock.compare(l.others(applied == 0))
	}
	return l.read(true)
}

// lead returns the microseconds by which a timestamp is ahead of the clock, or 0 if that is at most
// farAhead. If the other nodes show that this node's clock is behind, it uses their time.
func (l *logTime) lead(stamp int64) int64 {
	lead := time.UnixMicro(stamp).Sub(l.clock.Now())
	if lead > farAhead && l.others != nil {
		if by, known := l.others(false); known && by < -maxClockJump {
			lead += by
		}
	}
	if lead <= farAhead {
		return 0
	}
	return lead.Microseconds()
}

// read returns the log's current time. The value becomes binding only if it is stamped on an entry,
// because the clock may still turn out to be wrong.
func (l *logTime) read(stamped bool) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if applied := l.applied(); applied > l.last || l.at.IsZero() { // another replica has led since, or this node was down
		l.last, l.at = applied, now
	}
	slow := now.Sub(l.at) / 8 * 7
	clockTime, stopped := l.clock.read()
	if stopped {
		slow = 0
	}
	at := max(l.last+slow.Microseconds(), clockTime.UnixMicro())
	if stamped {
		l.last, l.at = at, now
	}
	return at
}

// reset resets the time to the log's at the start of a leadership. Entries stamped in an earlier
// term may never have been committed.
func (l *logTime) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.at = time.Time{}
}

// Now returns the time that a new log entry would get.
func (g *Group) Now() time.Time { return time.UnixMicro(g.time.read(false)) }

// Ahead returns how far the log's time is ahead of the system clock, or a negative value if it is
// behind. Timers use the log's time.
func (g *Group) Ahead() time.Duration {
	return time.Duration(g.time.read(false)-g.store.parts.Now().UnixMicro()) * time.Microsecond
}

// HeedClock samples the system clock, since a jump is timed from when it is first seen. If known is
// true, it also records how far the clock is ahead of the other nodes.
func (s *Store) HeedClock(ahead time.Duration, known bool) { s.clock.compare(ahead, known) }

// Now returns the time of the clock that stamps new entries.
func (s *Store) Now() time.Time { return s.clock.Now() }

// ShiftClock moves the time of all logs forward, permanently. It is only for test nodes.
func (s *Store) ShiftClock(by time.Duration) {
	s.clock.mu.Lock()
	defer s.clock.mu.Unlock()
	s.clock.shift += by
}

// SetClockStopped stops or resumes the time of all logs. ShiftClock also moves a stopped clock. It is
// only for test nodes.
func (s *Store) SetClockStopped(stopped bool) { s.clock.setStopped(stopped) }
