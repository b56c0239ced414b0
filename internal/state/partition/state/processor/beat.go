package processor

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// A beat slot publishes Celery's periodic tasks while no other slot of its processor is free. Its load
// is always closed, so it takes no other call and does not count toward the concurrency limit.

// beatBit is set in the stored number of a socket whose calls a beat slot may take.
const beatBit = 1 << 32

// SetBeat records whether a beat slot can take a call.
func (c *Credits) SetBeat(index uint16, open bool) {
	c.load[index] = closed
	if c.beat = slices.DeleteFunc(c.beat, func(i uint16) bool { return i == index }); open {
		c.beat = append(c.beat, index)
		slices.Sort(c.beat) // the same slot keeps the ticks, so that only one starts a worker
	}
}

// IsFreeBeat reports whether an index belongs to a beat slot that can take a call.
func (c *Credits) IsFreeBeat(index uint16) bool { return slices.Contains(c.beat, index) }

// MarkBeat lets beat slots take the calls of a socket that is in the ring.
func (t *Turns) MarkBeat(socket uint32) { t.ring[t.index(socket)].beat = true }

// CanBeat reports whether a tick is waiting, and a beat slot can take it.
func (p *Processor) CanBeat() bool {
	return len(p.Credits.beat) > 0 && slices.ContainsFunc(p.Turns.ring, isBeat)
}

// TurnToBeat gives the next turn to a waiting tick if a beat slot can take it, and reports whether it did.
func (p *Processor) TurnToBeat() bool {
	if !p.CanBeat() {
		return false
	}
	ring := p.Turns.ring
	at := slices.IndexFunc(ring, isBeat)
	tick := ring[at]
	tick.deficit = quantum
	copy(ring[1:], ring[:at])
	ring[0] = tick
	return true
}

func isBeat(t turn) bool { return t.beat }

func appendBeat(b []byte, indexes []uint16) []byte {
	b = binary.AppendUvarint(b, uint64(len(indexes)))
	for _, index := range indexes {
		b = binary.AppendUvarint(b, uint64(index))
	}
	return b
}

func readBeat(r *codec.Reader) (indexes []uint16) {
	for range r.Uint() {
		indexes = append(indexes, uint16(r.Uint()))
	}
	return indexes
}
