package worker

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// SharedProcess describes a process of a pool that has Sharing.Processes.
type SharedProcess struct {
	PID       int
	Dir       string
	Commit    string
	Running   int   // the calls that have started and not completed
	Completed int64 // the calls that have completed
	Computing bool  // it starts calls slowly or not at all, or has recently used over half a CPU

	Stuck []*messages.StuckCall // only an InProcess has any

	Used func() (memory int64, cpu time.Duration) // as in Process
}
