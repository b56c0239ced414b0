package value

import (
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	B/k/ owner hash(32)  a Holding
const holdings = "B/k/"

// Owner identifies an actor's state, or the items and the checkpoint of a call.
type Owner string

// AllStates is the prefix of the owners that are actors. It selects them all in Holdings.
const AllStates Owner = "a"

// StateOwner returns the owner for the ID of an actor's state. It omits the ID's partition, which
// readers of a store do not know.
func StateOwner(id messages.CallID) Owner { return AllStates + Owner(id[:6]) + Owner(id[8:]) }

// ItemsOwner returns the owner for the items and the checkpoint of a call.
func ItemsOwner(seq uint64) Owner { return Owner(binary.BigEndian.AppendUint64([]byte("i"), seq)) }

// Holding counts an owner's handles of one blob. It is an index, so that a download does not have to
// search all items of a call.
type Holding struct {
	Owner   Owner
	Blob    messages.Reference
	Handles uint64
}

func holdingKey(owner Owner, hash []byte) []byte { return keyOf(holdings+string(owner), hash) }

func decodeHolding(key, data []byte) Holding {
	r, at := codec.Reader{What: "holding of a blob", Rest: data}, len(key)-len(Hash{})
	return Holding{Owner(key[len(holdings):at]), messages.Reference{Hash: Hash(key[at:]), Size: r.Uint(), Blob: true}, r.Uint()}
}

// LoadHolding returns an owner's holding of a blob. It has no handles if none is stored.
func LoadHolding(view kv.View, owner Owner, r messages.Reference) Holding {
	key := holdingKey(owner, r.Hash[:])
	if data, ok := view.Get(key); ok {
		return decodeHolding(key, data)
	}
	return Holding{Owner: owner, Blob: r}
}

// Save writes the holding, or deletes it if it has no handles.
func (h Holding) Save(tx kv.Tx) {
	if key := holdingKey(h.Owner, h.Blob.Hash[:]); h.Handles == 0 {
		tx.Delete(key)
	} else {
		tx.Set(key, binary.AppendUvarint(binary.AppendUvarint(nil, h.Blob.Size), h.Handles))
	}
}

// Holdings yields the holdings of an owner. An empty owner selects all owners. If hash is not empty,
// it selects only that blob.
func Holdings(view kv.View, owner Owner, hash []byte) iter.Seq[Holding] {
	return func(yield func(Holding) bool) {
		prefix := holdingKey(owner, hash)
		for key, data := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
			if !yield(decodeHolding(key, data)) {
				return
			}
		}
	}
}
