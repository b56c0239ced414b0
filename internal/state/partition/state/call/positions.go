package call

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Positions returns the position of each call, and reports whether all are known. A position may be
// that of a call that was dropped from its block. Consecutive calls of a row need only one lookup.
func Positions(view kv.View, ids []messages.CallID) (seqs []uint64, known bool) {
	seqs = make([]uint64, 0, len(ids))
	for len(seqs) < len(ids) {
		place, ok := Known(view, ids[len(seqs)])
		if !ok {
			return nil, false
		}
		if seqs = append(seqs, place.Seq); !place.Row {
			continue
		}
		row := openRow(view, place.Block)
		first := place.Block - uint64(row[0]) + 1
		for seq := place.Seq + 1; seq <= place.Block && len(seqs) < len(ids) && rowID(row, int(seq-first)) == ids[len(seqs)]; seq++ {
			seqs = append(seqs, seq)
		}
	}
	return seqs, true
}
