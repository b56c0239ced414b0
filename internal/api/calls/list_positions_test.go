package calls

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/messages"
)

// slowLeaders returns the read index 7 after each group's delay.
type slowLeaders struct {
	backend.Cluster
	delays map[messages.GroupID]time.Duration
}

func (s slowLeaders) ReadIndex(ctx context.Context, group messages.GroupID) (uint64, error) {
	select {
	case <-time.After(s.delays[group]):
		return 7, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

func TestListingWaitsForAnElectionButNotForAQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		delay, timeout, wait time.Duration
		index                uint64
	}{
		"election":      {delay: 2 * time.Second, timeout: time.Minute, wait: 2 * time.Second, index: 7},
		"no quorum":     {delay: time.Hour, timeout: time.Minute, wait: leaderTimeout},
		"no timeout":    {delay: time.Hour, wait: leaderTimeout},
		"short timeout": {delay: time.Hour, timeout: time.Second, wait: time.Second / 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
				defer cancel()
				if c.timeout == 0 {
					ctx = t.Context()
				}
				s := &Service{cluster: slowLeaders{delays: map[messages.GroupID]time.Duration{1: c.delay, 2: time.Millisecond}}}
				start := time.Now()
				got := s.listPositions(ctx, []messages.GroupID{1, 2})
				if wait := time.Since(start); got[0].Index != c.index || got[1].Index != 7 || wait != c.wait {
					t.Errorf("got %v after %v, want the indexes %d and 7 after %v", got, wait, c.index, c.wait)
				}
			})
		})
	}
}
