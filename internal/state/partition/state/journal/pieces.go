package journal

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// pieces stores the journal of a relayed rerun until its call arrives. The key continues with the sender's
// partition(1) and the piece's index(4). A sender's stream has the pieces of one rerun at a time.
const pieces = "J/m/"

func piecesKey(from messages.GroupID) []byte { return append([]byte(pieces), byte(from)) }

// AddPiece stores a piece. The caller counts its large values.
func AddPiece(tx kv.Tx, p *messages.JournalPiece) {
	tx.Set(binary.BigEndian.AppendUint32(piecesKey(messages.GroupID(p.From)), p.Index), encode(nil, p))
}

// TakePieces removes and returns the pieces from a partition, in order.
func TakePieces(tx kv.Tx, from messages.GroupID) (all []*messages.JournalPiece) {
	for _, value := range scan(tx, string(piecesKey(from))) {
		all = append(all, decode(value, new(messages.JournalPiece)))
	}
	for _, p := range all {
		tx.Delete(binary.BigEndian.AppendUint32(piecesKey(from), p.Index))
	}
	return all
}

// AllPieces returns the pieces from all partitions. It is for invariant checks.
func AllPieces(view kv.View) (all []*messages.JournalPiece) {
	for _, value := range scan(view, pieces) {
		all = append(all, decode(value, new(messages.JournalPiece)))
	}
	return all
}
