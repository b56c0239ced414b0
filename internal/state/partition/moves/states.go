package moves

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/messages"
)

// A State is where an actor is in the protocol, as one partition sees it. The package's comment has the table.
type State string

// The states of an actor that has a copy in the partition, and then those of one that has none or only part of one.
const (
	Here     State = "here"
	Leaving  State = "leaving"
	HeldBack State = "held back"
	Frozen   State = "frozen"

	Absent    State = "absent"
	Awaited   State = "awaited"
	Receiving State = "receiving"
)

// States lists all states.
var States = []State{Here, Leaving, HeldBack, Frozen, Absent, Awaited, Receiving}

// StateOf returns the state of an actor's current or next stay in a partition. An actor that leaves and returns
// later is also awaited, but that counts only after it has left.
func StateOf(view kv.View, name move.Name, actorID string) State {
	t := new(messages.ActorTransit)
	if c := move.Load(view, name); c != nil {
		t = c.Transit(view, actorID).ActorTransit
	}
	switch {
	case t.Frozen:
		return Frozen
	case t.Leaves != 0 && t.ReportedBusy >= t.Leaves:
		return HeldBack
	case t.Leaves != 0:
		return Leaving
	case t.Receiving:
		return Receiving
	case len(t.Awaited) > 0:
		return Awaited
	}
	if class, ok := actor.FindClass(view, name.Processor, name.Class); ok {
		if id := (keyed.ID{Scope: class.Scope, Name: actorID}); actor.Exists(view, id) || len(actor.Reminders(view, id)) > 0 || !keyed.Load(view, id).Idle() {
			return Here
		}
	}
	return Absent
}

// IsInFlight reports whether two partitions may have a copy of the actor. Nothing may change either copy.
func (s State) IsInFlight() bool { return s == Frozen || s == Receiving }
