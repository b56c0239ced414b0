// Package contract declares what a node's agent sends to workers, and what it receives from them.
// Package agent uses workers, and package worker implements them. Neither imports the other.
package contract

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// Worker is one process that runs a processor's code. No method blocks: Send
// queues, Recall takes up to a millisecond, and the end of the process is told by the event Exited.
type Worker interface {
	Send(...Work) error                            // to be run in this order
	Recall() int                                   // takes back what has not begun, the latest that were sent: so many will never run
	Resume()                                       // answers Wants
	Appended(call messages.CallID, attempt uint32) // responds to an Append whose runner waits
	Terminate(grace time.Duration)                 // SIGTERM, and SIGKILL to all its processes after grace
	Kill()
	// Fence has the worker killed at the deadline, even if the node's process is frozen by then. It
	// replaces the previous deadline, and the zero time removes it.
	Fence(deadline time.Time)
	PID() int
	Dir() string
	// Used gives the bytes of memory that the worker and what it started have, and the CPU time that they took.
	Used() (memory int64, cpu time.Duration)
	// Printed gives what the running attempt has printed so far.
	Printed(*messages.PrintedQuery) *messages.PrintedAnswer
}

// SharedProcess describes a process that runs the calls of wide slots.
type SharedProcess struct {
	PID       int
	Dir       string
	Commit    string
	Running   int   // the calls that have started and not completed
	Completed int64 // the calls that have completed
	Computing bool  // it starts calls slowly or not at all, or has recently used over half a CPU

	Stuck []*messages.StuckCall // only the node's own process has any

	Used func() (memory int64, cpu time.Duration) // as in Worker
}
