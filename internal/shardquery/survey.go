package shardquery

import (
	"cmp"
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// A Survey reports whether reading all shards of a class finds each actor once.
type Survey struct {
	Settled bool  // each actor is at its owner
	Surplus int64 // if so, how many more actors the shards have received than sent; 0 unless something is wrong

	// Consistent is false if one shard has seen a handover of actors that another has not.
	Consistent bool
	Handovers  uint64 // it grows whenever an actor changes its shard
}

// Survey asks all shards about the class's moves. It fails with Unavailable while they have different routes, and
// below Level080 unless the class is settled.
func (c Class) Survey(ctx context.Context, query Query, op string) (Survey, error) {
	p := c.Processor.GetProcessor()
	if !shard.IsSharded(p) {
		return Survey{Settled: true, Consistent: true}, nil
	}
	responses, err := Each(ctx, query, p, c.MoveQuery())
	if err != nil {
		return Survey{}, err
	}
	s, shards := Survey{Settled: c.isSettled(responses), Consistent: true}, shard.All(p)
	if s.Settled {
		s.Surplus = inFlight(responses)
	}
	for i, from := range responses {
		if m := from.GetMove(); !s.Settled && (!m.GetPerActor() || m.GetVersion() != shard.Version(c.Route)) {
			return Survey{}, c.Unsettled(op)
		}
		for j, to := range responses {
			sent, received := from.GetMove().GetReleasedTo()[uint32(shards[j])], to.GetMove().GetReleasedFrom()[uint32(shards[i])]
			s.Handovers, s.Consistent = s.Handovers+sent, s.Consistent && (s.Settled || sent == received)
		}
	}
	return s, nil
}

// Holders returns the partitions that can have actors, including the former owners.
func (c Class) Holders() []messages.GroupID {
	if len(c.Route.GetWidths()) > 1 {
		return shard.Groups(shard.Reached(c.Route))
	}
	return c.Owners()
}

// Locate returns a function that returns the partition with the current copy of each of some actors. For an actor that
// no shard has, that is the owner.
func (c Class) Locate(ctx context.Context, query Query, ids []string) (func(id string) messages.GroupID, error) {
	if len(c.Route.GetWidths()) <= 1 {
		return c.Owner, nil
	}
	p, found := c.Processor.GetProcessor(), map[string]messages.GroupID{}
	for chunk := range slices.Chunk(ids, messages.MaxPageRows) {
		q := c.MoveQuery()
		q.GetMove().ActorIds = chunk
		responses, err := Each(ctx, query, p, q)
		if err != nil {
			return nil, err
		}
		for i, partition := range shard.All(p) {
			for _, id := range responses[i].GetMove().GetPresent() {
				found[id] = partition
			}
		}
	}
	return func(id string) messages.GroupID { return cmp.Or(found[id], c.Owner(id)) }, nil
}

// Itinerary returns all shards, beginning with an actor's owners in the order in which it visits them. A moving actor
// cannot slip past a caller that goes through them in that order.
func (c Class) Itinerary(id string) (shards []messages.GroupID) {
	for _, width := range c.Route.GetWidths() {
		shards = append(shards, shard.ForActor(c.Route.Partitions[:width], id))
	}
	for _, other := range shard.All(c.Processor.GetProcessor()) {
		if !slices.Contains(shards, other) {
			shards = append(shards, other)
		}
	}
	return slices.Compact(shards)
}
