package move

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

func (n Name) parkedKey(to messages.GroupID) []byte { return append(n.key(parked), byte(to)) }

// Park notes that an idle actor cannot leave for a partition yet.
func (n Name) Park(tx kv.Tx, to messages.GroupID, actor string) {
	tx.Set(codec.Text(n.parkedKey(to), actor), []byte{})
}

// Unpark reverses Park, if the actor is parked.
func (n Name) Unpark(tx kv.Tx, to messages.GroupID, actor string) {
	key := codec.Text(n.parkedKey(to), actor)
	if _, ok := tx.Get(key); ok {
		tx.Delete(key)
	}
}

// Parked returns up to limit actors that wait to leave for a partition.
func (n Name) Parked(view kv.View, to messages.GroupID, limit int) (actors []string) {
	prefix := n.parkedKey(to)
	for key := range scan(view, prefix) {
		if actors = append(actors, readActor(key[len(prefix):])); len(actors) == limit {
			break
		}
	}
	return actors
}

// HasParked reports whether any actor of the class is parked.
func (n Name) HasParked(view kv.View) bool {
	for range scan(view, n.key(parked)) {
		return true
	}
	return false
}

func lowOnSpace(view kv.View) uint64 {
	value, _ := view.Get([]byte(lowSpace))
	set, _ := binary.Uvarint(value)
	return set
}

// IsLowOnSpace reports whether a partition has last reported that a disk is near its reserve.
func IsLowOnSpace(view kv.View, partition messages.GroupID) bool {
	return lowOnSpace(view)&Bit(partition) != 0
}

// SetLowOnSpace stores what IsLowOnSpace returns, and reports whether that has changed.
func SetLowOnSpace(tx kv.Tx, partition messages.GroupID, on bool) bool {
	if IsLowOnSpace(tx, partition) == on {
		return false
	}
	if set := lowOnSpace(tx) ^ Bit(partition); set != 0 {
		tx.Set([]byte(lowSpace), binary.AppendUvarint(nil, set))
	} else {
		tx.Delete([]byte(lowSpace))
	}
	return true
}
