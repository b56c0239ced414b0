package partition

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

// EndedAmong returns those of some distinct calls that have ended, with their results, in the order of
// arrival. It stops once it has messages.MaxSome bytes. It reports false if it meets an ID that belongs
// to no stored call.
func EndedAmong(view kv.View, ids []messages.CallID) (ended []*messages.Call, stored bool) {
	seqs, known := call.Positions(view, ids)
	if !known {
		return nil, false
	}
	slices.Sort(seqs)
	for size := 0; len(seqs) > 0; {
		n := 1 // consecutive positions share a scan
		for n < len(seqs) && seqs[n] == seqs[n-1]+1 {
			n++
		}
		for rec := range call.Ended(view, seqs[0], seqs[n-1], func(uint64) bool { return true }) {
			if rec == nil {
				return nil, false
			}
			call.Fill(view, rec)
			ended = append(ended, rec.Call)
			if size += rec.Weight(); size >= messages.MaxSome {
				return ended, true
			}
		}
		seqs = seqs[n:]
	}
	return ended, true
}
