package actor

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
)

const feeds = "A/f/"

// Feed locates an actor's notifications. Its numbers come from a counter of the partition.
type Feed struct {
	Created uint64 // when the current stream was created; 0 if there is none
	Deleted uint64 // when the previous stream was deleted; 0 once that is forgotten

	Origin Origin // zero unless the stream has moved here with its actor
}

// Origin is where a stream was created. Its offsets keep these numbers in all shards.
type Origin struct {
	Partition, Arrived uint32 // as in messages.Stay
	Created            uint64 // as in that partition's Feed
}

// Identity returns the stay and the number that the stream's offsets have. current is the actor's present stay.
func (f Feed) Identity(current *messages.Stay) (*messages.Stay, uint64) {
	if f.Origin == (Origin{}) {
		return current, f.Created
	}
	return &messages.Stay{Partition: f.Origin.Partition, Arrived: f.Origin.Arrived}, f.Origin.Created
}

// Stream returns the number of the feed's item.Stream.
func (f Feed) Stream() uint64 { return item.OfActor | f.Created }

// LoadFeed returns an actor's feed, which is zero if the actor has never notified.
func LoadFeed(view kv.View, id keyed.ID) Feed {
	value, ok := view.Get(id.StoreKey(feeds))
	if !ok {
		return Feed{}
	}
	r := codec.Reader{What: "feed of an actor", Rest: value}
	f := Feed{Created: r.Uint(), Deleted: r.Uint()}
	if r.More() {
		f.Origin = Origin{uint32(r.Uint()), uint32(r.Uint()), r.Uint()}
	}
	return f
}

// Save writes an actor's feed, or deletes it if it is zero.
func (f Feed) Save(tx kv.Tx, id keyed.ID) {
	if f == (Feed{}) {
		tx.Delete(id.StoreKey(feeds))
		return
	}
	value := binary.AppendUvarint(binary.AppendUvarint(nil, f.Created), f.Deleted)
	if o := f.Origin; o != (Origin{}) { // never below Level080
		value = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(value, uint64(o.Partition)), uint64(o.Arrived)), o.Created)
	}
	tx.Set(id.StoreKey(feeds), value)
}

// WithFeeds returns the actors that have a feed. It is for checks.
func WithFeeds(view kv.View) (all []keyed.ID) {
	for key := range view.Scan([]byte(feeds), kv.PrefixEnd([]byte(feeds))) {
		id, _ := keyed.ReadID(key[len(feeds):])
		all = append(all, id)
	}
	return all
}
