package rpc

import (
	"context"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// MaxTimeout is the longest timeout that a client can request.
	MaxTimeout = 30 * 24 * time.Hour

	Patience      = 30 * time.Second // for cluster requests that do not wait for a call to complete
	InForce       = 5 * time.Second  // for the partitions to apply a model change
	LeaderTimeout = 2 * time.Second  // for a partition's leader, when a fallback response exists
)

// Timeout validates a timeout in milliseconds. Zero means no limit.
func Timeout(op string, ms int64) (time.Duration, error) {
	if ms < 0 || ms > MaxTimeout.Milliseconds() {
		return 0, messages.Errorf(messages.Invalid, op, "", "invalid timeout of %d ms (must be between 0 and %d)", ms, MaxTimeout.Milliseconds())
	}
	return time.Duration(ms) * time.Millisecond, nil
}

// WithTimeout adds a timeout to a context unless it is zero. Work started with the context must finish
// on its own or end with ctx.
func WithTimeout(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit == 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, limit)
}

// TimedOut reports whether a server-side timeout expired while the caller is still waiting.
func TimedOut(ctx, limited context.Context) bool { return limited.Err() != nil && ctx.Err() == nil }
