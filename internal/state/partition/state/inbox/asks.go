package inbox

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// asks is the prefix of the asks to which a call has not replied: J/k/ owner(8) id(16). These keys
// can outlive the owner, and the asks that they name.
const asks = "J/k/"

func (b Inbox) askKey(id []byte) []byte {
	return append(binary.BigEndian.AppendUint64([]byte(asks), uint64(b)), id...)
}

// Used reports whether the inbox has accepted an answer with an ID, as every ask is.
func (b Inbox) Used(view kv.View) bool {
	_, exists := b.header(view)
	return exists
}

// AddAsk records that the owner owes a reply.
func (b Inbox) AddAsk(tx kv.Tx, id []byte) { tx.Set(b.askKey(id), []byte{}) }

// TakeAsk reverses AddAsk, and reports whether the owner owed that reply.
func (b Inbox) TakeAsk(tx kv.Tx, id []byte) bool {
	_, owed := tx.Get(b.askKey(id))
	if owed {
		tx.Delete(b.askKey(id))
	}
	return owed
}

// Asks returns up to limit asks to which the owner has not replied.
func (b Inbox) Asks(view kv.View, limit int) (ids []messages.CallID) {
	for k := range view.Scan(b.askKey(nil), (b + 1).askKey(nil)) {
		if ids = append(ids, messages.CallIDFrom(k[len(asks)+8:])); len(ids) == limit {
			break
		}
	}
	return ids
}

// AllAsks returns the inbox of every ask that has no reply. It is for invariant checks.
func AllAsks(view kv.View) map[messages.CallID]Inbox {
	all := map[messages.CallID]Inbox{}
	for k := range view.Scan([]byte(asks), kv.PrefixEnd([]byte(asks))) {
		all[messages.CallIDFrom(k[len(asks)+8:])] = Inbox(binary.BigEndian.Uint64(k[len(asks):]))
	}
	return all
}
