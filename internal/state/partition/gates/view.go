package gates

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// maxShown bounds the arrivals that are shown of each input of a gate.
const maxShown = 10

// View gives how the gate of a socket is filled: what it waits for, and how much
// of each has arrived. A socket that is not known has none.
func View(view kv.View, socketID string) (*messages.Gate, bool) {
	k, ok := socket.Load(view, socketID, nil)
	if !ok || k.Stage == socket.Removed {
		return nil, false
	}
	g := &messages.Gate{Socket: k.Config.Name, Correlate: k.Config.Correlate, Overflow: "block", Full: k.Full || len(k.Stuffed) > 0}
	if gate.DeadLetters(k.Config) {
		g.Overflow = "dead_letter"
	}
	for _, in := range Inputs(k) {
		g.Gated, g.Limit = true, int64(gate.Limit(k.Config))
		shown := &messages.GateInput{Argument: in.Argument, Plug: in.Plug, Waiting: int64(k.Gate.Of(in.Key)), Run: in.Run}
		for seq := range k.Gate.Waiting(view, k.Number, in.Key) {
			a := gate.Get(view, seq)
			a.Value = nil
			if shown.Oldest = append(shown.Oldest, a); len(shown.Oldest) == maxShown {
				break
			}
		}
		g.Full = g.Full || shown.Waiting >= g.Limit
		g.Inputs = append(g.Inputs, shown)
	}
	g.Stuck = DeadlockHint(view, k)
	if a := Stall(view, k); a != nil {
		g.Stalled = cause(a.Placeholder) + ". " + remedies(k, a)
	}
	return g, true
}

// Stall returns the placeholder at which a gate has stalled, or nil. It does not need the socket's
// configuration.
func Stall(view kv.View, k *socket.Socket) *messages.Arrival {
	blocking := k.Gate.Blocking(view, k.Number)
	if len(blocking) == 0 || slices.ContainsFunc(blocking, func(a *messages.Arrival) bool { return a.Placeholder.Dropped }) {
		return nil
	}
	return blocking[0]
}

// AddStall reports a gate that has stalled.
func AddStall(view kv.View, k *socket.Socket, to *messages.SocketActivity) {
	if a := Stall(view, k); a != nil {
		to.GateStall, to.GateStallCall = cause(a.Placeholder), a.Placeholder.Call
	}
}

// remedies describes how to end the stall at a placeholder.
func remedies(k *socket.Socket, a *messages.Arrival) string {
	if isForItems(a) {
		return fmt.Sprintf("An unknown number of items is missing. Cancel the values that have lost their partners, and then continue with `flowcli call cancel %s`",
			messages.CallIDFrom(a.Id))
	}
	text := fmt.Sprintf("Retry it with `flowcli rerun %s`", messages.CallIDFrom(a.Placeholder.Call))
	if slices.Contains(k.Stuffed, a.Input) {
		text += " (the retry cannot start while the input is full)"
	}
	for _, in := range Inputs(k) {
		if in.Key == a.Input && in.Argument != "" {
			text += fmt.Sprintf(", replace its result with `flowcli task run -s %s --argument %s=VALUE`", k.Config.Name, in.Argument)
		}
	}
	return text + fmt.Sprintf(", or drop it and its partners with `flowcli call cancel %s`. To join by run instead, use `flowcli update socket %s --correlate tracking`",
		messages.CallIDFrom(a.Id), k.Config.Name)
}

// MissingAt gives what the gate of an arrival has not got.
func MissingAt(view kv.View, a *messages.Arrival) []gate.Input {
	k, ok := socket.Load(view, a.Socket, nil)
	if !ok {
		return nil
	}
	_, missing := k.Gate.Match(view, k.Number, Inputs(k), a)
	return missing
}

// ExplainArrival says what an arrival that waits at a gate waits for.
func ExplainArrival(view kv.View, a *messages.Arrival) string {
	k, ok := socket.Load(view, a.Socket, nil)
	if !ok || a.State != messages.ArrivalState_ARRIVAL_WAITING {
		return ""
	}
	if stall := Stall(view, k); stall != nil {
		return "gate: stalled, because " + cause(stall.Placeholder)
	}
	missing := MissingAt(view, a)
	if len(missing) == 0 {
		return "gate: behind other messages" // a bounded piece of work goes on
	}
	return "gate: missing " + lacked(missing) + BlockedBy(view, k, missing)
}

// lacked names what a gate has not got, and says of what only the same run can bring.
func lacked(missing []gate.Input) string {
	apart := slices.DeleteFunc(slices.Clone(missing), JoinedByRun)
	together := slices.DeleteFunc(slices.Clone(missing), func(in gate.Input) bool { return !JoinedByRun(in) })
	switch {
	case len(together) == 0:
		return gate.Shown(apart)
	case len(apart) == 0:
		return gate.Shown(together) + " of the same run"
	}
	return gate.Shown(together) + " of the same run, and " + gate.Shown(apart)
}
