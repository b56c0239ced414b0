package shardquery

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Keys finds the shard for an idempotency key. That is the key's owner, unless a former owner has accepted it.
type Keys struct {
	query Query

	mu     sync.Mutex
	latest map[switched]int64 // no key with a later time, in milliseconds, was accepted there before the switch
}

// switched identifies a shard that has applied a socket's route.
type switched struct {
	socket    string
	route     uint32
	partition messages.GroupID
}

const (
	maxSwitches = 64 << 10              // that Keys remembers
	switchPause = 10 * time.Millisecond // between two questions to a replica that lacks the route
)

// NewKeys returns a Keys that reads from any replica. It needs no quorum, because a former owner accepts no
// new key after the switch.
func NewKeys(query Query) *Keys { return &Keys{query: query, latest: map[switched]int64{}} }

// Key is an idempotency key that is sent to a socket, or in a workflow that has the socket as its anchor.
type Key struct {
	Socket string // ID
	Route  *messages.Route
	ID     messages.CallID // in any partition
	Actor  *string         // the actor or mailbox key that selects the owner, if any
	// Probe returns the Enqueue or StartWorkflow that the key would be in a partition, without its values.
	Probe func(messages.GroupID) proto.Message
}

// Locate returns the partition that must get a key, and the stamp for its command. The route must not be nil.
func (k *Keys) Locate(ctx context.Context, key Key) (messages.GroupID, uint32, error) {
	bucket := shard.BucketOfKey(key.ID)
	if key.Actor != nil {
		bucket = shard.BucketIn(key.Route, *key.Actor)
	}
	owner, version := bucket.Owner(shard.Owners(key.Route)), shard.Version(key.Route)
	former := slices.DeleteFunc(shard.FormerOwners(key.Route, bucket), func(partition messages.GroupID) bool {
		return k.isNewer(key.ID, switched{key.Socket, version, partition}) || plant.On(plant.KeyLookupSkipped)
	})
	var forgetful messages.GroupID
	for _, partition := range former {
		answer, err := k.ask(ctx, key, partition)
		if err != nil || answer.Known {
			return partition, shard.DuplicatesOnly, err
		}
		if answer.TooOld {
			forgetful = partition
		}
	}
	if forgetful == 0 {
		return owner, version, nil
	}
	answer, err := k.ask(ctx, key, owner)
	if err != nil || answer.Known {
		return owner, version, err
	}
	return forgetful, shard.DuplicatesOnly, nil // it refuses the key
}

// FindFormer returns the one of some partitions that has accepted a key under an earlier route, or else one that may
// have forgotten it. It returns 0 if the key is certainly new. The route must not be nil.
func (k *Keys) FindFormer(ctx context.Context, key Key, partitions []messages.GroupID) (forgetful messages.GroupID, _ error) {
	for _, partition := range partitions {
		if len(key.Route.Widths) < 2 || k.isNewer(key.ID, switched{key.Socket, shard.Version(key.Route), partition}) {
			continue
		}
		answer, err := k.ask(ctx, key, partition)
		if err != nil || answer.Known {
			return partition, err
		}
		if answer.TooOld {
			forgetful = partition
		}
	}
	return forgetful, nil
}

// isNewer reports whether a key was created after all keys that a former owner has accepted.
func (k *Keys) isNewer(id messages.CallID, at switched) bool {
	created, timed := id.Milliseconds()
	k.mu.Lock()
	defer k.mu.Unlock()
	latest, known := k.latest[at]
	return timed && known && created > latest
}

// ask looks a key up in a partition, once a replica has applied the route.
func (k *Keys) ask(ctx context.Context, key Key, partition messages.GroupID) (*messages.FormerOwnerAnswer, error) {
	probe, err := messages.NewCommand(key.Probe(partition))
	if err != nil {
		return nil, err
	}
	q := &messages.FormerOwnerQuery{Socket: key.Socket, Route: shard.Version(key.Route), Probe: &messages.Parcel{Type: uint32(probe.Type), Command: probe.Body}}
	for {
		response, err := k.query(ctx, &messages.QueryRequest{Group: uint32(partition), Query: &messages.QueryRequest_FormerOwner{FormerOwner: q}})
		if err != nil {
			return nil, err
		}
		if answer := response.FormerOwner; answer.GetSwitched() {
			k.remember(switched{key.Socket, q.Route, partition}, answer.LatestKey)
			return answer, nil
		}
		select {
		case <-time.After(switchPause):
		case <-ctx.Done():
			return nil, messages.Errorf(messages.Unavailable, "", "", "%s has not applied the change of the socket's shards yet", partition.Name()).
				WithHint("it is safe to retry with the same key; flowcli network shows whether the partition has a leader")
		}
	}
}

func (k *Keys) remember(at switched, latest int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.latest) >= maxSwitches {
		clear(k.latest)
	}
	k.latest[at] = latest
}
