package replica

import (
	"fmt"
	"sync/atomic"
)

// Progress is how far a replica has come since it was opened.
type Progress struct {
	Goal    atomic.Uint64 // what the group had committed after that; 0: not known
	Reached atomic.Bool   // and it is applied
	Known   atomic.Bool   // and the group's living voters know of this boot
	Settled atomic.Bool   // the meta group's replica has caught up, and may decide requests
	Resumed atomic.Bool   // the meta group's replica may decide requests with the state of its last boot
}

// Current says whether the replica has applied all that its group had committed
// at some moment since it was opened. Before, it may be as of long ago.
func (r *Replica) Current() bool { return r.Progress.Reached.Load() }

// Pending says what a replica still has to do; "": nothing.
func (r *Replica) Pending() string {
	goal := r.Progress.Goal.Load()
	switch {
	case r.Progress.Known.Load():
		return ""
	case r.Current():
		return "waiting for the other voters to record this boot"
	case goal == 0:
		return "waiting for the leader's commit index"
	default:
		return fmt.Sprintf("the replica has applied entry %d of %d", r.Applied(), goal)
	}
}
