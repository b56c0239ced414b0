package raftstore

import (
	"sync/atomic"
	"time"
)

// appendTime is a moving average of how long appends to a log take, with their fsync. One goroutine appends.
type appendTime struct{ nanoseconds atomic.Int64 }

func (a *appendTime) add(took time.Duration) {
	average := a.nanoseconds.Load()
	a.nanoseconds.Store(average + (int64(took)-average)/4)
}

// AppendTime is how long the latest appends took in the slowest log.
func (s *Store) AppendTime() (slowest time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.open {
		slowest = max(slowest, time.Duration(g.guard.took.nanoseconds.Load()))
	}
	return slowest
}
