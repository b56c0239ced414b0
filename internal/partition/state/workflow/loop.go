package workflow

import "github.com/elasticcode/flow/messages"

// A step in the last place may answer with another workflow. This one has nothing left to do
// then but to wait, so it ends, and the other takes its place as the next round of a loop.

// inherited is the number of the alarm that earlier rounds have left: no part has it.
const inherited = last - 1

// Legacy is what a round leaves to the next.
type Legacy struct {
	paused, rested int64
	limit          *messages.Alarm // the time-out around its last step that is over first; nil: there is none
}

// Paused says whether the next round begins held back.
func (l *Legacy) Paused() bool { return l.paused != 0 }

// isLast says whether the workflow has nothing to do after a part, however that ends.
func (e *Engine) isLast(n uint32) bool {
	for ; n != e.state.Root; n = e.part(n).Parent {
		p := e.part(n)
		switch around := e.part(p.Parent); around.Kind {
		case messages.PartKind_PART_PIPELINE, messages.PartKind_PART_OR_ELSE, messages.PartKind_PART_LIMIT:
			if p.End < around.End {
				return false
			}
		default:
			return false
		}
	}
	return e.state.OnError == 0
}

// Pass tells that the step in the last place has answered with the next round. One that was
// stopped, or has ended before, changes nothing.
func (e *Engine) Pass(step Step) Out {
	if !e.take(step) {
		return Out{}
	}
	e.state.Ended++
	e.out.End = &End{Legacy: &Legacy{paused: e.state.Paused, rested: e.state.Rested, limit: e.firstLimit()}}
	e.over()
	return e.save()
}

// firstLimit is the time-out that is over first. All that are set lie around the last step.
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

// Succeed is Start for a workflow that takes the place of a round.
func (e *Engine) Succeed(l *Legacy, input []byte) Out {
	e.state.Paused, e.state.Rested = l.paused, l.rested
	if l.limit != nil {
		e.keepAlarm(inherited, l.limit)
	}
	return e.Start(input)
}

// Opening gives up to most steps that a tree is certain to begin with, and that get what comes
// into it. What a map does is not among them.
func Opening(parts []*messages.Part, most int) (steps []uint32) {
	for next := []uint32{0}; len(next) > 0 && len(steps) < most; next = next[1:] {
		switch n, p := next[0], parts[next[0]]; {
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
