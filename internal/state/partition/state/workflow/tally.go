package workflow

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// A map counts its members by outcome, so that readers need not read their calls. The counters are
// part of the open list. When the list closes, they are stored until the workflow is dropped.

// maxFailures is how many failed members of a map are remembered by index.
const maxFailures = 10

// Outcome is how the call of a step ended.
type Outcome struct {
	State messages.CallState
	Taken bool // a rerun reused its result
}

// tally counts a step that has ended, if it is a member of a map. A member that ran and finished
// costs no write: the list's other counters imply it.
func (e *Engine) tally(s Step, o Outcome) {
	if !e.state.Tallies || s.Part == e.state.Root || o.State == messages.CallState_FINISHED && !o.Taken {
		return
	}
	n := e.part(s.Part).Parent
	if e.part(n).Kind != messages.PartKind_PART_MAP {
		return
	}
	l := e.list(n)
	if l.Outcomes == nil {
		l.Outcomes = new(messages.Outcomes)
	}
	switch counts := l.Outcomes; o.State {
	case messages.CallState_FINISHED:
		counts.Taken++
	case messages.CallState_CANCELLED:
		counts.Cancelled++
	case messages.CallState_EXPIRED:
		counts.Expired++
		counts.Failures = withFailure(counts.Failures, s.Member)
	default:
		counts.Failed++
		counts.Failures = withFailure(counts.Failures, s.Member)
	}
	e.keep(listKey(e.place, n), encode(l))
}

func withFailure(failures []uint32, member uint32) []uint32 {
	at, _ := slices.BinarySearch(failures, member)
	failures = slices.Insert(failures, at, member)
	return failures[:min(len(failures), maxFailures)]
}

// keepTally stores the counters of a list that closes, if it is a map.
func (e *Engine) keepTally(n uint32, l *messages.OpenList) {
	if e.state.Tallies && e.part(n).Kind == messages.PartKind_PART_MAP {
		put(e.tx, key(tallies, e.place, n), &messages.OpenList{Next: l.Next, Ended: l.Ended, Failed: l.Failed, Outcomes: l.Outcomes})
	}
}

// counters returns the counters of a map, or nil if it has not started.
func (e *Engine) counters(n uint32) (l *messages.OpenList, open bool) {
	if l := e.list(n); l != nil {
		return l, true
	}
	value, ok := e.tx.Get(key(tallies, e.place, n))
	if !ok {
		return nil, false
	}
	l = new(messages.OpenList)
	decode(value, l)
	return l, false
}
