package processor

import (
	"bytes"
	"encoding/binary"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// MaxSlots is how many slots one processor may have in a partition.
const MaxSlots = 1 << 15

// A slot's load is one byte: how many calls it holds, or what else there is to say.
const (
	cold   = 0xfb // it holds none, and must start a worker for the next one
	spare  = 0xfc // it holds none, and takes one only when no other slot is free
	held   = 0xfd // it holds calls, and takes no more: its window is full, or it runs other code
	none   = 0xfe // there is no slot at this index
	closed = 0xff // it takes no calls; while there is no limit, it may hold some
)

// What a slot holds while it takes another is less than all of them.
const _ = uint(cold - messages.MaxWindow)

// Credits are the loads of a processor's slots, by index: small enough to be
// read and written with each call, however many slots there are.
type Credits struct {
	load []byte
	next int // where the search for the least loaded slot begins
	most int // slots that may hold calls at the same time; 0: all

	strict bool // no slot takes a call while more slots than the limit hold calls

	versions []versionSlot // by index
	beat     []uint16      // the beat slots that can take a call, sorted

	kinds     []slotKind // by index, up to the last slot that is not ordinary
	callLimit int        // as in ConfigureProcessor

	waiting []byte // by index, up to the last slot with a call that waits for another; only with shards

	loaned Amount // what the loans between shards add to the limits; see ApplyLoans
	owes   bool   // another shard has recalled a loan, so the limits are strict

	groups []uint32             // by index, up to the last slot whose group is not 0
	route  *messages.QueueRoute // see Restrict; it is not stored
}

// Open gives an index to a new slot. It takes no calls until Set says so.
func (c *Credits) Open() uint16 {
	i := bytes.IndexByte(c.load, none)
	if i < 0 {
		i = len(c.load)
		c.load = append(c.load, closed)
	}
	c.load[i] = closed
	return uint16(i)
}

// Full says that no more slots fit.
func (c *Credits) Full() bool {
	return len(c.load) >= MaxSlots && bytes.IndexByte(c.load, none) < 0
}

// Close gives a slot's index back.
func (c *Credits) Close(index uint16) {
	c.closeVersionSlot(index)
	c.SetBeat(index, false)
	c.SetGroup(index, 0)
	c.SetWaiting(index, 0)
	c.SetKind(index, messages.SlotKind_SLOT_ORDINARY, 0)
	c.load[index] = none
	for len(c.load) > 0 && c.load[len(c.load)-1] == none {
		c.load = c.load[:len(c.load)-1]
	}
	if c.next >= len(c.load) {
		c.next = 0
	}
}

// Limit sets how many slots may hold calls at the same time. From then on it counts of
// each slot what Set says.
func (c *Credits) Limit(most int) { c.most = most }

// SetStrict sets whether slots must drain after the limit is lowered. Otherwise a slot that always
// has its next call waiting keeps getting calls.
func (c *Credits) SetStrict(strict bool) { c.strict = strict }

// Set says how many calls a slot holds, and whether it takes another. A spare one takes
// its first only when no other slot is free.
func (c *Credits) Set(index uint16, leases int, open, isSpare bool) {
	switch {
	case open && leases == 0 && isSpare:
		c.load[index] = spare
	case open:
		c.load[index] = byte(leases)
	case leases > 0 && c.most > 0:
		c.load[index] = held
	default:
		c.load[index] = closed
	}
}

// MarkCold records that a slot has no worker. It follows Set, and matters only for a free slot that is
// not spare.
func (c *Credits) MarkCold(index uint16) {
	if c.load[index] == 0 {
		c.load[index] = cold
	}
}

// loadOf returns a slot's load, in which a cold slot counts as any other free one.
func (c *Credits) loadOf(index int) byte {
	if c.load[index] == cold {
		return 0
	}
	return c.load[index]
}

// full reports whether as many slots hold calls as may, so that only those take more. over reports
// whether more than that hold calls. Wide slots do not count.
func (c *Credits) full() (full, over bool) {
	limit := max(c.most+c.loaned[OfSlots], 0)
	if c.most == 0 || len(c.load) <= limit {
		return false, false
	}
	holding := 0
	for i := range c.load {
		if c.counts(i) && !c.IsWide(uint16(i)) {
			holding++
		}
	}
	return holding >= limit, holding > limit
}

// isStrict reports whether no slot takes a call while more slots than the limit hold calls.
func (c *Credits) isStrict() bool { return c.strict || c.owes }

// isOverdue reports whether a slot that is not wide must drain, so that the shard can return a loan.
func (c *Credits) isOverdue(index uint16) bool {
	if !c.owes || c.IsWide(index) {
		return false
	}
	_, over := c.full()
	return over
}

func isHolding(load byte) bool {
	return load > 0 && load < cold || load == held && !plant.On(plant.HolderMissed)
}

// AcceptsExtra reports whether a slot with an open window can take a call that needs this very slot.
// Only a wide slot keeps to its window, because it would start the call immediately.
func (c *Credits) AcceptsExtra(index uint16, leases int, alone bool) bool {
	if c.IsWide(index) {
		return c.Accepts(index, alone)
	}
	full, _ := c.full()
	return c.Suits(index, alone) && leases < messages.MaxWindow && (leases > 0 || !full) && !c.AtCallLimit() && !c.isOverdue(index)
}

// ByHash returns the index of the slot that a hash belongs to, and skips idle spare slots. It uses
// rendezvous hashing, so few hashes move when a slot opens or closes.
func (c *Credits) ByHash(hash uint64, alone bool) (index uint16) {
	var best uint64
	for i, l := range c.load {
		score := (hash ^ uint64(i+1)*0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9
		if l != none && l != spare && score >= best && c.Suits(uint16(i), alone) {
			best, index = score, uint16(i)
		}
	}
	return index
}

// Busy returns the indexes of the slots that may hold calls.
func (c *Credits) Busy() (all []uint16) {
	for i, l := range c.load {
		if l != 0 && l != cold && l != spare && l != none {
			all = append(all, uint16(i))
		}
	}
	return all
}

// Idle returns up to limit slots that would start a call immediately and are not spare, in the order in
// which Take considers them.
func (c *Credits) Idle(limit int, alone bool) (idle []uint16) {
	for n := 0; n < len(c.load) && len(idle) < limit; n++ {
		if i := (n + c.next) % len(c.load); (c.loadOf(i) == 0 || c.load[i] < spare && c.IsWide(uint16(i))) && c.Suits(uint16(i), alone) {
			idle = append(idle, uint16(i))
		}
	}
	return idle
}

// Indexes gives the indexes that have a slot.
func (c *Credits) Indexes() (all []uint16) {
	for i, l := range c.load {
		if l != none {
			all = append(all, uint16(i))
		}
	}
	return all
}

// Load is how many calls a slot holds, if it takes another.
func (c *Credits) Load(index uint16) (leases int, open bool) {
	if int(index) >= len(c.load) || c.load[index] > spare {
		return 0, false
	}
	if c.load[index] == spare {
		return 0, true
	}
	return int(c.loadOf(int(index))), true
}

// Free says whether a slot takes another call.
func (c *Credits) Free(alone bool) bool {
	_, ok := c.least(alone)
	return ok
}

// Slots is how many slots there are, and how many of them take another call.
func (c *Credits) Slots() (all, free int) {
	for _, l := range c.load {
		if l != none {
			all++
		}
		if l <= spare {
			free++
		}
	}
	return all, free
}

// Take gives the slot that holds the fewest calls, so that a call waits behind
// another only when every slot has one, or as many as may. Among equals they take turns,
// which spreads calls over nodes. If no slot is free, the call must be a tick, and gets a beat slot.
func (c *Credits) Take(alone bool) (uint16, bool) {
	i, ok := c.least(alone)
	if ok {
		c.next = (i + 1) % len(c.load)
	} else if len(c.beat) > 0 {
		return c.beat[0], true
	}
	return uint16(i), ok
}

// TakeNear is Take with a preferred slot, which is given as its index plus 1. That slot gets the
// call if it holds at most twice as many calls as the least loaded one, or if it is wide.
func (c *Credits) TakeNear(affinity uint32, alone bool) (uint16, bool) {
	if at := int(affinity) - 1; at >= 0 && at < len(c.load) && c.load[at] < spare && c.Suits(uint16(at), alone) {
		if i, ok := c.least(alone); ok && (c.IsWide(uint16(at)) || !c.IsWide(uint16(i)) && c.loadOf(i) <= c.loadOf(at) && int(c.loadOf(at)) <= 2*int(c.loadOf(i))) {
			return uint16(at), true
		}
	}
	return c.Take(alone)
}

// TakeOwn is like TakeNear, but the preferred slot gets the call whenever it has a free credit. Its
// window already limits how long the call waits there.
func (c *Credits) TakeOwn(affinity uint32, alone bool) (uint16, bool) {
	if at := int(affinity) - 1; at >= 0 && at < len(c.load) && c.load[at] > 0 && c.load[at] < cold && c.Accepts(uint16(at), alone) {
		return uint16(at), true
	}
	return c.TakeNear(affinity, alone)
}

func (c *Credits) least(alone bool) (int, bool) {
	const (
		// A free slot with a worker has rank 0, and lower ranks come first.
		rankCold   = 1
		rankSpare  = 2
		perCall    = 3
		behindWide = perCall * spare // a call would wait in such a slot, but not in a wide one
		nobody     = 2 * behindWide
	)
	full, over := c.full()
	if over && c.isStrict() && len(c.kinds) == 0 || c.AtCallLimit() {
		return 0, false
	}
	best, at := nobody, 0
	for n := range c.load {
		i := n + c.next
		if i >= len(c.load) {
			i -= len(c.load)
		}
		rank := perCall * int(c.load[i])
		switch {
		case c.load[i] == cold:
			rank = rankCold
		case c.load[i] == spare:
			rank = rankSpare // behind those that are free, before those that are not
		case c.load[i] > spare:
			continue
		}
		switch {
		case !c.Suits(uint16(i), alone):
			continue
		case c.IsWide(uint16(i)):
		case full && rank < perCall || over && c.isStrict():
			continue
		case rank >= perCall:
			rank += behindWide
		}
		if rank < best {
			if best, at = rank, i; best == 0 {
				break
			}
		}
	}
	return at, best < nobody
}

func (c *Credits) append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(c.next))
	return append(b, c.load...)
}

func readCredits(r *codec.Reader) Credits {
	c := Credits{next: int(r.Uint())}
	c.load = append(c.load, r.Rest...)
	return c
}
