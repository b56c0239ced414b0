package workflow

import (
	"iter"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// A workflow that runs another one again takes over what had finished there: the results of
// calls from these calls, and what has no call from the notes that each workflow keeps of
// itself: answers to events, and failures that another part has dealt with. Nothing is taken
// of the part that it is to begin with, nor of what follows from that.

// note keeps how a part has ended for whoever runs the workflow again.
func (e *Engine) note(n, i uint32, c cell) {
	e.values.Name(c.refs())
	e.tx.Set(noteKey(e.place, n, i), c.bytes())
}

// before gives how a part ended in the workflow that this one runs again.
func (e *Engine) before(n uint32) (c cell, ok bool) {
	if e.state.Old == 0 || e.again(n, 0) {
		return c, false
	}
	return e.noted(n, 0)
}

// failedBefore gives the failure that a list kept of a member, which is a part or, of a map,
// has none of its own.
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

// MostPast bounds the workflows that one takes over from.
const MostPast = 16

// Past gives the state of a rerun, and those of the reruns before it, which may not have got as far as the workflows that
// they ran again. It ends at one that began at a part: what follows that is meant to be done anew.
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

// from is the part that the workflow begins with, if it does not run only what has not
// finished; nil: it does.
func (e *Engine) from() *messages.Place {
	if places := e.state.GetRerun().GetFrom(); len(places) > 0 {
		return places[0]
	}
	return nil
}

// again says whether a part is to be done again though it had ended: it is the one to begin
// with, lies in it or around it, or follows from it. i is the member that is meant if it is
// what a map does for each element.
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

// follows says whether a part gets what another one before it gives, by however many
// between them.
func (e *Engine) follows(first, n uint32) bool {
	for n != e.state.Root {
		n = e.part(n).Parent
		if p := e.part(n); n <= first && first < p.End {
			return p.Kind == messages.PartKind_PART_PIPELINE || p.Kind == messages.PartKind_PART_OR_ELSE
		}
	}
	return false
}

// takes says what a step may take over; nil: nothing. With a place to begin with, the step is
// a map's member that is a workflow: that one is not done, but begins there.
func (e *Engine) takes(s Step) *messages.Rerun {
	r, from := e.state.Rerun, e.from()
	switch {
	case r == nil:
		return nil
	case from == nil || !e.again(s.Part, s.Member):
		return &messages.Rerun{Of: r.Of}
	case len(r.From) > 1 && from.Member == s.Member+1 && from.Part == e.part(s.Part).Parent:
		return &messages.Rerun{Of: r.Of, From: r.From[1:], Input: r.Input}
	}
	return nil
}

// comes is what comes into a part, or a member of a map: what came, or what the workflow
// was given to begin with there.
func (e *Engine) comes(n, member uint32, input []byte) []byte {
	r := e.state.Rerun
	if r == nil || r.Input == nil || len(r.From) != 1 || r.From[0].Part != n || r.From[0].Member != member {
		return input
	}
	return r.Input
}

// skips gives the member of a part to begin with at once, since what comes into the part to
// begin with is given: nobody needs what leads there, unless a list around that part gives it
// to others too.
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

// Taken gives the steps whose results a workflow takes over from one that failed at a part, in
// reading order: those that it cannot do without. Of lists that went on with failures, of maps, and
// where one part has another in its place, nobody can tell without looking which steps ended.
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
		case p.Kind == messages.PartKind_PART_MAP, p.Kind == messages.PartKind_PART_OR_ELSE, p.Errors != "":
			if p.End <= failed {
				n = p.End - 1
			}
		case p.Kind == messages.PartKind_PART_STEP && e.follows(n, failed):
			steps = append(steps, n)
		}
	}
	return steps
}

// Takes lets the workflow at a place take over from one that has ended. old is 0 if that one is
// not stored.
func Takes(tx kv.Tx, values Values, place, old uint64, r *messages.Rerun) {
	s := Load(tx, place)
	s.Rerun, s.Old = r, old
	values.Name(messages.References(r.Input))
	put(tx, stateKey(place), s)
}

// RunsAgain notes what runs the workflow at a place again.
func RunsAgain(tx kv.Tx, place uint64, by []byte) {
	s := Load(tx, place)
	s.Again = by
	put(tx, stateKey(place), s)
}
