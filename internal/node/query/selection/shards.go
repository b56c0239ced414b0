package selection

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// errStopped ends the reading of a shard whose actors are no longer needed.
var errStopped = errors.New("stopped")

// shardReader has the next actor of one shard.
type shardReader[K cmp.Ordered] struct {
	next  func() (*messages.ActorData, int64, bool)
	err   error
	actor *messages.ActorData // nil after the last one
	now   int64
	order K
}

func (r *shardReader[K]) advance(order func(id string) K) error {
	if r.actor, r.now, _ = r.next(); r.actor != nil {
		r.order = order(r.actor.ActorId)
	}
	return r.err
}

// mergeShards visits the actors that read finds in some partitions, in the order that each of them uses.
func mergeShards[K cmp.Ordered](owners []messages.GroupID, order func(id string) K, visit Visitor, read func(messages.GroupID, Visitor) error) error {
	if len(owners) == 1 {
		return read(owners[0], visit)
	}
	var readers []*shardReader[K]
	for _, owner := range owners {
		r := new(shardReader[K])
		next, stop := iter.Pull2(func(yield func(*messages.ActorData, int64) bool) {
			r.err = read(owner, func(a *messages.ActorData, now int64) error {
				if !yield(a, now) {
					return errStopped
				}
				return nil
			})
		})
		defer stop()
		r.next, readers = next, append(readers, r)
		if err := r.advance(order); err != nil {
			return err
		}
	}
	for {
		readers = slices.DeleteFunc(readers, func(r *shardReader[K]) bool { return r.actor == nil })
		if len(readers) == 0 {
			return nil
		}
		first := slices.MinFunc(readers, func(a, b *shardReader[K]) int { return cmp.Compare(a.order, b.order) })
		if err := visit(first.actor, first.now); err != nil {
			return err
		}
		if err := first.advance(order); err != nil {
			return err
		}
	}
}

// Classes returns the deployed classes of the selected actors, and the selected class.
func (s *Selection) Classes() (all []*Class) {
	if s.Class != nil {
		all = append(all, s.Class)
	}
	for _, a := range s.Actors {
		isKnown := func(c *Class) bool { return a.Is(c, a.ID) }
		if a.Processor != nil && !slices.ContainsFunc(all, isKnown) {
			all = append(all, a.Class)
		}
	}
	return all
}

// CheckRoutes returns an error of kind Unavailable if the route of a selected class has changed since Parse, or
// if its shards cannot work on single actors during a move.
func (s *Selection) CheckRoutes(ctx context.Context, from Querier) error {
	for _, c := range s.Classes() {
		if _, err := c.Survey(ctx, from, s.op); err != nil {
			return err
		}
	}
	return nil
}

// AddLiveClassActors is like AddClassActors for partitions that can change meanwhile. It fails with Unavailable if an
// actor has changed its shard, because the scan may have missed that actor.
func (s *Selection) AddLiveClassActors(ctx context.Context, from Querier) error {
	if s.Class == nil {
		return nil
	}
	before, err := s.Class.Survey(ctx, from, s.op)
	if err == nil {
		err = s.AddClassActors(ctx, from)
	}
	if err != nil {
		return err
	}
	after, err := s.Class.Survey(ctx, from, s.op)
	if err == nil && (!before.Consistent || after.Handovers != before.Handovers) {
		return s.Class.Shards().Unsettled(s.op)
	}
	return err
}
