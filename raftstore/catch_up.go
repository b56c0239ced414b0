package raftstore

import (
	"context"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// stallLimit is how long a replica may apply none of the entries that a request needs.
	stallLimit = 10 * time.Second
	// stalledWait replaces it once that time has passed. It is short, because clients renew their timeout
	// after a request that a node has held.
	stalledWait = 200 * time.Millisecond
)

// stall records since when requests have been waiting for a replica to get past an index.
type stall struct {
	mu      sync.Mutex
	applied uint64
	since   time.Time
}

// remaining returns how long a request may wait for a replica that is at an index.
func (s *stall) remaining(applied uint64) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.since.IsZero() || applied > s.applied {
		s.applied, s.since = applied, time.Now()
	}
	return max(stallLimit-time.Since(s.since), stalledWait)
}

// progress is the part of a Group for which a request waits.
type progress interface {
	Applied() uint64
	WaitApplied(ctx context.Context, index uint64) error
}

// CatchUp is like WaitApplied for an index that the group has committed. It fails as Unavailable if the
// replica makes no progress, so that the client tries another node.
func (g *Group) CatchUp(ctx context.Context, index uint64) error {
	return g.stall.await(ctx, g, g.subject(), index)
}

func (s *stall) await(ctx context.Context, replica progress, subject string, index uint64) error {
	for {
		applied := replica.Applied()
		if applied >= index {
			return replica.WaitApplied(ctx, index)
		}
		limited, cancel := context.WithTimeout(ctx, s.remaining(applied))
		err := replica.WaitApplied(limited, index)
		expired := limited.Err() != nil && ctx.Err() == nil
		cancel()
		if err == nil || !expired {
			return err
		}
		if replica.Applied() == applied {
			return messages.Errorf(messages.Unavailable, "read", subject, "this node is behind the other servers, and has received no changes for %v", stallLimit).
				WithHint("use another server's address, and check that the other servers can connect to this node's peer port")
		}
	}
}
