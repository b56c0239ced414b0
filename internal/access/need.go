package access

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Need is something that a request asks for. One right of Any is enough.
type Need struct {
	Any []Right

	// What it is asked for: an object by name or id, or a call by its id. Neither: all there is.
	Kind messages.Kind
	Name string
	Call string

	// Run is the id of a run that is to get more calls, which takes that one of its calls may be seen.
	Run string

	// Answers says that an event of the workflow is answered: the right is asked for on event:NAME, and not on sockets.
	Answers bool
	Event   string

	// Gives are grants that the request hands on: whoever asks has to have them.
	Gives []Grant

	// Own says that who owns it needs no right.
	Own bool

	// Self means that users need no permission to name themselves, even with a limited token.
	Self bool

	// Somewhere means that the permission on any one name is enough.
	Somewhere bool

	// New holds the names of the object if the same request creates it. The caller will own it.
	New []string

	// Then returns further needs that depend on the stored object. It may be nil.
	Then func(stored *messages.Object) []Need
}

// everywhere requires one of the permissions on all names. Owning an object does not replace it.
func everywhere(any ...Right) Need { return Need{Any: any} }

// somewhere requires one of the permissions on at least one name.
func somewhere(any ...Right) Need { return Need{Any: any, Somewhere: true} }

// on asks for a right on an object, which its owner needs not.
func on(kind messages.Kind, name string, any ...Right) Need {
	return Need{Any: any, Kind: kind, Name: name, Own: true}
}

// ofCall asks for a right on a call, which its owner needs not.
func ofCall(id string, any ...Right) Need { return Need{Any: any, Call: id, Own: true} }

// String is the need for people: RUN_TASK socket billing.pay
func (n Need) String() string {
	any := make([]string, len(n.Any))
	for i, r := range n.Any {
		any[i] = string(r)
	}
	text := strings.Join(any, "/")
	switch {
	case n.Somewhere:
		return text + " somewhere"
	case n.Run != "":
		return text + " run " + n.Run
	case n.Call != "":
		return text + " call " + n.Call
	case n.Kind != messages.Kind_KIND_UNSPECIFIED:
		return text + " " + n.Kind.Word() + " " + n.Name
	}
	return text
}
