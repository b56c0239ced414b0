package call

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
)

// DeadlineTimer returns the timer of a call that has a deadline.
func (r *Record) DeadlineTimer() timer.Timer {
	if r.SharesDeadline {
		return BlockDeadlineTimer(r.Block, r.DeadlineAt)
	}
	return timer.Timer{At: r.DeadlineAt, Kind: timer.CallDeadline, Target: timer.Seq(r.Seq)}
}

// BlockDeadlineTimer returns the timer that the calls of a block share. It stays until it fires, or the
// block is dropped.
func BlockDeadlineTimer(last uint64, at int64) timer.Timer {
	return timer.Timer{At: at, Kind: timer.BlockDeadline, Target: timer.Seq(last)}
}

// AwaitsDeadline reports whether a call is open, and has a deadline that has not stopped it yet.
func (r *Record) AwaitsDeadline() bool {
	return r.DeadlineAt != 0 && !r.Overdue && stateindex.Of(r.State) == stateindex.Open
}

// WithDeadline returns the calls that await the block's deadline. It does not decode ended calls.
func (b *Block) WithDeadline(view kv.View) (places []Place) {
	next := b.common.Seq
	addUntil := func(end uint64) {
		for ; next < end; next++ {
			places = append(places, Place{Seq: next, Block: b.last})
		}
	}
	for k, value := range view.Scan(key(records, next), key(records, b.last+1)) {
		if isGone(value) || stateindex.Of(stateOf(value)) != stateindex.Open || !decodeRecord(value).AwaitsDeadline() {
			addUntil(binary.BigEndian.Uint64(k[len(records):]))
			next++
		}
	}
	addUntil(b.last + 1)
	return places
}

// SetDeadline changes the deadline of the calls that have no record yet. The block must not be a cached one.
func (b *Block) SetDeadline(tx kv.Tx, at int64) {
	b.common.DeadlineAt = at
	tx.Set(key(blocks, b.last), b.encode())
}
