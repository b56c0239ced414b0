package cli

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// Actor selects the calls and audit records of one actor.
type Actor struct {
	ID string

	typed            string // the class as the user wrote it
	processor, class string
	sockets          []string // the names of its methods' sockets
}

// FindActor resolves the value of --actor. A class that is no longer deployed is matched by its name.
func FindActor(ctx context.Context, c *CLI, net *client.Client, text string) (*Actor, error) {
	a := new(Actor)
	a.typed, a.ID, _ = strings.Cut(text, "/")
	if a.processor, a.class = messages.SplitClass(a.typed); a.processor == "" || a.class == "" || a.ID == "" {
		return nil, messages.Errorf(messages.Invalid, "find actor", text, "--actor must be PROCESSOR.CLASS/ID, such as shop.Cart/42")
	}
	nameOf := NewNameCache(net).Lookup(ctx)
	_, err := ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, math.MaxInt, func(o *messages.Object) {
		if s := o.GetSocket(); s.GetKind().Method() {
			processor := nameOf(messages.Kind_KIND_PROCESSOR, s.Processor)
			if class, method := messages.SplitMethod(s.Function); a.typed == processor+"."+class || o.Name == a.typed+"."+method {
				a.processor, a.class, a.sockets = processor, class, append(a.sockets, o.Name)
			}
		}
	})
	if err == nil && len(a.sockets) == 0 {
		c.Notef("warning: found no deployed actor class %s", a.typed)
	}
	return a, err
}

func (a *Actor) hasSocket(name string) bool {
	prefix, _ := messages.SplitMethod(name)
	return prefix == a.typed || slices.Contains(a.sockets, name)
}

// HasCall reports whether a call is one of the actor's.
func (a *Actor) HasCall(call *messages.CallInfo) bool {
	return call.MailboxKey == a.ID && a.hasSocket(call.Socket)
}

// HasRecord reports whether an audit record is about the actor's state or mailbox.
func (a *Actor) HasRecord(r *messages.Audited) bool {
	return r.Name == a.processor && slices.Contains(r.Fields, "actor "+a.class+" "+a.ID) || a.hasSocket(r.Name) && slices.Contains(r.Fields, "mailbox "+a.ID)
}
