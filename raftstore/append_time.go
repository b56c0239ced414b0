package raftstore

import (
	"sync/atomic"
	"time"
)

// appendTime is a moving average of a log's append latency, including fsync. Only one goroutine
// appends.
type appendTime struct{ nanoseconds atomic.Int64 }

func (a *appendTime) add(took time.Duration) {
	average := a.nanoseconds.Load()
	a.nanoseconds.Store(average + (int64(took)-average)/4)
}

// lower reduces the average to a newer measurement. It can overwrite a concurrent sample, which is
// harmless.
func (a *appendTime) lower(took time.Duration) {
	a.nanoseconds.Store(min(a.nanoseconds.Load(), int64(took)))
}

// AppendTime returns the recent append latency of the slowest log.
func (s *Store) AppendTime() (slowest time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range s.open {
		slowest = max(slowest, time.Duration(g.guard.took.nanoseconds.Load()))
	}
	return slowest
}
