package pebblekv

import (
	"log/slog"
	"sync"
	"time"
)

// logEvery is the least time between two lines of a repeatedError.
const logEvery = 10 * time.Second

// repeatedError logs one message at a limited rate. Pebble retries failed work immediately and forever.
type repeatedError struct {
	logger  *slog.Logger
	message string

	mu      sync.Mutex
	logged  time.Time
	omitted int // lines since then
}

func (e *repeatedError) log(args ...any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if time.Since(e.logged) < logEvery {
		e.omitted++
		return
	}
	if e.omitted > 0 {
		args = append(args, "omitted", e.omitted)
	}
	e.logged, e.omitted = time.Now(), 0
	e.logger.Error(e.message, args...)
}
