package standin

import "github.com/elasticcode/flow/messages"

// RunsAhead reports whether a socket has run_ahead. The other processor's actors run without it.
func (s Socket) RunsAhead() bool {
	f, _ := Find(s.Function)
	return f.Kind.Method() && s.Processor() == "bank"
}

// link is what an actor's last method with run_ahead has left.
type link struct {
	attempt, tag string
	state        []byte
}

// loadOneIn is how often a method reports a load time, which gives its class homes or takes them away.
const loadOneIn = 10

// chained runs a method that is not durable. It returns nil if it lacks the state that the method follows.
func (r *Runner) chained(s *messages.Start, fails bool) *messages.Complete {
	from := link{tag: s.StateTag, state: s.State}
	if s.After != "" {
		if from = r.chains[s.ActorId]; from.attempt != s.After {
			return nil
		}
	}
	end := method(s, from.state)
	if s.After != "" {
		end.Changes.Base = &from.tag
	}
	if end.Changes != nil && r.rng.IntN(loadOneIn) == 0 {
		end.Changes.LoadTime = 1 + r.rng.Int64N(4*messages.SlowLoad.Milliseconds())
	}
	if s.RunAhead {
		left := link{messages.StateTag(messages.CallIDFrom(s.Call), s.Attempt), from.tag, from.state}
		if !fails {
			left.tag, left.state = left.attempt, end.Changes.State
		}
		r.chains[s.ActorId] = left
	}
	return end
}

// burst keeps an actor that runs ahead busy, and cancels some of its calls while others follow them.
func (g *generator) burst() {
	id := pick(g, keys[0], keys[1], Notifying, Notifying)
	for range 4 + g.rng.IntN(6) {
		g.add(1, Action{Verb: Submit, Target: "bank." + Transfer, Calls: []*messages.Arguments{arguments(g.transfer(id)...)}})
	}
	for call := range len(g.actions) {
		if g.oneIn(2) {
			g.add(5, Action{Verb: Cancel, Call: call})
		}
	}
}
