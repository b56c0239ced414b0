package topic

import (
	"fmt"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// The types of queues.
const (
	Direct = "direct" // to the sockets whose binding is the routing key
	Topic  = "topic"  // to the sockets whose binding, a pattern, matches it
	Fanout = "fanout" // to all sockets, whatever it is
	PubSub = "pubsub" // to the subscribers whose pattern matches it; code declares such a queue as a topic
)

// Types returns the types of the queues that sockets can belong to.
func Types() []string { return []string{Direct, Topic, Fanout} }

const op = "publish"

// Select gives those of a queue's sockets that take a routing key, or says why
// what is published with it goes nowhere.
func Select(q *messages.ConfigureQueue, bindings []*messages.Binding, key string) ([]*messages.Binding, *messages.Error) {
	if q.Qtype == PubSub {
		return subscribers(q.Name, bindings, key)
	}
	subject := "queue " + q.Name
	if len(bindings) == 0 {
		return nil, messages.Errorf(messages.NotFound, op, subject, "the queue has no sockets").WithHint("add a socket with --queue %s", q.Name)
	}
	switch {
	case key != "":
		if err := CheckKey(key); err != nil {
			return nil, messages.Errorf(messages.Invalid, op, subject, "%v", err)
		}
	case q.Qtype == Topic:
		return nil, messages.Errorf(messages.Invalid, op, subject, "a topic queue needs a routing key").WithHint("set one with --key")
	case q.Qtype == Direct && len(bindings) > 1:
		return nil, messages.Errorf(messages.Invalid, op, subject, "this direct queue has %d possible destinations, so the message needs a routing key", len(bindings)).
			WithHint("pass the name of the destination socket to --key")
	case q.Qtype == Direct:
		return bindings, nil
	}
	takers := slices.DeleteFunc(slices.Clone(bindings), func(b *messages.Binding) bool { return !takes(q.Qtype, b, key) })
	if len(takers) == 0 {
		return nil, messages.Errorf(messages.NotFound, op, subject, "no socket of the queue matches the routing key %q", key).
			WithHint("%s", told(bindings))
	}
	return takers, nil
}

// subscribers returns the subscribers of a topic that match a routing key, which can be empty. There may be none.
func subscribers(name string, bindings []*messages.Binding, key string) ([]*messages.Binding, *messages.Error) {
	if key != "" {
		if err := CheckKey(key); err != nil {
			return nil, messages.Errorf(messages.Invalid, op, "topic "+name, "%v", err)
		}
	}
	return slices.DeleteFunc(slices.Clone(bindings), func(b *messages.Binding) bool {
		return b.Pattern != "" && b.Pattern != any && (key == "" || !Match(b.Pattern, key))
	}), nil
}

// maxTold bounds the bindings that an error tells.
const maxTold = 10

// told says what sockets take, for somebody whose key none of them does.
func told(bindings []*messages.Binding) string {
	text := fmt.Sprintf("socket %s is bound to %s", bindings[0].Name, boundTo(bindings[0]))
	for _, b := range bindings[1:min(len(bindings), maxTold)] {
		text += fmt.Sprintf(", %s is bound to %s", b.Name, boundTo(b))
	}
	if more := len(bindings) - maxTold; more > 0 {
		text += fmt.Sprintf(", and %d more", more)
	}
	return text
}

func takes(qtype string, b *messages.Binding, key string) bool {
	switch {
	case qtype == Fanout:
		return true
	case qtype == Topic && b.Pattern != "":
		return Match(b.Pattern, key)
	}
	return boundTo(b) == key
}

// boundTo is what a socket takes: that it is named by its name, unless it says
// something else.
func boundTo(b *messages.Binding) string {
	if b.Pattern != "" {
		return b.Pattern
	}
	return b.Name
}
