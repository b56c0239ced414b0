package messages

import "time"

const (
	// LevelHomes keeps the calls of an actor with a slow constructor on one slot.
	LevelHomes = 11
	// LevelRunAhead adds the setting run_ahead.
	LevelRunAhead = 11
	// LevelReaderSlots sends a read-only call to any slot that has loaded its actor, not only to the home.
	LevelReaderSlots = 12
)

const (
	// MaxRunAhead is the number of an actor's methods that can be uncommitted at the same time.
	MaxRunAhead = 64
	// SlowLoad is the duration of a constructor above which its actors have homes.
	SlowLoad = 5 * time.Millisecond
	// MaxHomeWait limits how long a call waits for its actor's home.
	MaxHomeWait = 10 * time.Minute
)
