package target

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Enqueue is like the function Enqueue, and also chooses the call's shard.
func (s *Cache) Enqueue(ctx context.Context, op string, to *Socket, m *messages.RunRequest, key, owner string) (*messages.Enqueue, error) {
	e, err := Enqueue(op, to, m, key, owner)
	if err != nil {
		return nil, err
	}
	return e, s.Place(ctx, to, e)
}

// Place gives a call the ID and the stamp for its shard. A spread socket refuses calls without them. Large
// arguments must still be in the call.
func (s *Cache) Place(ctx context.Context, to *Socket, e *messages.Enqueue) error {
	id := messages.CallIDFrom(e.Id)
	return s.PlaceAs(ctx, to, e, func(partition messages.GroupID) messages.CallID { return shard.Move(id, partition) })
}

// PlaceAs is like Place for a call whose ID in each partition is given by idIn.
func (s *Cache) PlaceAs(ctx context.Context, to *Socket, e *messages.Enqueue, idIn func(messages.GroupID) messages.CallID) error {
	if shard.Version(to.Route) == 0 {
		return nil
	}
	placed, err := s.Locate(ctx, to, idIn(to.Partition), cmp.Or(to.ActorOf(e.Arguments), calls.PlacingKey(to.Route, e.Arguments)), func(partition messages.GroupID) proto.Message {
		probe := &messages.Enqueue{Id: idIn(partition).Bytes(), Owner: e.Owner}
		if e.Policy != nil { // an older client may have used the key for a workflow
			probe.Policy = new(messages.StepPolicy)
		}
		return probe
	})
	if err == nil {
		e.Id, e.Route = idIn(placed.Partition).Bytes(), placed.Stamp
	}
	return err
}

// ForBatch returns the socket with the partition and the stamp for a batch's key.
func (s *Cache) ForBatch(ctx context.Context, op string, to *Socket, key, owner string) (*Socket, error) {
	if shard.Version(to.Route) == 0 {
		return to, nil
	}
	id := messages.NewCallID(key, to.Partition, 0)
	probe := func(partition messages.GroupID) proto.Message {
		return &messages.Enqueue{Id: shard.Move(id, partition).Bytes(), Owner: owner}
	}
	if !to.FollowsArguments() || !to.IsMethod() && !shard.Spreads(to.Route) {
		return s.Locate(ctx, to, id, nil, probe)
	}
	// Only home accepts batches of methods or keys, and only while it owns all of them.
	placed := *to
	if !shard.Spreads(to.Route) {
		placed.Stamp = shard.Version(to.Route)
		return &placed, nil
	}
	// Clients split a refused batch, so the refusal must prove that no earlier attempt was accepted.
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	former, err := s.keys.FindFormer(bounded, shardquery.Key{Socket: to.ID, Route: to.Route, ID: id, Probe: probe}, shard.BatchOwners(to.Route))
	if err != nil {
		return nil, err
	}
	if former == 0 {
		return nil, shard.BatchRefused(op, to.Name, to.Route)
	}
	placed.Partition, placed.Stamp = former, shard.DuplicatesOnly
	return &placed, nil
}

// Locate returns the socket with the partition and the stamp for any command with a key. shardquery.Key describes
// the parameters.
func (s *Cache) Locate(ctx context.Context, to *Socket, id messages.CallID, actor *string, probe func(messages.GroupID) proto.Message) (_ *Socket, err error) {
	if shard.Version(to.Route) == 0 {
		return to, nil
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	placed := *to
	placed.Partition, placed.Stamp, err = s.keys.Locate(bounded, shardquery.Key{Socket: to.ID, Route: to.Route, ID: id, Actor: actor, Probe: probe})
	return &placed, err
}

// IsMethod reports whether the socket's function is a method of an actor.
func (s *Socket) IsMethod() bool { return s.isMethod }

// FollowsArguments reports whether a call's actor or mailbox key selects its shard.
func (s *Socket) FollowsArguments() bool { return s.isMethod || shard.ByKey(s.Route) }

// ActorOf returns the actor that a call's arguments name, or nil if the socket is not a method. A call without
// a valid ID fails in any shard.
func (s *Socket) ActorOf(args *messages.Arguments) *string {
	if !s.IsMethod() {
		return nil
	}
	id, _ := calls.ActorID(args)
	return &id
}

// OwnerOf returns the partition that gets the new calls of an actor of the socket's class.
func (s *Socket) OwnerOf(actor string) messages.GroupID {
	if !shard.Spreads(s.Route) {
		return s.Partition
	}
	return shard.ForActor(shard.Owners(s.Route), actor)
}

// ForChild returns the partition for the request with a number that a processor's call sends to the socket.
func (s *Socket) ForChild(processor string, parent messages.CallID, number uint32) messages.GroupID {
	if !shard.Spreads(s.Route) {
		return s.Partition
	}
	if s.FollowsArguments() { // one shard relays all of a parent's calls, so each actor or key gets them in order
		number = 0
	}
	return shard.ForChild(s.Route, processor == s.processor, parent, number)
}

// ForRequest is like ForChild for a request of running code. A partition that has the route of the socket's keys
// ignores the result. Until then, it must send to home, where the keys still are.
func (s *Socket) ForRequest(processor string, parent messages.CallID, number uint32) messages.GroupID {
	if shard.ByKey(s.Route) {
		return s.Partition
	}
	return s.ForChild(processor, parent, number)
}

// ForStep is like ForChild for a workflow's step. All steps of the workflow's own processor stay in its shard.
func (s *Socket) ForStep(processor string, workflow messages.CallID, number uint32) messages.GroupID {
	if processor == s.processor {
		number = 0
	}
	return s.ForChild(processor, workflow, number)
}

// Processor returns the ID of the socket's processor.
func (s *Socket) Processor() string { return s.processor }

// Shards returns the partitions that can have calls of the socket, starting with its home. A rerun stays with its
// original, so even a socket that was never spread can have calls in all of them.
func (s *Socket) Shards() []messages.GroupID {
	if s.shards == nil {
		return []messages.GroupID{s.Partition}
	}
	return s.shards
}
