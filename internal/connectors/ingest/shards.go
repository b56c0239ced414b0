package ingest

import (
	"context"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/sources"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// maxLookups limits the keys of one command that are looked up concurrently.
const maxLookups = 32

// owners returns the partitions that get a destination's new calls.
func (d *destination) owners() []messages.GroupID {
	if d.route == nil {
		return []messages.GroupID{d.partition}
	}
	return shard.Groups(shard.Owners(d.route))
}

// place returns items with the IDs and stamps for their shards, and does not change the originals. Every item gets
// the current stamp, so none is passed on, and those for one shard keep their order.
func (s *stream) place(ctx context.Context, items []*messages.IngestItem) (placed []*messages.IngestItem, _ error) {
	sockets, err := s.routed(items)
	if err != nil {
		return nil, err
	}
	lookups, ctx := errgroup.WithContext(ctx)
	lookups.SetLimit(maxLookups)
	for _, item := range items {
		to := sockets[item.Name]
		switch {
		case item.Publish != nil || shard.Version(to.route) == 0:
			placed = append(placed, item)
		case item.Batch != nil: // its IDs are new
			placed = append(placed, to.split(item)...)
		default:
			item = proto.CloneOf(item)
			placed = append(placed, item)
			if bucket := to.bucketOf(item); len(shard.FormerOwners(to.route, bucket)) == 0 {
				sources.Move(item, bucket.Owner(shard.Owners(to.route)), shard.Version(to.route))
			} else {
				lookups.Go(func() error { return s.locate(ctx, to, item) })
			}
		}
	}
	return placed, lookups.Wait()
}

// routed returns the sockets of some items by name. A method or a socket with keys has the route that the source's
// partition knows, because that partition's marker must follow all items of an earlier route.
func (s *stream) routed(items []*messages.IngestItem) (map[string]*destination, error) {
	sockets := map[string]*destination{}
	for _, item := range items {
		if item.Publish != nil || sockets[item.Name] != nil {
			continue
		}
		to := *s.plan.sockets[item.Name]
		sockets[item.Name] = &to
		if !to.IsMethod() && to.route.GetKey() == nil {
			continue
		}
		published := shard.Version(to.route)
		if err := s.network.State(func(view kv.View) { to.route = sources.ClassRoute(view, to.id) }); err != nil {
			return nil, err
		}
		if shard.Version(to.route) < published {
			return nil, shard.Stale(to.name)
		}
	}
	return sockets, nil
}

// actorOf returns the actor or the mailbox key that selects a call's owner, or nil if neither does.
func (d *destination) actorOf(args *messages.Arguments) *string {
	if !d.IsMethod() {
		return calls.PlacingKey(d.route, args)
	}
	id, _ := calls.ActorID(args) // a call without a valid ID becomes a dead letter in any shard
	return &id
}

// bucketOf returns the bucket of an item with one call.
func (d *destination) bucketOf(item *messages.IngestItem) shard.Bucket {
	if actor := d.actorOf(item.Call.Arguments); actor != nil {
		return shard.BucketIn(d.route, *actor)
	}
	return shard.BucketOfKey(sources.RoutingID(item))
}

// split returns one batch for each shard that gets calls of a batch. Only actors and keys can select several.
func (d *destination) split(item *messages.IngestItem) (parts []*messages.IngestItem) {
	owners, b := shard.Owners(d.route), item.Batch
	owner, byOwner := shard.ForKey(owners, sources.RoutingID(item)), map[messages.GroupID]*messages.EnqueueBatch{}
	for _, args := range b.Arguments {
		if actor := d.actorOf(args); actor != nil {
			owner = shard.BucketIn(d.route, *actor).Owner(owners)
		}
		if byOwner[owner] == nil {
			part := &messages.IngestItem{Name: item.Name, Origin: item.Origin, PossibleDuplicate: item.PossibleDuplicate,
				Batch: &messages.EnqueueBatch{First: b.First, Socket: b.Socket, Owner: b.Owner, Content: b.Content}}
			sources.Move(part, owner, shard.Version(d.route))
			byOwner[owner], parts = part.Batch, append(parts, part)
		}
		byOwner[owner].Arguments = append(byOwner[owner].Arguments, args)
	}
	return parts
}

// locate moves a call to the former owner that knows one of its IDs, or else to its owner.
func (s *stream) locate(ctx context.Context, to *destination, item *messages.IngestItem) error {
	actor := to.actorOf(item.Call.Arguments)
	find := func(id []byte) (messages.GroupID, uint32, error) {
		return s.keys.Locate(ctx, shardquery.Key{Socket: to.id, Route: to.route, ID: sources.RoutingID(item), Actor: actor, Probe: func(in messages.GroupID) proto.Message {
			return &messages.Enqueue{Id: shard.Move(messages.CallIDFrom(id), in).Bytes(), Owner: item.Call.Owner, Policy: item.Call.Policy}
		}})
	}
	partition, stamp, err := find(item.Call.Id)
	if err == nil && stamp != shard.DuplicatesOnly && len(item.Former) > 0 {
		partition, stamp, err = find(item.Former)
	}
	if err == nil {
		sources.Move(item, partition, stamp)
	}
	return err
}
