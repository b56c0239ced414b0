package calls

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/messages"
)

// leaderTimeout is how long a listing waits for a partition's leader. It allows for an election.
const leaderTimeout = 5 * time.Second

// listPositions returns, for each group, the position that a replica must have applied before it
// lists calls. The list then includes every acknowledged call, even on a follower.
//
// The index is 0 if no leader responds in time, so that calls stay readable without a quorum.
func (s *Service) listPositions(ctx context.Context, groups []messages.GroupID) []*messages.Position {
	timeout := leaderTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2) // leave time to read the replicas
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	positions := make([]*messages.Position, len(groups))
	var requests sync.WaitGroup
	for i, group := range groups {
		positions[i] = &messages.Position{Group: uint32(group)}
		requests.Go(func() {
			if index, err := s.cluster.ReadIndex(ctx, group); err == nil {
				positions[i].Index = index
			}
		})
	}
	requests.Wait()
	return positions
}

// latestPositions is like listPositions, but fails if a group has no quorum.
func (s *Service) latestPositions(ctx context.Context, groups []messages.GroupID) ([]*messages.Position, error) {
	positions := make([]*messages.Position, len(groups))
	requests, ctx := errgroup.WithContext(ctx)
	for i, group := range groups {
		positions[i] = &messages.Position{Group: uint32(group)}
		requests.Go(func() (err error) {
			positions[i].Index, err = s.cluster.ReadIndex(ctx, group)
			return err
		})
	}
	return positions, requests.Wait()
}
