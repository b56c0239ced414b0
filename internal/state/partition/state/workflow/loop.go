package workflow

import "github.com/elasticcode/flow/messages"

// The last step of a workflow can return another workflow. The first workflow would then only wait,
// so it ends, and the new one replaces it as the next round of a loop.

// inherited is the number of the alarm inherited from earlier rounds. No part has this number.
const inherited = last - 1

// Carryover is the state that a round passes to the next.
type Carryover struct {
	paused, pausedFor int64
	limit             *messages.Alarm // the earliest timeout around the last step, or nil
}

// Paused reports whether the next round starts paused.
func (l *Carryover) Paused() bool { return l.paused != 0 }

// isLast reports whether the workflow has nothing to do after a part, whatever its outcome.
func (e *Engine) isLast(n uint32) bool {
	for ; n != e.state.Root; n = e.part(n).Parent {
		p := e.part(n)
		switch around := e.part(p.Parent); around.Kind {
		case messages.PartKind_PART_PIPELINE, messages.PartKind_PART_OR_ELSE, messages.PartKind_PART_LIMIT:
			if p.End < around.End {
				return false
			}
		case messages.PartKind_PART_SWITCH:
			if p.Index == 0 {
				return false
			}
		default:
			return false
		}
	}
	return e.state.OnError == 0
}

// Pass handles a last step that returned the next round. It ignores a step that was stopped or has
// already ended.
func (e *Engine) Pass(step Step) Out {
	if !e.take(step) {
		return Out{}
	}
	e.state.Ended++
	e.out.End = &End{Carryover: &Carryover{paused: e.state.Paused, pausedFor: e.state.Rested, limit: e.firstLimit()}}
	e.over()
	return e.save()
}

// firstLimit returns the earliest timeout. All active timeouts enclose the last step.
func (e *Engine) firstLimit() (first *messages.Alarm) {
	if !e.state.Keeps {
		return nil
	}
	for k, value := range all(e.tx, alarms, e.place) {
		a := new(messages.Alarm)
		decode(value, a)
		if n := numberIn(k, alarms); n != inherited {
			a.Limit = e.part(n).Time
		}
		if first == nil || a.At-a.Rested < first.At-first.Rested {
			first = a
		}
	}
	return first
}

// Succeed is Start for a workflow that replaces a round.
func (e *Engine) Succeed(l *Carryover, input []byte) Out {
	e.state.Paused, e.state.Rested = l.paused, l.pausedFor
	if l.limit != nil {
		e.keepAlarm(inherited, l.limit)
	}
	return e.Start(input)
}

// Opening returns up to most steps that are certain to run first and to receive the tree's input.
// It omits the bodies of maps.
func Opening(parts []*messages.Part, most int) (steps []uint32) {
	for next := []uint32{0}; len(next) > 0 && len(steps) < most; next = next[1:] {
		switch n, p := next[0], parts[next[0]]; {
		case p.Evaluation != nil: // what runs next depends on its result
		case p.Kind == messages.PartKind_PART_STEP:
			steps = append(steps, n)
		case p.Kind == messages.PartKind_PART_PARALLEL:
			for i := n + 1; i < p.End; i = parts[i].End {
				next = append(next, i)
			}
		case p.Members > 0 && p.Kind != messages.PartKind_PART_MAP:
			next = append(next, n+1)
		}
	}
	return steps
}
