package audit

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// standIn identifies what a gate's input has received instead of a call's result.
type standIn struct{ call, socket, input string }

func isPlaceholder(a *messages.Arrival) bool { return a.Placeholder != nil }

// origin returns the first call of a chain of failures.
func origin(m *messages.Call) string {
	if len(m.Replaces) > 0 {
		return string(m.Replaces)
	}
	return string(m.Id)
}

// inputsAfter returns the inputs that a socket's results reach, of those that are joined oldest first. It
// follows no plug twice.
func (p Plan) inputsAfter(source *Socket, seen map[string]bool) (inputs []standIn) {
	for _, plug := range source.Plugs {
		if plug.Type != "RESULT" || seen[plug.ID] {
			continue
		}
		seen[plug.ID] = true
		if target := p[plug.Target]; len(target.Inputs) <= 1 {
			inputs = append(inputs, p.inputsAfter(target, seen)...)
		} else if !target.byRun(plug.Argument) {
			inputs = append(inputs, standIn{socket: target.ID, input: plug.Argument})
		}
	}
	return inputs
}

// placeholders checks that each call without a result has kept its position at the gates behind it, and that
// no other call has a placeholder.
func (c *check) placeholders(r Records) {
	received := map[standIn]bool{}
	for _, a := range r.Arrivals {
		at := standIn{string(a.Replaces), a.Socket, a.Input}
		if isPlaceholder(a) && !received[at] && c.missed(a) {
			c.due[messages.CallIDFrom(a.Id)] = true
		}
		received[at] = true
	}
	for _, m := range r.Calls {
		if source := c.plan[m.Socket]; r.HasPlaceholders && source != nil && m.State > messages.CallState_FINISHED && firesPlugs(m) {
			for _, at := range c.plan.inputsAfter(source, map[string]bool{}) {
				if at.call = origin(m); !received[at] {
					c.say("call %s of %s is %s, but the gate of %s has no placeholder for %s", messages.CallIDFrom(m.Id), source.Name, m.State, c.name(at.socket), at.input)
				}
			}
		}
	}
}

// isBehindGate reports whether a socket's results reach an input through another gate. That gate chooses
// the origin of the placeholders that it passes on.
func (p Plan) isBehindGate(source *Socket, a *messages.Arrival, seen map[string]bool) bool {
	for _, plug := range source.Plugs {
		if plug.Type != "RESULT" || seen[plug.ID] {
			continue
		}
		seen[plug.ID] = true
		target := p[plug.Target]
		passesOn := len(target.Inputs) > 1 && (target.byRun(plug.Argument) || a.Placeholder.Dropped)
		if passesOn && slices.Contains(p.inputsAfter(target, map[string]bool{}), standIn{socket: a.Socket, input: a.Input}) || p.isBehindGate(target, a, seen) {
			return true
		}
	}
	return false
}

// missed reports whether a placeholder stands for a call whose result would have reached its input.
func (c *check) missed(a *messages.Arrival) bool {
	m := c.calls[messages.CallIDFrom(a.Placeholder.Call)]
	if m == nil || m.State <= messages.CallState_FINISHED {
		return false
	}
	return c.plan.isBehindGate(c.plan[m.Socket], a, map[string]bool{}) || origin(m) == string(a.Replaces) &&
		slices.Contains(c.plan.inputsAfter(c.plan[m.Socket], map[string]bool{}), standIn{socket: a.Socket, input: a.Input})
}

// isGivenUp reports whether a set has a dropped placeholder, or only the placeholders of cancelled calls.
func isGivenUp(set []*messages.Arrival) bool {
	return slices.ContainsFunc(set, func(a *messages.Arrival) bool { return a.Placeholder.GetDropped() }) ||
		!slices.ContainsFunc(set, func(a *messages.Arrival) bool { return a.Placeholder.GetState() != messages.CallState_CANCELLED })
}

// dropped checks that a set has left its gate without a call.
func (c *check) dropped(s *Socket, set []*messages.Arrival) {
	for _, a := range set {
		switch {
		case isPlaceholder(a) && a.State != messages.ArrivalState_ARRIVAL_CANCELLED:
			c.say("placeholder %s at %s for %s is %s; all its partners were cancelled, or it was dropped", messages.CallIDFrom(a.Id), s.Name, a.Input, a.State)
		case !isPlaceholder(a) && a.State != messages.ArrivalState_ARRIVAL_DEAD:
			c.say("message %s at %s for %s is %s; its partner was dropped", messages.CallIDFrom(a.Id), s.Name, a.Input, a.State)
		}
	}
}
