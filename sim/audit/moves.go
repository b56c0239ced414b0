package audit

import (
	"iter"
	"slices"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// The guarantees for actors in several shards.
const (
	PromiseMoves   = "an actor moves with its latest state, and only between its calls"
	PromiseOneCopy = "each actor exists exactly once"
)

// absent is the result of a read in a list or an export that lacks the actor.
const absent = "-"

// arrivals returns the accounts that the current event brings to another shard.
func (t *timeline) arrivals() iter.Seq2[Actor, *messages.MovedActor] {
	m, _ := t.What.(*messages.MoveActors)
	return func(yield func(Actor, *messages.MovedActor) bool) {
		if _, areKeys := shard.SocketOfKeys(m.GetClass()); areKeys {
			return
		}
		for _, a := range m.GetActors() {
			isAccount := slices.Contains(standin.Accounts(), a.Data.ActorId) // clients edit the other actors
			if isAccount && !a.Continues && !yield(Actor{m.Processor, a.Data.ActorId}, a) {
				return
			}
		}
	}
}

// arrive checks an actor that has moved.
func (as *actors) arrive(id Actor, moved *messages.MovedActor) {
	a, data := as.account(id), moved.Data
	// A new owner asks again for an actor without a state, and ignores the second empty answer.
	if isEmpty := len(data.State)+len(data.Reminders)+len(data.Maps) == 0; isEmpty && moved.Version == a.movedFor {
		return
	}
	a.movedFor = moved.Version
	for _, c := range a.begun {
		if c.end == nil {
			as.report(PromiseMoves, "actor %s arrives in partition %d while its call %s is open", id.ID, as.Partition, c.id)
		}
	}
	a.begun = nil
	if !sameState(string(data.State), a.state) {
		as.report(PromiseMoves, "actor %s arrives with the state %s, and its last method committed %s", id.ID, data.State, a.state)
	}
	if r := a.reminder; r != nil && len(data.Reminders) > 0 {
		r.parent, r.cancelled = messages.CallID{}, nil // its new call has no parent
	}
}

// onlyState returns an actor's final state, and checks that no second shard has one.
func (as *actors) onlyState(id Actor) string {
	states := as.final.States(id)
	if len(states) > 1 {
		as.report(PromiseOneCopy, "actor %s is in %d shards, with the states %s", id.ID, len(states), states)
	}
	if len(states) == 0 {
		return ""
	}
	return states[0]
}

// existedAt reports whether a method had committed a state before a time.
func (a *account) existedAt(at int64) bool {
	for _, committed := range a.commits {
		if committed < at {
			return true
		}
	}
	return false
}
