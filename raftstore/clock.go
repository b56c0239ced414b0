package raftstore

import (
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
)

const (
	// leapLimit is how far the machine's clock may be set forward at once and be
	// believed at once.
	leapLimit = 2 * time.Second
	// leapStands is for how long a clock that was set forward by more must stand by
	// it: time servers and people correct what is wrong, and what a log has once been
	// told it cannot take back. In a larger network the others have found it out by then.
	leapStands = 10 * time.Second
	// farAhead is how far the clock must be ahead of the other nodes' for their time to be
	// taken in its place. Less does a log no harm.
	farAhead = time.Minute
)

// clock is the machine's clock without its leaps. It is set back at once: that a log's time
// does not follow is its own affair.
type clock struct {
	wall    func() time.Time
	started time.Time // by the time that has passed since, no one sets a clock

	mu    sync.Mutex
	ahead time.Duration // wall clock less what has passed, as it is believed
	leaps bool          // it was set forward, and that is not believed yet
	leap  time.Duration // to where
	since time.Duration // what had passed when that was first seen
	wrong bool          // the others have found it so: it is not believed, however long it stands
}

func newClock(wall func() time.Time) *clock {
	c := &clock{wall: wall, started: time.Now()}
	c.ahead = time.Duration(wall().UnixNano())
	return c
}

// Now is the time that new entries are stamped with. Who calls it now and then, lets
// a leap be seen when it happens.
func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	passed, _ := c.look()
	return time.Unix(0, int64(c.ahead+passed))
}

// look reads the machine's clock, and decides whether to believe it; mu is held.
func (c *clock) look() (passed, ahead time.Duration) {
	passed = time.Since(c.started)
	ahead = time.Duration(c.wall().UnixNano()) - passed
	switch {
	case ahead <= c.ahead+leapLimit || plant.On(plant.LeapBelieved):
		c.ahead, c.leaps, c.wrong = ahead, false, false
	case !c.leaps || (ahead-c.leap).Abs() > leapLimit:
		c.leaps, c.leap, c.since = true, ahead, passed
	case passed-c.since >= leapStands && !c.wrong:
		c.ahead, c.leaps = ahead, false
	}
	return passed, ahead
}

// compare takes in how far the machine's clock is ahead of the other nodes'. What they have found holds
// while too few of them are there to tell: that is when a node with a wrong clock gets to lead.
func (c *clock) compare(by time.Duration, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ahead := c.look(); known && !plant.On(plant.LeapBelieved) {
		if c.wrong = by > farAhead; c.wrong {
			c.ahead = ahead - by // also where the node has started with that clock
		}
	}
}

// logTime is the time of one group's log. It never goes back: where the clock is behind it,
// after a leader whose clock was ahead, it goes on a little slower than time does, until the
// clock has caught up. If it stood still, what is due in a second would be due in a day.
type logTime struct {
	clock   *clock
	applied func() int64                           // the largest that this replica knows, microseconds
	others  func(empty bool) (time.Duration, bool) // Parts.Clocks

	mu   sync.Mutex
	last int64
	at   time.Time // when it was last
}

// stamp is the time that a new entry gets. A clock far ahead of the log tells of a pause, or is wrong:
// a node that has just started with it may lead before it has heard of another.
func (l *logTime) stamp() int64 {
	if applied := l.applied(); l.others != nil && l.clock.Now().UnixMicro()-applied > farAhead.Microseconds() {
		l.clock.compare(l.others(applied == 0))
	}
	return l.read(true)
}

// read is the log's time at this moment. It is held to that only if an entry gets it: the
// clock may yet be found wrong.
func (l *logTime) read(stamped bool) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if applied := l.applied(); applied > l.last || l.at.IsZero() { // another replica led since, or this node was down
		l.last, l.at = applied, now
	}
	slow := now.Sub(l.at) / 8 * 7
	at := max(l.last+slow.Microseconds(), l.clock.Now().UnixMicro())
	if stamped {
		l.last, l.at = at, now
	}
	return at
}

// anew begins a leadership with what the log has: what was stamped in an earlier one may never have got there.
func (l *logTime) anew() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.at = time.Time{}
}

// Ahead is how far the time of the group's log is ahead of the machine's clock; behind:
// negative. Timers are set by the log's time.
func (g *Group) Ahead() time.Duration {
	return time.Duration(g.time.read(false)-g.store.parts.Now().UnixMicro()) * time.Microsecond
}

// HeedClock looks at the machine's clock, since a leap counts from when it was first seen, and takes in how
// far that is ahead of the other nodes', if this is known.
func (s *Store) HeedClock(ahead time.Duration, known bool) { s.clock.compare(ahead, known) }
