// Package wake is how goroutines tell each other that there is something to do, over channels
// that carry nothing: a wake-up says that something changed, and never what.
package wake

import (
	"context"
	"time"
)

// Up leaves a token in a channel that has room for one, and never blocks. Whoever wakes up looks at
// everything, so that several changes need one token.
func Up(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Closed says whether a channel is closed on which nothing is sent. It takes no lock.
func Closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// After waits, and says whether the context goes on.
func After(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
