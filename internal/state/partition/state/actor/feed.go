package actor

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
)

const feeds = "A/f/"

// Feed locates an actor's notifications. Its numbers come from a counter of the partition.
type Feed struct {
	Created uint64 // when the current stream was created; 0 if there is none
	Deleted uint64 // when the previous stream was deleted; 0 once that is forgotten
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
	return Feed{r.Uint(), r.Uint()}
}

// Save writes an actor's feed, or deletes it if it is zero.
func (f Feed) Save(tx kv.Tx, id keyed.ID) {
	if f == (Feed{}) {
		tx.Delete(id.StoreKey(feeds))
		return
	}
	tx.Set(id.StoreKey(feeds), binary.AppendUvarint(binary.AppendUvarint(nil, f.Created), f.Deleted))
}

// WithFeeds returns the actors that have a feed. It is for checks.
func WithFeeds(view kv.View) (all []keyed.ID) {
	for key := range view.Scan([]byte(feeds), kv.PrefixEnd([]byte(feeds))) {
		id, _ := keyed.ReadID(key[len(feeds):])
		all = append(all, id)
	}
	return all
}
