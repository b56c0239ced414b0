package socket

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// formerKinds is the prefix of these keys, which exist only if a socket's kind has changed:
//
//	K/h/ socket(4)   commits, each with the kind that the socket's function has in it
const formerKinds = "K/h/"

func (s *Socket) formerKindsKey() []byte {
	return binary.BigEndian.AppendUint32([]byte(formerKinds), s.Number)
}

// KindAt returns the kind of the socket's function in a commit that calls are pinned to.
func (s *Socket) KindAt(view kv.View, commit string) messages.FunctionKind {
	value, _ := view.Get(s.formerKindsKey())
	for r := (codec.Reader{What: "former kinds of a socket", Rest: value}); r.More(); {
		if other, kind := r.Text(), r.Uint(); other == commit {
			return messages.FunctionKind(kind)
		}
	}
	return s.Config.Kind
}

// KeepKinds records the function's kind in each of the commits, and forgets all other commits. It
// must be called before the configured kind changes.
func (s *Socket) KeepKinds(tx kv.Tx, commits []string) {
	var value []byte
	for _, commit := range commits {
		value = binary.AppendUvarint(codec.Text(value, commit), uint64(s.KindAt(tx, commit)))
	}
	tx.Set(s.formerKindsKey(), value)
}

// ForgetKinds deletes what KeepKinds has recorded.
func (s *Socket) ForgetKinds(tx kv.Tx) {
	if _, ok := tx.Get(s.formerKindsKey()); ok {
		tx.Delete(s.formerKindsKey())
	}
}
