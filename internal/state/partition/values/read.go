package values

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// Chunks returns up to count chunks of a large value from an index, or none if the value is missing
// or incomplete. The chunks stay valid indefinitely, because no Tx writes through the view.
func Chunks(view kv.View, hash []byte, first, count uint32) (all [][]byte) {
	if len(hash) != len(value.Hash{}) {
		return nil
	}
	v, ok := value.Load(view, value.Hash(hash))
	if !ok {
		return nil
	}
	for i := first; i < first+count; i++ {
		data, ok := v.Chunk(view, i)
		if !ok {
			break
		}
		all = append(all, data)
	}
	return all
}

// Sent returns the large values that outbox messages reference.
func Sent(view kv.View, to messages.GroupID, from, last uint64) []messages.Reference {
	return value.Sent(view, to, from, last)
}
