package shard

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/elasticcode/flow/messages"
)

// A route lists every number of owners that its socket has had, because an earlier owner still has the
// idempotency keys that it accepted. Partitions are only appended, so a number identifies its owners. The
// functions in this file accept a nil route, which is that of a processor without shards.

// Version returns the stamp that a client's call must have. It is 0 for a socket that was never spread, so
// senders that know nothing of shards can reach only such sockets.
func Version(r *messages.Route) uint32 {
	if len(Reached(r)) < 2 {
		return 0
	}
	return uint32(len(r.Widths))
}

// DuplicatesOnly is a stamp that no route has. A shard answers it only for a key that it knows.
const DuplicatesOnly = math.MaxUint32

// Owners returns the partitions that own new calls, or nil for a nil route.
func Owners(r *messages.Route) []uint32 {
	if len(r.GetWidths()) == 0 {
		return nil
	}
	return r.Partitions[:r.Widths[len(r.Widths)-1]]
}

// Reached returns the partitions that own calls or have ever done so, or nil for a nil route.
func Reached(r *messages.Route) []uint32 {
	if len(r.GetWidths()) == 0 {
		return nil
	}
	return r.Partitions[:slices.Max(r.Widths)]
}

// Spreads reports whether more than one shard owns new calls.
func Spreads(r *messages.Route) bool { return len(Owners(r)) > 1 }

// Misplaced reports whether a new call does not belong in a partition. A call of a spread socket can run in
// any shard, because nothing relates it to the socket's other calls.
func Misplaced(r *messages.Route, in messages.GroupID) bool {
	return len(Owners(r)) == 1 && r.Partitions[0] != uint32(in)
}

// AvoidsHome makes a spread socket's home own no key, so that code which reads only home fails with a single
// call. Only the conditions Sharded and Raised set it, in every process of a network and before any of them starts.
var AvoidsHome bool

// Bucket is a group of keys or actors that always has one owner.
type Bucket uint64

// BucketOfKey returns the bucket of a call. The ID can have any partition.
func BucketOfKey(id messages.CallID) Bucket {
	unplaced := Move(id, 0).At(0) // the calls of a batch have consecutive IDs, and must have one owner
	return Bucket(xxhash.Sum64(unplaced[:]) % buckets)
}

// BucketOfActor returns the bucket of an actor, and of all calls of its methods.
func BucketOfActor(id string) Bucket { return Bucket(xxhash.Sum64String(id) % buckets) }

// Owner returns the one of some owners that has the bucket.
func (b Bucket) Owner(owners []uint32) messages.GroupID {
	if AvoidsHome && len(owners) > 1 {
		owners = owners[1:]
	}
	return messages.GroupID(owners[jump(uint64(b), len(owners))])
}

// ForKey returns the owner of a call that is not a method.
func ForKey(owners []uint32, id messages.CallID) messages.GroupID {
	return BucketOfKey(id).Owner(owners)
}

// ForActor returns the owner of an actor.
func ForActor(owners []uint32, id string) messages.GroupID { return BucketOfActor(id).Owner(owners) }

// LocalRequests is the last request of a parent whose child stays in the parent's shard. A small function then needs
// no messages between shards, and a large fan-out uses the storage of all.
const LocalRequests = 64

// ForChild returns the owner of a call that an actor or a durable function sends to a spread socket. An early child
// of the same processor stays in its parent's shard. Other children follow the hash of their parent and their number.
func ForChild(r *messages.Route, sameProcessor bool, parent messages.CallID, number uint32) messages.GroupID {
	if sameProcessor && number <= LocalRequests {
		return parent.Partition()
	}
	return ForKey(Owners(r), messages.StepID(parent, number, 0, 0))
}

// FormerOwners returns the other partitions that have owned a bucket. Under an earlier rule for keys, its calls can
// have had any bucket.
func FormerOwners(r *messages.Route, b Bucket) (former []messages.GroupID) {
	if len(r.GetWidths()) < 2 {
		return nil
	}
	current := b.Owner(Owners(r))
	for i, width := range r.Widths {
		owners := []messages.GroupID{b.Owner(r.Partitions[:width])}
		if i < int(r.KeySince) {
			owners = Groups(r.Partitions[:width])
		}
		for _, owner := range owners {
			if owner != current && !slices.Contains(former, owner) {
				former = append(former, owner)
			}
		}
	}
	return former
}

// NextOwner follows the routes after the one with a stamp, until a key has another owner than here. It returns
// that owner and the stamp of its route. If the key stays here, it returns the current stamp.
func NextOwner(r *messages.Route, id messages.CallID, here messages.GroupID, stamp uint32) (messages.GroupID, uint32) {
	for i := int(stamp); i < len(r.GetWidths()); i++ {
		if owner := ForKey(r.Partitions[:r.Widths[i]], id); owner != here {
			return owner, uint32(i + 1)
		}
	}
	return here, Version(r)
}

// Move returns the ID that the same key has in another partition. It does not preserve a mark.
func Move(id messages.CallID, to messages.GroupID) messages.CallID {
	version := uint16(id[6]&0xf0) << 8
	binary.BigEndian.PutUint16(id[6:], version|uint16(to))
	return id
}

// buckets is the number of buckets.
const buckets = 4096

// jump maps a bucket to one of n owners with the consistent hash of Lamping and Veach. If n grows, a bucket
// either stays or goes to a new owner. It uses only integers, so that all replicas agree.
func jump(bucket uint64, n int) int {
	state := xxhash.Sum64(binary.BigEndian.AppendUint64(make([]byte, 0, 8), bucket))
	owner := uint64(0)
	for {
		state = state*2862933555777941757 + 1
		next := (owner + 1) << 31 / (state>>33 + 1)
		if next >= uint64(n) {
			return int(owner)
		}
		owner = next
	}
}

// Stale returns the refusal of a call that lacks the stamp of the partition's route. Its kind is that for a
// replaced socket, after which senders read the model again.
func Stale(socket string) *messages.Error {
	return messages.Errorf(messages.NotFound, "choose a shard of", "socket "+socket, "the socket's shards are changing").
		WithCode(messages.ErrorCode_STALE_ROUTE)
}

// IsStale reports whether an error is a result of Stale.
func IsStale(err error) bool { return messages.CodeOf(err) == messages.ErrorCode_STALE_ROUTE }
