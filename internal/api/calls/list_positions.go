package calls

import (
	"context"
	"slices"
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

// withoutIndex returns the groups whose position has no index, because they have no quorum.
func withoutIndex(positions []*messages.Position) (groups []messages.GroupID) {
	for _, position := range positions {
		if position.Index == 0 {
			groups = append(groups, messages.GroupID(position.Group))
		}
	}
	return groups
}

// OutageNotices returns a line for each partition whose calls may be missing from a display. asOf is from the list that
// was read, if any. It can show an outage that this node has not noticed yet.
func (s *Service) OutageNotices(ctx context.Context, asOf []*messages.Position) (lines []string, err error) {
	groups, err := s.reads.Partitions(ctx)
	stale := withoutIndex(asOf)
	for _, group := range groups {
		if s.sockets.IsLost(group) || slices.Contains(stale, group) {
			lines = append(lines, group.Name()+" has no quorum, so its latest calls may be missing")
		}
	}
	return lines, err
}
