package leader

import (
	"sync/atomic"

	"github.com/elasticcode/flow/messages"
)

// Counts is what a partition has done while this node led it, since the node
// started.
type Counts struct {
	Finished, Failed, Cancelled, Expired uint64 // calls, by the state in which they ended
	Started                              uint64 // attempts
	Repeated                             uint64 // of those, the ones after one that failed, or lost its worker or node
}

// Counts gives the partition's counts.
func (p *Partition) Counts() Counts {
	c := &p.counts
	return Counts{Finished: c.finished.Load(), Failed: c.failed.Load(), Cancelled: c.cancelled.Load(), Expired: c.expired.Load(),
		Started: c.started.Load(), Repeated: c.repeated.Load()}
}

// ended counts a call. What waited at a gate has ends of its own, but is no call:
// it has no place among them, or the end is that of the call that it is part of.
// A draft is not counted, so that its failure raises no alert.
func (c *Counts) ended(end *messages.Call) {
	if end.Seq == 0 || len(end.Joined) > 0 || end.IsDraft() {
		return
	}
	switch end.State {
	case messages.CallState_FINISHED:
		c.Finished++
	case messages.CallState_FAILED:
		c.Failed++
	case messages.CallState_CANCELLED:
		c.Cancelled++
	case messages.CallState_EXPIRED:
		c.Expired++
	}
}

// started counts an attempt. One that a slot gave back was counted when it was
// leased first: as a rule it had not begun.
func (c *Counts) started(s *messages.Start) {
	switch s.Again {
	case messages.Again_AGAIN_RELEASED:
		return
	case messages.Again_AGAIN_REPEATED:
		c.Repeated++
	}
	c.Started++
}

// counts are Counts that others may read: the log adds to them once an entry.
type counts struct{ finished, failed, cancelled, expired, started, repeated atomic.Uint64 }

func (c *counts) add(more *Counts) {
	for _, n := range [...]struct {
		to   *atomic.Uint64
		more uint64
	}{{&c.finished, more.Finished}, {&c.failed, more.Failed}, {&c.cancelled, more.Cancelled}, {&c.expired, more.Expired},
		{&c.started, more.Started}, {&c.repeated, more.Repeated}} {
		if n.more > 0 {
			n.to.Add(n.more)
		}
	}
}
