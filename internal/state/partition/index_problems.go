package partition

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
)

// missingValues returns an error if an index does not know the value of some actor. The kind is Conflict
// if waiting does not help, because a node repeats an unavailable query until it times out.
func missingValues(view kv.View, class *actor.Class, x actor.Index, subject string) *messages.Error {
	unavailable := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Conflict, findingActors, subject, format, args...)
	}
	for e := range x.Marks(view, actor.Moved, actor.Pending) {
		switch failure, isPending := x.Note(view, actor.Pending, e.Actor); {
		case !isPending:
			to := actor.MovedTo(x.Stored(actor.Load(view, keyed.ID{Scope: class.Scope, Name: e.Actor}).JSON))
			return unavailable("the index of %s is unavailable, because the value of actor %q has moved to %.200s", x.Attribute, e.Actor, to).
				WithHint("search by %.200s, or deploy code that converts it back", to)
		case x.Undeclared && !calls.CanLoadIndex(view, x):
			return unavailable("the index of %s is unavailable, because the code that computes its values is not deployed", x.Attribute).
				WithHint("deploy code that declares the index")
		case failure != "":
			return unavailable("the index of %s is unavailable, because actor %q cannot be loaded: %s", x.Attribute, e.Actor, failure).
				WithHint("deploy corrected code, or correct the state with flowcli actor set")
		}
		return messages.Errorf(messages.Unavailable, findingActors, subject, "the index of %s is still being built: it is loading the actors that do not store this attribute", x.Attribute).
			WithHint("try again later; loading needs a running worker")
	}
	return nil
}
