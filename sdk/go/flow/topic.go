package flow

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/sdk/go/internal/api"
)

// A Topic names a topic whose messages have the type T. Each subscriber gets one call for each message.
//
//	const Orders = flow.Topic[Order]("shop.orders")
//
// A deployment creates the topics of [Subscribe] and [HandleTopic].
type Topic[T any] string

// HandleTopic declares a topic that the program publishes to, and need not subscribe to. Pass it beside
// the handlers.
func HandleTopic[T any](t Topic[T]) Handler { return &function{name: string(t), place: onTopic} }

// Subscribe calls a handler once for each message of a topic, with the message as its input. The options
// are [Binding] and [ActorField]. It applies to all handlers, and can be repeated for other topics.
func Subscribe[T any](t Topic[T], options ...Option) Option {
	return Option{"Subscribe", "subscribe", &subscription{string(t), slices.Clone(options)}, onHandler}
}

// Binding selects the messages whose [RoutingKey] matches a pattern, in which * matches one word and # any
// number of words. It applies to [Subscribe].
func Binding(pattern string) Option { return Option{"Binding", "binding", pattern, onSubscription} }

// ActorField names the JSON field of a message that has the ID of the receiving actor. A method's
// [Subscribe] needs it.
func ActorField(name string) Option { return Option{"ActorField", "actor", name, onSubscription} }

// RoutingKey gives a message a key for [Binding], such as "eu.placed". It applies to [Topic.Submit] and
// [Topic.Send].
func RoutingKey(key string) Option { return Option{"RoutingKey", "routing_key", key, onMessage} }

// Optional drops a message that matches no subscriber. By default, it becomes a dead letter. It applies
// to [Topic.Submit] and [Topic.Send].
func Optional() Option { return Option{"Optional", "optional", true, onMessage} }

// Submit publishes a message exactly once, when a method or a turn commits. The options are [RoutingKey],
// [Optional], [RunTag] and [NoRunTag].
func (t Topic[T]) Submit(p Parent, message T, options ...Option) {
	p.add(func(blobs blobStore) (r *request, err error) {
		r = &request{Kind: "publish", Target: string(t)}
		others, err := r.readMessageOptions(options, "run_tag")
		if err == nil {
			r.callOptions, err = readOptions(onChild, others)
		}
		if err != nil {
			return nil, rejectf(ErrBadResult, "topic %s: %v", t, err)
		}
		text, err := encode(blobs, "the message", &message, maxValue)
		r.Args = []raw{text, raw("{}")}
		return r, err
	})
}

// Send publishes a message, and returns once it is stored. It takes the options of [Topic.Submit], and
// [Key]. A task can run again, so it needs a Key.
func (t Topic[T]) Send(ctx context.Context, c *Client, message T, options ...Option) error {
	var m messageOptions
	others, err := m.readMessageOptions(options, "run_tag", "key")
	if err != nil {
		return api.Errorf(ErrInvalid, "topic %s: %v", t, err)
	}
	o, err := readClientOptions(ctx, "topic "+string(t), others)
	if err != nil {
		return err
	}
	blobs := c.blobs(ctx, "")
	defer blobs.discard()
	text, err := encode(blobs, "the message", &message, maxValue)
	if err != nil {
		return err
	}
	fields := object{"queue": t, "topic": true, "data": string(text), "id": cmp.Or(o.key, api.NewKey()), "routingKey": m.RoutingKey, "optional": m.Optional}
	c.addContext(ctx, fields, &o)
	return c.post(ctx, "Tasks/Publish", fields, new(struct{}))
}

// messageOptions has the options that only messages have. The tags are those of the worker protocol.
type messageOptions struct {
	RoutingKey string `json:"routing_key,omitempty"`
	Optional   bool   `json:"optional,omitempty"`
}

// readMessageOptions returns the remaining options, which must have one of the allowed names.
func (m *messageOptions) readMessageOptions(options []Option, allowed ...string) (others []Option, err error) {
	for _, o := range options {
		switch {
		case o.name == "routing_key":
			m.RoutingKey = o.value.(string)
		case o.name == "optional":
			m.Optional = true
		case o.name == "" || slices.Contains(allowed, o.name):
			others = append(others, o)
		default:
			return nil, o.check(onMessage)
		}
	}
	return others, nil
}

// A subscription is the value of the option Subscribe.
type subscription struct {
	topic   string
	options []Option
}

// attachTopics gives each function its subscriptions, and the first one the names of the declared topics.
// The node checks the values.
func attachTopics(functions []*function, names []string) error {
	for i, f := range functions {
		var subscriptions []object
		for _, o := range f.options {
			s, ok := o.value.(*subscription)
			if !ok {
				continue
			}
			declared := object{"topic": s.topic}
			for _, o := range s.options {
				if err := o.check(onSubscription); err != nil {
					return fmt.Errorf("%s: flow.Subscribe: %w", f.name, err)
				} else if o.name != "" {
					declared[o.name] = o.value
				}
			}
			subscriptions = append(subscriptions, declared)
		}
		if subscriptions != nil {
			f.topics = append(f.topics, object{"name": "subscribe", "value": string(mustMarshal(subscriptions))})
		}
		if i == 0 && names != nil {
			f.topics = append(f.topics, object{"name": "topics", "value": string(mustMarshal(names))})
		}
	}
	return nil
}
