package values

import (
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// Chunks gives up to count chunks of a large value from one on; none if the value
// is not here, or not all of it. They are good for as long as somebody has them: no Tx writes
// through the view.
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

// Sent gives the large values that messages of the outbox name.
func Sent(view kv.View, to messages.GroupID, from, last uint64) []messages.Reference {
	return value.Sent(view, to, from, last)
}
