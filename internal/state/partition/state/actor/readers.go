package actor

import (
	"encoding/binary"
	"slices"
)

const (
	maxReaders = 128 // of one class
	readerSize = 8   // 48 bits of an instance's hash, and the index of a slot
)

// AddReader records that a slot has loaded an instance for a read-only call, and reports whether that
// is new. instance is a hash of the actor, its state and its code, so an outdated record matches no
// call. The oldest record is dropped at the limit. The caller saves the class.
func (c *Class) AddReader(instance uint64, slot uint16) bool {
	if slices.Contains(c.Readers(instance), slot) {
		return false
	}
	c.readers = binary.BigEndian.AppendUint64(c.readers, instance<<16|uint64(slot))
	c.readers = c.readers[max(len(c.readers)-maxReaders*readerSize, 0):]
	return true
}

// Readers returns the indexes of the slots that AddReader has recorded for an instance.
func (c *Class) Readers(instance uint64) (slots []uint16) {
	for record := range slices.Chunk(c.readers, readerSize) {
		if n := binary.BigEndian.Uint64(record); n>>16<<16 == instance<<16 {
			slots = append(slots, uint16(n))
		}
	}
	return slots
}
