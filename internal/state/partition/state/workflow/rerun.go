package workflow

import (
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// A rerun reuses what finished in the original workflow. Results come from the original calls.
// Event answers and handled failures have no call, so they come from notes that each workflow
// stores. The part from which the rerun starts, and everything that depends on it, is not reused.

// note stores the outcome of a part for later reruns.
func (e *Engine) note(n, i uint32, c cell) {
	e.values.Name(c.refs())
	e.tx.Set(noteKey(e.place, n, i), c.bytes())
}

// before returns the outcome of a part in the workflow that this one reruns.
func (e *Engine) before(n uint32) (c cell, ok bool) {
	if e.state.Old == 0 || e.again(n, 0) {
		return c, false
	}
	return e.noted(n, 0)
}

// failedBefore returns the failure that a list stored for a member. A member of a map has no part
// of its own.
func (e *Engine) failedBefore(list, i, part uint32) (c cell, ok bool) {
	if e.state.Old == 0 || e.part(list).Errors != tree.Collect || e.again(part, i) {
		return c, false
	}
	return e.noted(list, i)
}

func (e *Engine) noted(n, i uint32) (c cell, ok bool) {
	for old := range Past(e.tx, e.state, e.Level) {
		if value, ok := e.tx.Get(noteKey(old.Old, n, i)); ok {
			return readCell(value), true
		}
	}
	return c, false
}

// MostPast limits the chain of workflows whose results a rerun reuses.
const MostPast = 16

// Past returns the state of a rerun and of the reruns before it, which may have stopped earlier
// than the workflows that they reran. The chain ends at a rerun that started from a given part,
// because what follows that part must run again.
func Past(view kv.View, s *messages.WorkflowState, level uint32) iter.Seq[*messages.WorkflowState] {
	return func(yield func(*messages.WorkflowState) bool) {
		for range MostPast {
			if s.Old == 0 || !yield(s) || level < messages.LevelEarlier || !Known(view, s.Old) {
				return
			}
			if s = Load(view, s.Old); len(s.GetRerun().GetFrom()) > 0 {
				return
			}
		}
	}
}

// from returns the part from which the rerun starts, or nil if it runs only what did not finish.
func (e *Engine) from() *messages.Place {
	if places := e.state.GetRerun().GetFrom(); len(places) > 0 {
		return places[0]
	}
	return nil
}

// again reports whether an ended part must run again: it is the starting part, is inside or around
// it, or depends on it. For the body of a map, i is the member.
func (e *Engine) again(n, i uint32) bool {
	from := e.from()
	if from == nil {
		return false
	}
	p, first := e.part(n), e.part(from.Part)
	switch {
	case from.Part <= n && n < first.End:
		return from.Member == 0 || from.Member == i+1 || n == from.Part
	case n < from.Part && from.Part < p.End:
		return p.Kind != messages.PartKind_PART_OR_ELSE || from.Part < e.part(n+1).End
	}
	return from.Part < n && e.follows(from.Part, n)
}

// follows reports whether a part depends, directly or indirectly, on the result of an earlier part.
func (e *Engine) follows(first, n uint32) bool {
	for n != e.state.Root {
		n = e.part(n).Parent
		if p := e.part(n); n <= first && first < p.End {
			return p.Kind == messages.PartKind_PART_PIPELINE || p.Kind == messages.PartKind_PART_OR_ELSE
		}
	}
	return false
}

// takes returns what a step can reuse, or nil. If the result has a starting part, the step is a map
// member that is a workflow, and it reruns from that part.
func (e *Engine) takes(s Step) *messages.Rerun {
	r, from := e.state.Rerun, e.from()
	switch {
	case r == nil, e.part(s.Part).Evaluation != nil: // expressions have no effects, so they are evaluated again
		return nil
	case from == nil || !e.again(s.Part, s.Member):
		return &messages.Rerun{Of: r.Of}
	case len(r.From) > 1 && from.Member == s.Member+1 && from.Part == e.part(s.Part).Parent:
		return &messages.Rerun{Of: r.Of, From: r.From[1:], Input: r.Input}
	}
	return nil
}

// inputFor returns the input of a part or map member: the normal input, or the value given for the
// rerun's starting part.
func (e *Engine) inputFor(n, member uint32, input []byte) []byte {
	r := e.state.Rerun
	if r == nil || r.Input == nil || len(r.From) != 1 || r.From[0].Part != n || r.From[0].Member != member {
		return input
	}
	return r.Input
}

// skips returns the member to jump to when the input of the starting part is given. The parts
// before it are not needed, unless an enclosing list also passes their result to other members.
func (e *Engine) skips(n uint32) (member uint32, ok bool) {
	r, p := e.state.Rerun, e.part(n)
	if r == nil || r.Input == nil || len(r.From) != 1 || r.From[0].Member != 0 || r.From[0].Part <= n || r.From[0].Part >= p.End {
		return 0, false
	}
	for around := e.part(r.From[0].Part).Parent; around != n; around = e.part(around).Parent {
		if e.part(around).Kind == messages.PartKind_PART_PARALLEL {
			return 0, false
		}
	}
	for member = n + 1; e.part(member).End <= r.From[0].Part; {
		member = e.part(member).End
	}
	return member, true
}

// Taken returns, in preorder, the steps whose results are required to rerun a workflow that failed
// at a part. It omits maps, switches, parts with or_else and lists that continue after failures,
// because the tree alone does not show which of their steps ended.
func Taken(parts []*messages.Part, r *messages.Rerun, failed uint32) (steps []uint32) {
	e := &Engine{state: &messages.WorkflowState{Rerun: r}, pages: map[uint32][]*messages.Part{}}
	for from := 0; from < len(parts); from += pageParts {
		e.pages[uint32(from/pageParts)] = parts[from:min(from+pageParts, len(parts))]
	}
	if from := e.from(); from != nil {
		failed = from.Part
	}
	for n := uint32(0); n < failed && r.Input == nil; n++ {
		switch p := parts[n]; {
		case p.Kind == messages.PartKind_PART_MAP, p.Kind == messages.PartKind_PART_OR_ELSE, p.Kind == messages.PartKind_PART_SWITCH, p.Errors != "":
			if p.End <= failed {
				n = p.End - 1
			}
		case p.Kind == messages.PartKind_PART_STEP && p.Evaluation == nil && e.follows(n, failed):
			steps = append(steps, n)
		}
	}
	return steps
}

// Takes makes the workflow at a position reuse the results of an ended one. old is 0 if that one is
// not stored.
func Takes(tx kv.Tx, values Values, place, old uint64, r *messages.Rerun) {
	s := Load(tx, place)
	s.Rerun, s.Old = r, old
	values.Name(messages.References(r.Input))
	put(tx, stateKey(place), s)
}

// RunsAgain records the rerun of the workflow at a position.
func RunsAgain(tx kv.Tx, place uint64, by []byte) {
	s := Load(tx, place)
	s.Again = by
	put(tx, stateKey(place), s)
}
