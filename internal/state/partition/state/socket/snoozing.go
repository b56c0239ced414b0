package socket

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
)

// snoozing is the prefix of the unfinished calls with more than messages.ManySnoozes:
//
//	K/z/ socket(4) seq(8)
const snoozing = "K/z/"

func (s *Socket) snoozingKey(seq uint64) []byte {
	return binary.BigEndian.AppendUint64(numbered(snoozing, s.Number), seq)
}

// AddSnoozing records that a call has snoozed many times.
func (s *Socket) AddSnoozing(tx kv.Tx, seq uint64) { tx.Set(s.snoozingKey(seq), nil) }

// RemoveSnoozing undoes AddSnoozing.
func (s *Socket) RemoveSnoozing(tx kv.Tx, seq uint64) { tx.Delete(s.snoozingKey(seq)) }

// OldestSnoozing returns the position of the oldest recorded call, or 0.
func (s *Socket) OldestSnoozing(view kv.View) uint64 {
	for k := range view.Scan(numbered(snoozing, s.Number), numbered(snoozing, s.Number+1)) {
		return binary.BigEndian.Uint64(k[len(snoozing)+4:])
	}
	return 0
}
