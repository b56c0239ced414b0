package partition

import (
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// This file omits the records that another shard lists: relayed calls, and the copies of answers.

// copyStores returns the internal sockets whose answers are copies that lists omit.
func copyStores(view kv.View) (stores []*socket.Socket) {
	for _, k := range socket.WithPrefix(view, messages.AnswersSocket("")) {
		for _, oldest := range match.Oldest(view, k.Number, 0, 1) {
			if c := call.At(view, call.Place{Seq: oldest}).Call; shard.IsCopy(c) && !shard.IsEarlyCopy(c) {
				stores = append(stores, k)
			}
		}
	}
	return stores
}

// withoutDuplicates removes from some ranges of a list what other shards list.
func (l *listing) withoutDuplicates(ranges iter.Seq[seqrange.Range]) iter.Seq[seqrange.Range] {
	if l.omitsRelayed {
		ranges = l.without(ranges, func(r seqrange.Range) iter.Seq[uint64] { return move.Relayed(l.view, r.First, r.Last, l.ascend) })
	}
	for _, k := range l.copies {
		ranges = l.without(ranges, func(r seqrange.Range) iter.Seq[uint64] {
			return match.Between(l.view, k.Number, r.First, r.Last, l.ascend)
		})
	}
	return ranges
}

// without removes calls from some ranges. omitted yields those of one range, in the list's order.
func (l *listing) without(ranges iter.Seq[seqrange.Range], omitted func(seqrange.Range) iter.Seq[uint64]) iter.Seq[seqrange.Range] {
	return func(yield func(seqrange.Range) bool) {
		for rest := range ranges {
			for seq := range omitted(rest) {
				part := rest
				if l.ascend {
					part.Last, rest.First = seq-1, seq+1
				} else {
					part.First, rest.Last = seq+1, seq-1
				}
				if part.First <= part.Last && !yield(part) {
					return
				}
			}
			if rest.First <= rest.Last && !yield(rest) {
				return
			}
		}
	}
}
