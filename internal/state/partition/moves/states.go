package moves

import (
	"slices"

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
	Hosting  State = "hosting"
	Recalled State = "recalled"
	Frozen   State = "frozen"

	Absent    State = "absent"
	Awaited   State = "awaited"
	Relaying  State = "relaying"
	Receiving State = "receiving"
)

// States lists all states of an actor.
var States = []State{Here, Leaving, HeldBack, Frozen, Absent, Awaited, Receiving}

// KeyStates lists all states of a key. It never waits for space.
var KeyStates = []State{Here, Leaving, HeldBack, Hosting, Recalled, Frozen, Absent, Awaited, Relaying, Receiving}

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
	case t.Recalled:
		return Recalled
	case slices.Contains(t.Invited, t.Leaves):
		return Hosting
	case t.Leaves != 0 && t.ReportedBusy >= t.Leaves:
		return HeldBack
	case t.Leaves != 0:
		return Leaving
	case t.Receiving:
		return Receiving
	case len(t.Awaited) > 0 && slices.Contains(t.Invitations, t.Awaited[0]):
		return Relaying
	case len(t.Awaited) > 0:
		return Awaited
	}
	if scope, ok := name.Scope(view); ok {
		if id := (keyed.ID{Scope: scope, Name: actorID}); actor.Exists(view, id) || actor.HasVisits(view, id) || len(actor.Reminders(view, id)) > 0 || keyed.Load(view, id).IsHere() {
			return Here
		}
	}
	return Absent
}

// IsInFlight reports whether two partitions may have a copy of the actor. Nothing may change either copy.
func (s State) IsInFlight() bool { return s == Frozen || s == Receiving }
