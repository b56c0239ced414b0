package messages

import "time"

// Limits of a processor's lost_after.
const (
	MinLostAfter = 10 * time.Second
	MaxLostAfter = time.Hour
)

// SessionsPerBoot is how many session numbers belong to each boot of a node.
const SessionsPerBoot = 1 << 16

// SessionState is what a partition stores about a node's session.
type SessionState struct {
	Level    uint32 // the partition's feature level
	Order    uint64 // the number of the partition's latest lease
	Open     bool
	Expiries uint64 // how often ExpireSlots has changed the session's slots
}

// SlotState is what a partition's leader needs to know to expire a slot.
type SlotState struct {
	Slot      string
	Accepts   bool          // its window is open
	LostAfter time.Duration // 0 if the slot does not fence its attempts
	Leases    int
	Call      []byte // of its first lease, if it has one
	Attempt   uint32
	Age       time.Duration // of its running attempt, or 0
	Wide      bool          // this is one lease of a wide slot, which has a state for each
}
