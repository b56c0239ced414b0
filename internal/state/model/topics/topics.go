package topics

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

// Enabled reports whether all replicas know topics.
func Enabled(view kv.View) bool { return store.FeatureLevel(view) >= messages.Level080 }

// Is reports whether an object, which may be nil, is a topic.
func Is(o *messages.Object) bool { return o.GetQueue().GetQtype() == topic.PubSub }

// Named returns the topic with a name, or nil.
func Named(view kv.View, name string) *messages.Object {
	if o := store.Named(view, messages.Kind_KIND_QUEUE, name); Is(o) {
		return o
	}
	return nil
}

// Subscribers returns the sockets that subscribe to a topic, sorted by name.
func Subscribers(view kv.View, name string) (found []*messages.Object) {
	for _, processor := range store.KeysBelow(view, []byte(bindingsPrefix)) {
		for _, socket := range livingSockets(view, processor) {
			if slices.ContainsFunc(socket.GetSocket().Subscriptions, to(name)) {
				found = append(found, socket)
			}
		}
	}
	slices.SortFunc(found, store.ByName)
	return found
}

// to returns a predicate for the subscription to a topic.
func to(name string) func(*messages.Subscription) bool {
	return func(s *messages.Subscription) bool { return s.Topic == name }
}

func livingSockets(view kv.View, processor string) []*messages.Object {
	all := store.Referring(view, store.Reference{Kind: messages.Kind_KIND_PROCESSOR, ID: processor}, messages.Kind_KIND_SOCKET)
	return slices.DeleteFunc(all, func(o *messages.Object) bool { return o.Status == store.Deleting })
}

// CheckQueue rejects a queue that changes its type to or from a topic, and the settings that a topic cannot have.
func CheckQueue(view kv.View, op string, o *messages.Object) *messages.Error {
	if old := store.Load(view, o.Kind, o.Id); old != nil && Is(old) != Is(o) {
		return messages.Errorf(messages.Invalid, op, o.Name, "a queue's type cannot be changed to or from %s", topic.PubSub).WithHint("delete the queue first")
	}
	if q := o.GetQueue(); Is(o) && (q.AutoDelete || q.Expires != 0 || q.MaxLength != 0 || q.MaxLengthBytes != 0 || q.MessageTtl != 0) {
		return messages.Errorf(messages.Invalid, op, o.Name, "a topic cannot have auto_delete, expires, max_length, max_length_bytes or message_ttl").
			WithHint("set limits on the queue of a subscriber")
	}
	return nil
}

// CheckMember rejects a topic as the queue of a socket or a plug.
func CheckMember(op, subject string, queue *messages.Object) *messages.Error {
	if Is(queue) {
		return messages.Errorf(messages.Invalid, op, subject, "queue %s is a topic, to which only code can subscribe", queue.Name).WithHint("choose another queue")
	}
	return nil
}

// Unsubscribe removes the subscriptions to a queue that is about to be deleted. Without force, it refuses if there
// are any.
func Unsubscribe(c Context, op string, queue *messages.Object, force bool) *messages.Error {
	if !Is(queue) {
		return nil
	}
	subscribers := Subscribers(c, queue.Name)
	if len(subscribers) > 0 && !force {
		return messages.Errorf(messages.Conflict, op, queue.Name, "the topic has subscribers: %s", store.Listed(store.NamesOf(subscribers))).
			WithHint("remove their subscriptions from the code first, or use --force")
	}
	for _, socket := range subscribers {
		s := socket.GetSocket()
		s.Subscriptions = slices.DeleteFunc(s.Subscriptions, to(queue.Name))
		c.Save(socket)
		c.ConfigureSocket(socket)
		wiring.Regrouped(c, socket)
	}
	for _, processor := range store.KeysBelow(c, []byte(bindingsPrefix)) { // a held one may have bindings without subscriptions
		r := stored(c, processor)
		r.Topics = slices.DeleteFunc(r.Topics, func(b *messages.Bind) bool { return b.Queue == queue.Id })
		save(c, processor, r)
	}
	return nil
}

// Homes returns the topics of a socket that are in another partition than home.
func Homes(view kv.View, s *messages.Socket, home messages.GroupID) (far []*messages.TopicHome) {
	for _, subscription := range s.Subscriptions {
		if o := Named(view, subscription.Topic); o != nil && partitionOf(o) != home { // a deleted socket can outlive its topic
			far = append(far, &messages.TopicHome{Queue: o.Id, Partition: uint32(partitionOf(o))})
		}
	}
	return far
}

func partitionOf(topic *messages.Object) messages.GroupID {
	return messages.GroupID(topic.GetQueue().Partition)
}
