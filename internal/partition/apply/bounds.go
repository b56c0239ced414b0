package apply

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// Bounds of one command's work, so that none of them stalls the partition. What
// is left over is done by the next Tick, for which a timer is set at once.
const (
	MaxWork   = 256  // timers fired by one Tick, or calls ended at a time by a removal
	MaxLeases = 1024 // calls leased by one command
)

// MaxID bounds names that become parts of keys.
const MaxID = 255

// Remembered is how long after its making a key is sure to be known. A key made
// earlier that is not known may have been forgotten, and is refused.
const Remembered = 24 * time.Hour

// MaxDelay bounds delays that are configured.
const MaxDelay = 10 * 365 * 24 * time.Hour

// What a refused sender is told to wait before it tries again.
const (
	FullRetry    = 200 * time.Millisecond // a mailbox is full
	UnknownRetry = 200 * time.Millisecond // the configuration is on its way
)

// Limits on unfinished uploads: large values that were sent and that nothing has named yet.
const (
	UnnamedFor = messages.ValueKept
	MaxUnnamed = 1 << 30 // bytes of a partition
	ValueRetry = time.Second
)

// A value that has lost its last name is deleted when both of these periods have passed. They let
// a client finish reading a result whose call retention has just dropped.
const (
	ReleasedFor = 5 * time.Second  // since it lost the name
	ReadableFor = 20 * time.Second // since it last got one
)

// Micros turns a configured number of milliseconds into microseconds.
func Micros(milliseconds int64) int64 {
	return min(max(milliseconds, 0), MaxDelay.Milliseconds()) * 1000
}
