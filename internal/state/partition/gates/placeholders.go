package gates

import (
	"bytes"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A placeholder is an arrival without a value. It keeps the position of a failed or cancelled call in an
// input that is joined oldest first, so that later values do not move up. Its partners are the arrivals
// that it would be joined with.
//
// A placeholder for the items of a generator has no partners, because their number is unknown. It stalls
// its gate until it is cancelled or times out.

// joinsInline is how many calls a gate creates in the command that ends its stall. A timer continues.
const joinsInline = 16

func receivePlaceholder(ctx *apply.Context, m *messages.SendPlaceholder) *messages.Reply {
	DeliverPlaceholder(ctx, m)
	return &messages.Reply{}
}

// DeliverPlaceholder adds a placeholder to a gate or updates it. A socket that joins nothing passes it on.
func DeliverPlaceholder(ctx *apply.Context, m *messages.SendPlaceholder) {
	k, ok := ctx.Socket(m.Socket)
	p := m.Placeholder
	if !ok || k.Stage != socket.Open || ctx.Partition.Level < messages.Level080 || len(p.GetOrigin()) != len(messages.CallID{}) {
		return
	}
	inputs := gate.Inputs(k.Config)
	if len(inputs) <= 1 {
		calls.PassPlaceholder(ctx, k, p, m.Hops)
		return
	}
	in, ok := gate.ForPlug(k.Config, inputs, m.Plug, m.Argument)
	if !ok {
		return
	}
	if JoinedByRun(in) { // this gate keeps its pairs, but creates no call for the run
		ofRun := proto.CloneOf(p)
		if !p.Items {
			ofRun.Origin = originOfRun(ctx, k, p.Run)
		}
		calls.PassPlaceholder(ctx, k, ofRun, m.Hops)
		return
	}
	known := gate.Replacing(ctx.Tx, p.Origin, k.ID, in.Key)
	switch {
	case isWaitingPlaceholder(known):
		if bytes.Equal(known.Placeholder.Call, p.Call) == p.Dropped { // either the call was dropped, or its retry has failed too
			reviewRuns(ctx, k, known) // a retry can belong to another run
			known.Placeholder = p
			gate.Save(ctx.Tx, known)
			reviewRuns(ctx, k, known)
			resume(ctx, k)
		}
	case p.Dropped:
	case known != nil: // the position has already got a value, or was dropped
	case k.Gate.Of(in.Key) >= gate.Limit(k.Config) && gate.DeadLetters(k.Config): // the value would have had no position
	default:
		id := messages.DeriveCallID(messages.CallIDFrom(p.Call).String(), m.Plug+" placeholder", 0, ctx.Group)
		for idempotency.Known(ctx, id) {
			id = idempotency.NextID(id)
		}
		admit(ctx, k, in, &messages.Arrival{Id: id.Bytes(), Socket: k.ID, Name: k.Config.Name, Argument: m.Argument, Value: []byte("null"),
			Plug: m.Plug, PlugName: m.PlugName, Tracking: id.Bytes(), Placeholder: p, Replaces: p.Origin})
	}
}

// originOfRun returns what the call of a gate that joins by run replaces. All failed inputs of the run share
// it, so that they leave one placeholder at a later gate.
func originOfRun(ctx *apply.Context, k *socket.Socket, run []byte) []byte {
	return messages.DeriveCallID(messages.CallIDFrom(run).String(), k.ID+" run", 0, ctx.Group).Bytes()
}

// replacedBy returns the origin of the placeholder that a gate has passed on for a set, or nil.
func replacedBy(ctx *apply.Context, k *socket.Socket, inputs []gate.Input, set []*messages.Arrival) []byte {
	if len(inputs) == 1 {
		return set[0].Replaces
	}
	for i, a := range set {
		if JoinedByRun(inputs[i]) && len(a.Replaces) > 0 {
			return originOfRun(ctx, k, a.Tracking)
		}
	}
	return nil
}

func isForItems(a *messages.Arrival) bool { return a.GetPlaceholder().GetItems() }

func isPlaceholder(a *messages.Arrival) bool { return a.GetPlaceholder() != nil }

func isWaitingPlaceholder(a *messages.Arrival) bool {
	return isPlaceholder(a) && a.State == messages.ArrivalState_ARRIVAL_WAITING
}

// admitReplacement queues a plug's message that stands in for a failed or cancelled call. If a user or a
// timeout has already settled the call's position, the message has no partners, and becomes a dead letter.
func admitReplacement(ctx *apply.Context, k *socket.Socket, in gate.Input, a *messages.Arrival) {
	switch known := gate.Replacing(ctx.Tx, a.Replaces, k.ID, in.Key); {
	case isWaitingPlaceholder(known):
		replace(ctx, k, known, a)
	case known != nil && (isPlaceholder(known) || known.Plug == "") && !JoinedByRun(in):
		reason := fmt.Sprintf("the gate of socket %s no longer waits for the result of call %s, which was replaced or dropped", k.Config.Name, messages.CallIDFrom(a.Replaces))
		a.Input, a.Replaces = in.Key, nil // a redrive adds it as a new value
		NewDeadLetter(ctx, a, reason)
	default:
		admit(ctx, k, in, a)
	}
}

// replace gives a value the position of a placeholder, and deletes the placeholder.
func replace(ctx *apply.Context, k *socket.Socket, placeholder, a *messages.Arrival) {
	withdrawArrival(ctx, k, placeholder)
	gate.Drop(ctx.Tx, placeholder)
	a.Input, a.Replaces = placeholder.Input, placeholder.Replaces
	recordAt(ctx, a, placeholder.Seq)
	put(ctx, k, a)
	resume(ctx, k)
}

// resume joins what has waited behind a placeholder.
func resume(ctx *apply.Context, k *socket.Socket) {
	Reconcile(ctx, k, ctx.Cap(joinsInline))
	ctx.Settle(k)
}

// isGivenUp reports whether nobody will replace the placeholders of a complete set.
func isGivenUp(set []*messages.Arrival) bool {
	if slices.ContainsFunc(set, isForItems) {
		return false
	}
	return slices.ContainsFunc(set, func(a *messages.Arrival) bool { return a.Placeholder.GetDropped() }) ||
		!slices.ContainsFunc(set, func(a *messages.Arrival) bool { return a.Placeholder.GetState() != messages.CallState_CANCELLED })
}

// dropSet removes placeholders and their partners from a gate. The partners become dead letters, and so do
// the values that the set's result would have joined at later gates.
func dropSet(ctx *apply.Context, k *socket.Socket, set []*messages.Arrival, why string) {
	p := set[slices.IndexFunc(set, isPlaceholder)].Placeholder
	reason := fmt.Sprintf("%s at the gate of socket %s, because %s", why, k.Config.Name, cause(p))
	for _, a := range set {
		if a.State == messages.ArrivalState_ARRIVAL_WAITING {
			discard(ctx, k, a, reason)
		}
	}
	for _, dropped := range []bool{false, true} { // a gate ignores the drop of a placeholder that it lacks
		missing := proto.CloneOf(p)
		missing.Dropped = dropped
		calls.PassPlaceholder(ctx, k, missing, 1)
	}
}

// discard removes an arrival from its gate. A value becomes a dead letter, and a placeholder is cancelled.
func discard(ctx *apply.Context, k *socket.Socket, a *messages.Arrival, reason string) {
	if withdrawArrival(ctx, k, a); isPlaceholder(a) {
		endCancelled(ctx, a, reason)
	} else {
		makeDeadLetter(ctx, a, reason)
	}
}

func cause(p *messages.Placeholder) string {
	ended := "failed"
	switch p.State {
	case messages.CallState_CANCELLED:
		ended = "was cancelled"
	case messages.CallState_EXPIRED:
		ended = "expired"
	}
	return fmt.Sprintf("call %s of %s %s", messages.CallIDFrom(p.Call), p.Socket, ended)
}

// stalledSet returns a waiting arrival and its partners if one of them is a placeholder, and otherwise nil.
func stalledSet(view kv.View, k *socket.Socket, a *messages.Arrival) (set []*messages.Arrival) {
	if !gate.HasPlaceholder(view, k.Number) {
		return nil
	}
	inputs := gate.Inputs(k.Config)
	seqs, missing := k.Gate.Match(view, k.Number, inputs, a)
	ahead := 0
	if !slices.Contains(seqs, a.Seq) {
		for seq := range k.Gate.Waiting(view, k.Number, a.Input) {
			if seq == a.Seq {
				break
			}
			ahead++
		}
	}
	for i, in := range inputs {
		switch {
		case in.Key == a.Input && (!JoinedByRun(in) || seqs[i] == a.Seq && !slices.ContainsFunc(missing, JoinedByRun)):
			set = append(set, a)
		case !JoinedByRun(in):
			if seq := k.Gate.Nth(view, k.Number, in.Key, ahead); seq != 0 {
				set = append(set, gate.Get(view, seq))
			}
		case ahead == 0 && !slices.ContainsFunc(missing, JoinedByRun): // only a complete run is a partner
			set = append(set, gate.Get(view, seqs[i]))
		}
	}
	if !slices.Contains(set, a) || !slices.ContainsFunc(set, isPlaceholder) || slices.ContainsFunc(set, isForItems) {
		return nil
	}
	return set
}

// evictPlaceholders cancels up to budget placeholders of inputs that are no longer joined oldest first.
func evictPlaceholders(ctx *apply.Context, k *socket.Socket, budget int) (done int) {
	inputs := Inputs(k)
	for _, in := range inputs {
		for (JoinedByRun(in) || len(inputs) == 1) && done < budget {
			seq := gate.OldestPlaceholder(ctx.Tx, k.Number, in.Key)
			if seq == 0 {
				break
			}
			discard(ctx, k, gate.Get(ctx.Tx, seq), "the input is no longer joined oldest first")
			done++
		}
	}
	return done
}
