package workflow

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// reader returns a read-only engine for a workflow.
func reader(view kv.View, place uint64) *Engine {
	return &Engine{tx: readOnly{view}, place: place, state: Load(view, place), pages: map[uint32][]*messages.Part{}}
}

// Progress counts the ended steps and the known steps. It also returns, by path, how many members
// each open list has yet to start; a running sleep is included with 0. It reads no calls. A map
// counts as one step until its input is known.
func Progress(view kv.View, place uint64) (*messages.Progress, map[string]uint32) {
	e := reader(view, place)
	progress, toCome := &messages.Progress{Done: e.state.Ended, Total: e.state.Begun}, map[string]uint32{}
	if e.state.Step != 0 {
		progress.Total += e.stepsBehind(e.state.Step - 1)
	}
	for k, value := range all(view, lists, place) {
		n, l := numberIn(k, lists), new(messages.OpenList)
		decode(value, l)
		toCome[e.path(Step{Part: n})] = l.Members - l.Next
		progress.Total += e.stepsLeft(n, l) + e.stepsBehind(n)
	}
	for _, a := range Alarms(view, place) {
		if a.Part != inherited && e.part(a.Part).Kind == messages.PartKind_PART_SLEEP {
			toCome[e.path(Step{Part: a.Part})] = 0
		}
	}
	return progress, toCome
}

// stepsLeft counts the steps of an open list that have not started. Nested open lists count their
// own.
func (e *Engine) stepsLeft(n uint32, l *messages.OpenList) uint64 {
	if e.part(n).Kind == messages.PartKind_PART_MAP {
		return uint64(l.Members - l.Next)
	}
	left := e.stepsIn(l.Part, e.part(n).End)
	for _, c := range e.cells(n) {
		if c.kind == runs {
			left += e.stepsBehind(c.part)
		}
	}
	return left
}

// stepsBehind counts the steps after a part, up to the end of the enclosing list member.
func (e *Engine) stepsBehind(n uint32) (steps uint64) {
	for ; n != e.state.Root; n = e.part(n).Parent {
		switch around := e.part(e.part(n).Parent); around.Kind {
		case messages.PartKind_PART_PARALLEL:
			return steps
		case messages.PartKind_PART_PIPELINE:
			steps += e.stepsIn(e.part(n).End, around.End)
		}
	}
	return steps
}

// stepsIn counts the steps of a range of parts, without those that only run after a failure.
func (e *Engine) stepsIn(from, to uint32) (steps uint64) {
	for n := from; n < to; {
		switch p := e.part(n); {
		case p.Index == 1 && e.part(p.Parent).Kind == messages.PartKind_PART_OR_ELSE:
			n = p.End
		case p.Evaluation.GetHidden():
			n++
		case p.Kind == messages.PartKind_PART_SWITCH: // its steps are not known until it has chosen
			n = p.End
		case p.Kind == messages.PartKind_PART_STEP, p.Kind == messages.PartKind_PART_MAP, p.Kind == messages.PartKind_PART_SLEEP, p.Kind == messages.PartKind_PART_EVENT:
			steps, n = steps+1, p.End
		default:
			n++
		}
	}
	return steps
}
