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

// AddLiveClassActors is like AddClassActors for partitions that can change meanwhile.
//
// A former owner deletes an actor only after its new owner has a copy. So a scan that counts all copies can miss only
// an actor that changes its shard during that scan, and each route causes at most one such change.
func (s *Selection) AddLiveClassActors(ctx context.Context, from Querier) error {
	if s.Class == nil {
		return nil
	}
	before, err := s.Class.Survey(ctx, from, s.op)
	if err != nil {
		return err
	}
	for i := 0; !before.Settled && i < len(s.Class.Route.GetWidths()); i++ {
		if err := s.Class.scanCopies(ctx, from, s.Where, func(id string) error { return s.addClassActor(id, true) }); err != nil {
			return err
		}
	}
	if err := s.AddClassActors(ctx, from); err != nil {
		return err
	}
	_, err = s.Class.Survey(ctx, from, s.op) // it fails if the class has got another route
	return err
}

// scanCopies visits the ID of each copy of an actor that a filter selects, including those that are on their way.
func (c *Class) scanCopies(ctx context.Context, from Querier, where *messages.ActorFilter, visit func(id string) error) error {
	if where != nil {
		return c.findIDs(ctx, from, where, func(ids []string) error {
			for _, id := range ids {
				if err := visit(id); err != nil {
					return err
				}
			}
			return nil
		})
	}
	for _, holder := range c.Shards().Holders() {
		if err := c.scanPages(ctx, from, holder, func(a *messages.ActorData, _ int64) error { return visit(a.ActorId) }); err != nil {
			return err
		}
	}
	return nil
}
