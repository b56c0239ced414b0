package processor

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// With the setting concurrency, a node has wide slots for the calls that may share a process, and
// keeps its other slots for the calls that must run alone. The parameter alone selects between them.

// aloneBit is set in the stored number of a socket whose calls run alone.
const aloneBit = 1 << 33

// slotKind supplements a slot's load, which does not count the calls of a full slot.
type slotKind struct {
	kind    messages.SlotKind
	running uint8
}

// SetKind records a slot's kind, and the number of its leases.
func (c *Credits) SetKind(index uint16, kind messages.SlotKind, leases int) {
	if kind != messages.SlotKind_SLOT_ORDINARY {
		for len(c.kinds) <= int(index) {
			c.kinds = append(c.kinds, slotKind{})
		}
		c.kinds[index] = slotKind{kind, uint8(leases)}
		return
	}
	if int(index) < len(c.kinds) {
		c.kinds[index] = slotKind{}
	}
	for len(c.kinds) > 0 && c.kinds[len(c.kinds)-1] == (slotKind{}) {
		c.kinds = c.kinds[:len(c.kinds)-1]
	}
}

// Kind returns what SetKind has recorded. The number of leases is 0 for an ordinary slot.
func (c *Credits) Kind(index uint16) (kind messages.SlotKind, leases int) {
	if int(index) >= len(c.kinds) {
		return messages.SlotKind_SLOT_ORDINARY, 0
	}
	return c.kinds[index].kind, int(c.kinds[index].running)
}

// IsWide reports whether a slot runs all its calls concurrently.
func (c *Credits) IsWide(index uint16) bool {
	return int(index) < len(c.kinds) && c.kinds[index].kind == messages.SlotKind_SLOT_WIDE
}

// Suits reports whether a slot's kind and group allow it to run a call.
func (c *Credits) Suits(index uint16, alone bool) bool {
	if c.route != nil && !slices.Contains(c.route.Groups, c.Group(index)) {
		return false
	}
	kind, _ := c.Kind(index)
	return kind == messages.SlotKind_SLOT_ORDINARY || (kind == messages.SlotKind_SLOT_ALONE) == alone
}

// LimitCalls sets ConfigureProcessor.CallLimit.
func (c *Credits) LimitCalls(limit int) { c.callLimit = limit }

// AtCallLimit reports whether the processor has slots of several kinds, and runs as many calls as it may.
func (c *Credits) AtCallLimit() bool {
	limit, which := c.callLimit, OfCalls
	if limit == 0 {
		limit, which = c.most, OfSlots
	}
	return len(c.kinds) > 0 && limit > 0 && c.Used()[which] >= limit+c.loaned[which]
}

// Accepts reports whether a slot that already holds calls, or is wide, can take another within its window.
func (c *Credits) Accepts(index uint16, alone bool) bool {
	_, open := c.Load(index)
	return open && c.Suits(index, alone) && !c.AtCallLimit() && !c.isOverdue(index)
}

// MarkAlone records whether the calls of a socket that is in the ring run alone.
func (t *Turns) MarkAlone(socket uint32, alone bool) { t.ring[t.index(socket)].alone = alone }

// CanServe reports whether a socket in the ring has a call for a free slot.
func (p *Processor) CanServe() bool {
	shared, alone := p.servable()
	return shared || alone
}

// servable reports for both sorts of call whether one is waiting, and a slot is free for it.
func (p *Processor) servable() (shared, alone bool) {
	if len(p.Credits.kinds) == 0 {
		free := p.Turns.Any() && p.Credits.Free(false)
		return free, free
	}
	waits := func(alone bool) bool {
		return slices.ContainsFunc(p.Turns.ring, func(t turn) bool { return t.alone == alone })
	}
	return waits(false) && p.Credits.Free(false), waits(true) && p.Credits.Free(true)
}

// NextTurn returns the socket whose turn it is, among those with a free slot. If there is none, it
// gives the turn to a tick that a beat slot can take. The sockets that it skips keep their order.
func (p *Processor) NextTurn() (socket uint32, ok bool) {
	shared, alone := p.servable()
	if !shared && !alone && !p.TurnToBeat() {
		return 0, false
	}
	if shared == alone {
		return p.Turns.Next()
	}
	for ring := p.Turns.ring; ; {
		at := slices.IndexFunc(ring, func(t turn) bool { return t.alone == alone })
		next := ring[at]
		if next.deficit > 0 {
			copy(ring[1:], ring[:at])
			ring[0] = next
			return next.socket, true
		}
		next.deficit += quantum
		copy(ring[at:], ring[at+1:])
		ring[len(ring)-1] = next
	}
}

func appendKinds(b []byte, kinds []slotKind) []byte {
	b = binary.AppendUvarint(b, uint64(len(kinds)))
	for _, k := range kinds {
		b = append(b, byte(k.kind), k.running)
	}
	return b
}

func readKinds(r *codec.Reader) []slotKind {
	stored := r.Bytes(2 * r.Uint())
	kinds := make([]slotKind, len(stored)/2)
	for i := range kinds {
		kinds[i] = slotKind{messages.SlotKind(stored[2*i]), stored[2*i+1]}
	}
	return kinds
}
