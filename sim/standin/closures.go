package standin

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// This file has the steps of durable functions. In this package, a Step is a statement of a program,
// so they are called closures.

// closureFailsOneIn is how often an attempt of a closure raises.
const closureFailsOneIn = 4

// silentClosure is the name of the closures that emit no items, so that their slots can claim the next turn.
const silentClosure = "shop.step"

// sequence submits a call that runs closures one after another. It usually disturbs the call, so that a
// claim is refused.
func (g *generator) sequence() {
	steps := make([]Step, 3+g.rng.IntN(4))
	for i := range steps {
		if steps[i] = (Step{Do: doGather, Target: silentClosure, Count: 1, Closure: true}); g.oneIn(4) {
			steps[i].Do, steps[i].Millis = doRace, g.millis(150)
		}
	}
	call := g.submit(pick(g, Processors...)+".saga", keys[0], steps)
	switch verb := pick(g, Cancel, Cancel, ForceCancel, Answer, Pause, ""); verb {
	case Answer:
		g.add(200, Action{Verb: verb, Call: call, Target: events[0], Answer: "answer"})
	case Pause:
		g.add(200, Action{Verb: verb, Call: call})
		g.add(50, Action{Verb: Resume, Call: call})
	case Cancel, ForceCancel:
		g.add(200, Action{Verb: verb, Call: call})
	}
}

// requestClosure requests a step whose result depends on all that the program has observed.
func (in *instance) requestClosure(s Step) {
	r := &messages.Request{Kind: messages.RequestKind_REQUEST_STEP, Target: s.Target}
	in.request(r, "step\n"+s.Target)
	in.closures[r.Number] = encode(fmt.Sprint(in.seen, "/", r.Number))
	in.open, in.items = append(in.open, r.Number), append(in.items, encode("turn/"+in.seen))
}

// ClosureResult returns the result of a step that the last of a round's committed turns has requested.
func ClosureResult(turns []*messages.Start, request uint32) []byte {
	in := newInstance(turns[0])
	for _, s := range turns {
		in.start = s
		in.run(s.Turn.Turn)
	}
	return in.closures[request]
}

// closure runs an attempt of a step. It uses the parent's cached instance if that has run the step's turn
// as it was committed, and otherwise replays the parent.
func (r *Runner) closure(s *messages.Start) Attempt {
	id, t := messages.CallIDFrom(s.Call), s.Turn
	if t == nil {
		return Attempt{End: stall("the parent's round is over")}
	}
	in := r.cached[s.JournalCall()]
	if in == nil || in.start.Turn.Round != t.Round || in.closures[t.Step.Request] == nil || in.turns < t.Turn.Number && in.tag != t.Tag {
		if in = r.cached[id]; in == nil {
			if len(t.History) == 0 || t.History[0].Number != 1 {
				return Attempt{Miss: 1}
			}
			in = newInstance(s)
		}
		delete(r.cached, id)
		for _, recorded := range t.History {
			if recorded.Number == in.turns+1 && !in.replay(recorded) {
				return Attempt{End: stall(fmt.Sprintf("turn %d differs from its record", recorded.Number))}
			}
		}
		if in.turns+1 < t.Turn.Number {
			r.cached[id] = in
			return Attempt{Miss: in.turns + 1}
		}
	}
	a := Attempt{End: &messages.Complete{Outcome: messages.Outcome_OK, Result: in.closures[t.Step.Request]}}
	if a.End.Result == nil {
		return Attempt{End: stall(fmt.Sprintf("request %d is not an open step", t.Step.Request))}
	}
	for i := range r.rng.IntN(3) {
		a.Appends = append(a.Appends, Append{Item: encode(fmt.Sprintf("step/%d/%d/%d", t.Step.Request, s.Attempt, i))})
	}
	if in.requests[t.Step.Request-1].Target == silentClosure {
		a.Appends = nil
	}
	if r.rng.IntN(closureFailsOneIn) == 0 {
		a.End = &messages.Complete{Outcome: messages.Outcome_EXCEPTION, Failure: &messages.Failure{Type: "RuntimeError", Message: "injected failure"}}
	}
	return a
}
