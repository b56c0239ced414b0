package raftstore

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// witness ties the time of the latest applied entry to this node's monotonic clock. Followers keep
// it too, so that a new leader can tell how much time has really passed since that entry.
type witness struct {
	mu      sync.Mutex
	entry   int64     // the entry's time in microseconds
	applied time.Time // when it was applied, or when the replica was opened
}

func (w *witness) note(entry int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if entry != w.entry || w.applied.IsZero() {
		w.entry, w.applied = entry, time.Now()
	}
}

// measured returns the entry's time, and the time that has certainly passed since then.
func (w *witness) measured() (entry int64, passed time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.entry, time.Since(w.applied)
}

// newEntry returns an entry with the next timestamp. If the timestamp has advanced more than the
// monotonic clock, or is far ahead of the system clock, the entry starts with a ClockGap.
func (g *Group) newEntry(stop <-chan struct{}) (messages.Entry, error) {
	if g.recordsGaps == nil {
		return messages.Entry{Time: g.time.stamp()}, nil
	}
	if err := g.awaitBarrier(stop); err != nil {
		return messages.Entry{}, err
	}
	since, passed := g.applier.witness.measured() // first, so that a pause here lengthens the gap
	e := messages.Entry{Time: g.time.stamp()}
	length := e.Time - since - passed.Microseconds()
	if length <= maxClockJump.Microseconds() {
		length = 0
	}
	ahead := g.time.lead(e.Time)
	if length == 0 && ahead == 0 {
		return e, nil
	}
	records := false
	err := g.View(func(view kv.View, _ uint64) error {
		records = g.recordsGaps(view)
		return nil
	})
	if err != nil || !records {
		return e, err
	}
	if length > farAhead.Microseconds() && g.loggedGap != since {
		g.loggedGap = since
		g.logger.Info("the log's time jumped forward after a restart or a clock change; stored data does not age during this gap",
			"event", "clock_gap", "gap", (time.Duration(length) * time.Microsecond).Round(time.Second))
	}
	c, err := messages.NewCommand(&messages.ClockGap{Since: since, Length: length, Ahead: ahead})
	e.Commands = []messages.Command{c}
	return e, err
}

// awaitBarrier waits until a new leader has applied the entries of earlier terms. Until then it
// knows neither the time of the latest entry nor the feature level.
func (g *Group) awaitBarrier(stop <-chan struct{}) error {
	for {
		term, changed := g.ready.get()
		r := g.raft.Load()
		if r.State() != raft.Leader {
			return raft.ErrNotLeader
		}
		if term == r.CurrentTerm() {
			return nil
		}
		select {
		case <-changed:
		case <-stop:
			return raft.ErrNotLeader
		}
	}
}
