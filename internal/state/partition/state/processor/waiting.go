package processor

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// A shard has only a part of its processor's limits. A call that waits for another call does not count
// toward that part. Otherwise its child would need a loan, and could starve while the other shards are busy.

// SetWaiting records how many of a slot's calls wait for other calls.
func (c *Credits) SetWaiting(index uint16, calls int) {
	if calls == 0 && int(index) >= len(c.waiting) {
		return
	}
	for len(c.waiting) <= int(index) {
		c.waiting = append(c.waiting, 0)
	}
	c.waiting[index] = byte(calls)
	for len(c.waiting) > 0 && c.waiting[len(c.waiting)-1] == 0 {
		c.waiting = c.waiting[:len(c.waiting)-1]
	}
}

// Waiting returns what SetWaiting has recorded.
func (c *Credits) Waiting(index uint16) int {
	if int(index) >= len(c.waiting) {
		return 0
	}
	return int(c.waiting[index])
}

// counts reports whether a slot that is not wide counts toward the limits.
func (c *Credits) counts(index int) bool {
	return isHolding(c.load[index]) && c.Waiting(uint16(index)) == 0
}

func appendWaiting(b, waiting []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(waiting))), waiting...)
}

func readWaiting(r *codec.Reader) []byte { return slices.Clone(r.Bytes(r.Uint())) }
