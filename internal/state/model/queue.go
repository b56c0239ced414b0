package model

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/storage"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/topic"
)

// checkNewQueue refuses what cannot be a queue, and gives it a home: the
// partition with the fewest queues, unless a topic names one.
func (c *change) checkNewQueue(op string, o *messages.Object) *messages.Error {
	if _, partitions, _ := Network(c); !topics.Is(o) || o.GetQueue().Partition == 0 || o.GetQueue().Partition > partitions {
		o.GetQueue().Partition = uint32(c.Emptiest(o.Kind))
	}
	o.GetQueue().UnusedSince = c.now
	return c.checkQueue(op, o)
}

// checkQueue refuses values that a queue cannot have.
func (c *change) checkQueue(op string, o *messages.Object) *messages.Error {
	q := o.GetQueue()
	if q.Qtype == "" {
		q.Qtype = topic.Direct
	}
	if topics.Enabled(c) {
		if refusal := topics.CheckQueue(c, op, o); refusal != nil {
			return refusal
		}
	}
	if isTopic := topics.Is(o) && topics.Enabled(c); !isTopic && !slices.Contains(topic.Types(), q.Qtype) {
		return messages.Errorf(messages.Invalid, op, o.Name, "invalid queue type %q", q.Qtype).
			WithHint("types are %s", strings.Join(topic.Types(), ", "))
	}
	for _, socket := range store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_SOCKET) {
		if err := checkBinding(q.Qtype, socket.GetSocket().Binding); err != nil {
			return messages.Errorf(messages.Invalid, op, o.Name, "the binding of socket %s is not valid for a %s queue: %v", socket.Name, q.Qtype, err).
				WithHint("change the socket's binding first")
		}
	}
	return store.Within(op, o.Name, []store.Amount{
		{Name: "max_length", Value: q.MaxLength, Limit: store.MaxAmount}, {Name: "max_length_bytes", Value: q.MaxLengthBytes, Limit: store.MaxAmount},
		{Name: "message_ttl", Value: q.MessageTtl, Limit: store.MaxMillis}, {Name: "expires", Value: q.Expires, Limit: store.MaxMillis},
	}, storage.AmountsKept(q)...)
}

// checkBinding says why a socket cannot be bound so to a queue of a type; nil:
// it can. No binding is the socket's name.
func checkBinding(qtype, binding string) error {
	switch {
	case binding == "":
		return nil
	case qtype == topic.Direct:
		return topic.CheckKey(binding)
	}
	return topic.CheckPattern(binding)
}

// configureQueue tells a queue's home what has changed of it, and notes since when
// nothing uses it.
func (c *change) configureQueue(id string) {
	o := store.Load(c, messages.Kind_KIND_QUEUE, id)
	if q := o.GetQueue(); store.Counted(c, store.QueueCount(id)) > 0 || store.Refers(c, store.Reference{Kind: o.Kind, ID: id}, messages.Kind_KIND_PLUG) {
		q.UnusedSince = 0
	} else if q.UnusedSince == 0 {
		q.UnusedSince = c.now
	}
	c.Save(o)
	c.tell(messages.GroupID(o.GetQueue().Partition), o, QueueConfiguration(c, o))
}

// QueueConfiguration is what its home partition needs of a queue.
func QueueConfiguration(view kv.View, o *messages.Object) *messages.ConfigureQueue {
	return &messages.ConfigureQueue{Queue: o.Id, Name: o.Name, Qtype: o.GetQueue().Qtype, Retention: storage.Retention(view, nil, o.GetQueue())}
}

// bind tells the home of a socket's queue what the socket takes of what is
// published there, if that differs from what it was told last.
func (c *change) bind(socket *messages.Object) {
	queue := socket.GetSocket().Queue
	m := &messages.Bind{Queue: queue, Binding: bindingOf(c, socket)}
	key, value := store.BoundKey(queue, socket.Id), store.Encode(m.Binding)
	if told, ok := c.Get(key); ok && bytes.Equal(told, value) {
		return
	}
	c.Set(key, value)
	c.Send(c.home(queue), m)
}

func bindingOf(view kv.View, socket *messages.Object) *messages.Binding {
	b := topics.BindingOf(view, socket)
	b.Pattern = socket.GetSocket().Binding
	return b
}

// Bindings gives what the sockets of a queue take of what is published to it, by
// their names.
func Bindings(view kv.View, queue *messages.Object) (found []*messages.Binding) {
	if topics.Is(queue) {
		return topics.Bindings(view, queue.Id)
	}
	first := store.BoundKey(queue.Id, "")
	for k, value := range view.Scan(first, kv.PrefixEnd(first)) {
		b := new(messages.Binding)
		if err := proto.Unmarshal(value, b); err != nil {
			panic(fmt.Sprintf("model: the binding at %q is malformed: %v", k, err))
		}
		found = append(found, b)
	}
	slices.SortFunc(found, func(a, b *messages.Binding) int { return strings.Compare(a.Name, b.Name) })
	return found
}

// Unbind tells the home of a queue that a socket takes nothing of it any more.
func (c *change) Unbind(queue, socket string) {
	key := store.BoundKey(queue, socket)
	if _, told := c.Get(key); told {
		c.Delete(key)
		c.Send(c.home(queue), &messages.Bind{Queue: queue, Binding: &messages.Binding{Socket: socket}, Gone: true})
	}
}

// home is the partition of a queue.
func (c *change) home(queue string) messages.GroupID {
	return messages.GroupID(store.Load(c, messages.Kind_KIND_QUEUE, queue).GetQueue().Partition)
}

// bindings: the homes of queues were told what the sockets on them take, and of no
// others.
func (k checker) bindings() error {
	expected := 0
	for _, o := range store.All(k.view, messages.Kind_KIND_SOCKET) {
		if o.Status == Deleting {
			continue
		}
		expected++
		if told, _ := k.view.Get(store.BoundKey(o.GetSocket().Queue, o.Id)); !bytes.Equal(told, store.Encode(bindingOf(k.view, o))) {
			return fmt.Errorf("the binding of socket %s differs from the one that was last sent to its queue's partition", o.Name)
		}
	}
	if told := len(store.KeysBelow(k.view, []byte(store.BindingsPrefix))); told != expected {
		return fmt.Errorf("bindings for %d sockets were sent to the partitions of their queues, but %d sockets exist", told, expected)
	}
	return nil
}

// LeaveQueue follows a socket that is not on a queue any more: the last one takes
// a queue along that is to go with it.
func (c *change) LeaveQueue(id string) {
	c.configureQueue(id)
	o := store.Load(c, messages.Kind_KIND_QUEUE, id)
	if o.GetQueue().AutoDelete && o.GetQueue().UnusedSince != 0 {
		o.Status = Deleting
	}
	c.dropQueue(o)
}
