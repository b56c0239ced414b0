package shardquery

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const (
	maxHops   = 6                     // after which the search for an actor starts again at its owner
	movePause = 10 * time.Millisecond // before it does
)

// Class finds the actors of a class in its processor's shards. With a name from shard.KeysOf, it finds a socket's keys.
type Class struct {
	Processor *messages.Object
	Name      string          // without the processor
	Route     *messages.Route // nil if the processor has no shards
}

// Owners returns the partitions that have the actors, unless they are moving.
func (c Class) Owners() []messages.GroupID {
	if owners := shard.Owners(c.Route); len(owners) > 0 {
		return shard.Groups(owners)
	}
	return []messages.GroupID{shard.Home(c.Processor.GetProcessor(), shard.Routing)}
}

// Owner returns the partition that has an actor, unless it is moving.
func (c Class) Owner(id string) messages.GroupID {
	if owners := shard.Owners(c.Route); len(owners) > 0 {
		return shard.BucketIn(c.Route, id).Owner(owners)
	}
	return shard.Home(c.Processor.GetProcessor(), shard.Routing)
}

// Follow calls ask for an actor's owner, and then for each partition that a refusal names. It waits while the
// actor is between two partitions. formerLacks is set when a partition has sent the caller back.
func (c Class) Follow(ctx context.Context, id string, ask func(at messages.GroupID, formerLacks bool) error) error {
	for {
		var previous messages.GroupID
		at, formerLacks := c.Owner(id), false
		for range maxHops {
			err := ask(at, formerLacks)
			next, moved := shard.MovedTo(err)
			if shard.IsMoving(err) {
				break
			} else if !moved {
				return err
			}
			previous, at, formerLacks = at, next, next == previous
		}
		select {
		case <-time.After(movePause):
		case <-ctx.Done():
			return shard.Moving(c.Name, id)
		}
	}
}

// Address addresses a query about one actor to a partition that Follow has chosen.
func (c Class) Address(at messages.GroupID, formerLacks bool, q *messages.QueryRequest) *messages.QueryRequest {
	q.ClassRoute, q.FormerLacks = shard.Version(c.Route), formerLacks
	return To(c.Processor.GetProcessor(), at, q)
}

// ReadActor sends a query about one actor to the partition that has it, and also returns that partition.
func (c Class) ReadActor(ctx context.Context, query Query, id string, q *messages.QueryRequest) (response *messages.QueryResponse, from messages.GroupID, _ error) {
	err := c.Follow(ctx, id, func(at messages.GroupID, formerLacks bool) (err error) {
		from = at
		response, err = query(ctx, c.Address(at, formerLacks, proto.CloneOf(q)))
		return err
	})
	return response, from, err
}

// EditActor calls propose for the partition that has an actor. The command must refuse an actor that is elsewhere.
func (c Class) EditActor(ctx context.Context, query Query, id string, propose func(messages.GroupID) error) error {
	return c.Follow(ctx, id, func(at messages.GroupID, _ bool) error {
		// A new owner without the route would not know that it awaits the actor.
		if version := shard.Version(c.Route); version > 1 && at == c.Owner(id) {
			response, err := query(ctx, To(c.Processor.GetProcessor(), at, c.MoveQuery()))
			if err != nil {
				return err
			}
			if response.GetMove().GetVersion() < version {
				return shard.Moving(c.Name, id)
			}
		}
		return propose(at)
	})
}

// AwaitLanding repeats propose while it fails because an actor is between two partitions.
func AwaitLanding(ctx context.Context, propose func() error) error {
	for {
		err := propose()
		if !shard.IsMoving(err) {
			return err
		}
		select {
		case <-time.After(movePause):
		case <-ctx.Done():
			return err
		}
	}
}

// MoveQuery returns the query for a shard's part in the class's moves.
func (c Class) MoveQuery() *messages.QueryRequest {
	return &messages.QueryRequest{Query: &messages.QueryRequest_Move{Move: &messages.MoveQuery{Processor: c.Processor.Id, Class: c.Name}}}
}

// isSettled reports whether the shards' responses show that each actor is at its owner.
func (c Class) isSettled(responses []*messages.QueryResponse) bool {
	for _, r := range responses {
		if r.GetMove().GetMoving() || r.GetMove().GetVersion() != shard.Version(c.Route) {
			return false
		}
	}
	return true
}

// inFlight returns how many more actors the shards have received than sent.
func inFlight(responses []*messages.QueryResponse) (n int64) {
	for _, r := range responses {
		n += int64(r.GetMove().GetReceived()) - int64(r.GetMove().GetSent())
	}
	return n
}

// CheckSettled returns an error of kind Unavailable unless each actor is at its owner.
func (c Class) CheckSettled(ctx context.Context, query Query, op string) error {
	survey, err := c.Survey(ctx, query, op)
	if err == nil && !survey.Settled {
		return c.Unsettled(op)
	}
	return err
}

// Unsettled returns the refusal of an operation that the class's move prevents for now.
func (c Class) Unsettled(op string) error { return shard.Unsettled(op, c.Processor.Name+"."+c.Name) }
