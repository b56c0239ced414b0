package topics

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const bindingsPrefix = "m/subscribed/"

func bindingsKey(processor string) []byte { return store.Path(bindingsPrefix, processor) }

func stored(view kv.View, processor string) *messages.StoredBindings {
	return store.ReadRecord(view, bindingsKey(processor), new(messages.StoredBindings))
}

func save(tx kv.Tx, processor string, r *messages.StoredBindings) {
	if len(r.Topics) == 0 && !r.Holds && !r.Deploying {
		store.DropRecord(tx, bindingsKey(processor))
	} else {
		tx.Set(bindingsKey(processor), store.Encode(r))
	}
}

// Holds reports whether a processor must start no calls, because its topics may not know its subscriptions yet.
func Holds(view kv.View, processor string) bool {
	return stored(view, processor).Holds && !plant.On(plant.SwitchBeforeBind)
}

// hold stops a processor's calls until its shards and some other partitions have what they were sent so far.
func hold(c Context, processor *messages.Object, r *messages.StoredBindings, others []messages.GroupID) {
	r.Holds = true
	save(c, processor.Id, r)
	c.ConfigureProcessor(processor)
	for _, to := range slices.Concat(shard.All(processor.GetProcessor()), others) {
		r.Awaited = append(r.Awaited, &messages.Deliveries{To: uint32(to), Seq: outbox.Last(c, to)})
	}
}

// Rebind updates a processor's bindings after one of its subscribers was changed or deleted.
func Rebind(c Context, socket *messages.Object) {
	if s := socket.GetSocket(); len(s.Subscriptions) > 0 {
		if r := stored(c, s.Processor); !r.Deploying {
			bind(c, s.Processor, r)
		}
	}
}

// Advance continues the deployments that wait for an acknowledgement, and releases their processors.
func Advance(c Context) {
	for _, id := range store.KeysBelow(c, []byte(bindingsPrefix)) {
		r := stored(c, id)
		if !r.Holds {
			continue
		}
		r.Awaited = slices.DeleteFunc(r.Awaited, func(d *messages.Deliveries) bool { return outbox.Acknowledged(c, messages.GroupID(d.To), d.Seq) })
		if bind(c, id, r); len(r.Awaited) == 0 {
			r.Holds = false
			save(c, id, r)
			c.Settle(store.Load(c, messages.Kind_KIND_PROCESSOR, id))
		}
	}
}

// bind sends each topic what has changed of a processor's subscriptions, and saves the record. A new binding
// waits until no delivery can overtake the configuration of its socket, unless it replaces a deleted subscriber,
// whose messages would become dead letters meanwhile.
func bind(c Context, processor string, r *messages.StoredBindings) {
	sent, wanted := byTopic(r.Topics), wantedBindings(c, processor)
	ids := slices.Concat(slices.Sorted(maps.Keys(sent)), slices.Sorted(maps.Keys(wanted)))
	slices.Sort(ids)
	pending := r.Awaited
	r.Topics = nil
	for _, id := range slices.Compact(ids) {
		to, change := partitionOf(store.Load(c, messages.Kind_KIND_QUEUE, id)), difference(id, sent[id], wanted[id])
		mayOvertake := slices.ContainsFunc(pending, func(d *messages.Deliveries) bool { return d.To != uint32(to) })
		prunes := slices.ContainsFunc(change.Unbound, func(socket string) bool {
			o := store.Load(c, messages.Kind_KIND_SOCKET, socket)
			return o == nil || o.Status == store.Deleting
		})
		if len(change.Bound) > 0 && (!mayOvertake || prunes) || len(change.Bound) == 0 && len(change.Unbound) > 0 {
			sent[id] = wanted[id]
			if seq := c.Send(to, change); r.Holds {
				r.Awaited = append(r.Awaited, &messages.Deliveries{To: uint32(to), Seq: seq})
			}
		}
		if len(sent[id]) > 0 {
			r.Topics = append(r.Topics, &messages.Bind{Queue: id, Bound: sent[id]})
		}
	}
	save(c, processor, r)
}

func byTopic(all []*messages.Bind) map[string][]*messages.Binding {
	found := map[string][]*messages.Binding{}
	for _, b := range all {
		found[b.Queue] = b.Bound
	}
	return found
}

// wantedBindings returns the bindings for the subscriptions of a processor's sockets, by the IDs of their topics.
func wantedBindings(view kv.View, processor string) map[string][]*messages.Binding {
	wanted := map[string][]*messages.Binding{}
	for _, socket := range livingSockets(view, processor) {
		for _, s := range socket.GetSocket().Subscriptions {
			b, id := BindingOf(view, socket), Named(view, s.Topic).Id
			b.Pattern, b.Actor = s.Binding, s.Actor
			wanted[id] = append(wanted[id], b)
		}
	}
	return wanted
}

// BindingOf returns where a queue or topic must send a socket's calls. A method's owner follows from the route
// of its class, which all partitions have.
func BindingOf(view kv.View, socket *messages.Object) *messages.Binding {
	b := &messages.Binding{Socket: socket.Id, Name: socket.Name, Partition: uint32(shard.Home(socket.GetSocket(), shard.Routing))}
	if route := store.Route(view, socket); shard.Spreads(route) && !socket.GetSocket().Kind.Method() && Enabled(view) {
		b.Owners = shard.Owners(route)
	}
	return b
}

// difference returns the command that turns the bindings that a topic was sent into the wanted ones.
func difference(topic string, sent, wanted []*messages.Binding) *messages.Bind {
	change, unwanted := &messages.Bind{Queue: topic}, map[string]*messages.Binding{}
	for _, b := range sent {
		unwanted[b.Socket] = b
	}
	for _, b := range wanted {
		if !proto.Equal(unwanted[b.Socket], b) {
			change.Bound = append(change.Bound, b)
		}
		delete(unwanted, b.Socket)
	}
	change.Unbound = slices.Sorted(maps.Keys(unwanted))
	return change
}

// Bindings returns what a topic was last sent about its subscribers, sorted by name.
func Bindings(view kv.View, topic string) (found []*messages.Binding) {
	for _, processor := range store.KeysBelow(view, []byte(bindingsPrefix)) {
		found = append(found, byTopic(stored(view, processor).Topics)[topic]...)
	}
	slices.SortFunc(found, func(a, b *messages.Binding) int { return cmp.Compare(a.Name, b.Name) })
	return found
}

// Resend sends all topics their bindings again, because their partitions may have lost them.
func Resend(c Context) {
	for _, processor := range store.KeysBelow(c, []byte(bindingsPrefix)) {
		for _, b := range stored(c, processor).Topics {
			c.Send(partitionOf(store.Load(c, messages.Kind_KIND_QUEUE, b.Queue)), b)
		}
	}
}

// Forget drops the records of a processor whose sockets have been deleted.
func Forget(c Context, processor string) {
	if _, isBound := c.Get(bindingsKey(processor)); isBound {
		bind(c, processor, &messages.StoredBindings{Topics: stored(c, processor).Topics})
	}
	store.DropRecord(c, deployerKey(processor))
}
