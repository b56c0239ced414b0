package shards

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// A class has one route for all its methods, and keeps it until its processor is deleted, because its actors
// outlive their sockets. The route changes only after the former owners have finished the previous move.

// raisedPrefix marks the processors that once had one shard. Any class of theirs can have actors at home.
const raisedPrefix = "m/raised/"

// Classes returns the routes of a processor's classes, sorted by name.
func Classes(view kv.View, processor string) []*messages.ClassRoute {
	return slices.DeleteFunc(ClassesAndKeys(view, processor), func(r *messages.ClassRoute) bool { return r.Key != nil })
}

// ClassesAndKeys is like Classes, but also returns the routes of the sockets' keys.
func ClassesAndKeys(view kv.View, processor string) (all []*messages.ClassRoute) {
	for _, class := range store.KeysBelow(view, store.ClassRouteKey(processor, "")) {
		all = append(all, store.ReadRecord(view, store.ClassRouteKey(processor, class), new(messages.ClassRoute)))
	}
	return all
}

// IsMoving reports whether a class or a socket of a processor has a move that has not finished.
func IsMoving(view kv.View, processor string) bool {
	return slices.ContainsFunc(ClassesAndKeys(view, processor), func(r *messages.ClassRoute) bool { return len(r.Unfinished) > 0 })
}

// Configurations returns the configuration of a socket.
type Configurations func(socket *messages.Object) *messages.ConfigureSocket

// WhyClassHome returns why the class of a method must stay at home, or "" if it can spread.
func WhyClassHome(view kv.View, method *messages.Object, configurationOf Configurations) string {
	processor, class := store.ClassOf(method)
	if class == messages.CeleryResultsClass {
		return "it stores Celery's results, some of which are written together"
	}
	for _, index := range store.ReadRecord(view, store.Path(store.ActorIndexesPrefix, processor), new(messages.ConfigureIndexes)).Indexes {
		if index.Class == class && index.Unique {
			return "its class has a unique index"
		}
	}
	if why := WhyHome(view, method, configurationOf(method)); why != "" {
		return why
	}
	for _, id := range store.ReadRecord(view, store.ClassRouteKey(processor, class), new(messages.ClassRoute)).Sockets {
		if other := store.Load(view, messages.Kind_KIND_SOCKET, id); other != nil && other.Status != store.Deleting && id != method.Id && !store.IsExpected(view, other) {
			if why := WhyHome(view, other, configurationOf(other)); why != "" {
				return "its class has the method " + other.Name + ", and " + why
			}
		}
	}
	return ""
}

// routeClass brings the route of a method's class up to date, also in the method's configuration. It reports
// whether the route or its sockets have changed.
func routeClass(c Context, method *messages.Object, m *messages.ConfigureSocket) bool {
	processor, class := store.ClassOf(method)
	r := store.ReadRecord(c, store.ClassRouteKey(processor, class), &messages.ClassRoute{})
	r.Class = class
	isNewMethod := !slices.Contains(r.Sockets, method.Id)
	if _, wasRaised := c.Get(store.Path(raisedPrefix, processor)); wasRaised && len(r.Widths) == 0 {
		r.Widths = []uint32{1}
	}
	wanted := classWidth(c, method, c.ConfigurationOf)
	changes := len(r.Unfinished) == 0 && (len(r.Widths) == 0 || r.Widths[len(r.Widths)-1] != wanted)
	if !changes && !isNewMethod {
		return false
	}
	if changes {
		changeWidth(c, r, m.Route.Partitions, wanted)
	}
	if isNewMethod {
		r.Sockets = append(slices.DeleteFunc(r.Sockets, func(id string) bool { return store.Load(c, messages.Kind_KIND_SOCKET, id) == nil }), method.Id)
	}
	c.Set(store.ClassRouteKey(processor, class), store.Encode(r))
	m.Route.Widths = r.Widths
	return true
}

// changeWidth adds a version to a route, and starts the move from the previous one.
func changeWidth(view kv.View, r *messages.ClassRoute, partitions []uint32, width uint32) {
	if len(r.Widths) > 0 {
		_, r.Senders, _ = store.Network(view)
		r.Unfinished = slices.Clone(partitions[:r.Widths[len(r.Widths)-1]])
	}
	r.Widths = append(r.Widths, width)
}

// classWidth returns how many shards should own the actors of a method's class. A method that is only expected
// has no code yet, so it does not move a class that has a route.
func classWidth(view kv.View, method *messages.Object, configurationOf Configurations) uint32 {
	if owners := shard.Owners(store.Route(view, method)); store.IsExpected(view, method) && len(owners) > 0 {
		return uint32(len(owners))
	}
	if WhyClassHome(view, method, configurationOf) != "" {
		return 1
	}
	return store.Load(view, messages.Kind_KIND_PROCESSOR, method.GetSocket().Processor).GetProcessor().GetOpenShards()
}

// announceClass configures the other methods of a class, and then sends its route to all partitions.
func announceClass(c Context, method *messages.Object) {
	processor, class := store.ClassOf(method)
	r := store.ReadRecord(c, store.ClassRouteKey(processor, class), new(messages.ClassRoute))
	for _, id := range r.Sockets {
		if other := store.Load(c, messages.Kind_KIND_SOCKET, id); other != nil && other.Status != store.Deleting {
			c.ConfigureSocket(other)
			configureNeighbours(c, other)
		}
	}
	if m := classConfiguration(c, processor, r); m != nil {
		sendToAll(c, m)
	}
}

// classConfiguration returns what partitions need to know about a class, or nil if it has never left home.
func classConfiguration(view kv.View, processor string, r *messages.ClassRoute) *messages.ConfigureClass {
	p := store.Load(view, messages.Kind_KIND_PROCESSOR, processor).GetProcessor()
	m := &messages.ConfigureClass{Processor: processor, Class: r.Class, Sockets: r.Sockets, Removals: r.Removals,
		Route: &messages.Route{Partitions: p.ShardPartitions, Widths: r.Widths, Key: r.Key, KeySince: r.KeySince}}
	if shard.Version(m.Route) == 0 {
		return nil
	}
	if len(r.Unfinished) > 0 {
		m.Senders = r.Senders
	}
	return m
}

func sendToAll(c apply.Context, m proto.Message) {
	_, partitions, _ := store.Network(c)
	for to := messages.GroupID(1); to <= messages.GroupID(partitions); to++ {
		c.Send(to, m)
	}
}

// RemoveClass deletes the actors of a class. If they can be moving, all partitions count the removal, because any
// of them can become a shard.
func RemoveClass(c apply.Context, processor *messages.Object, class string) {
	m, key := &messages.RemoveClass{Processor: processor.Id, Class: class}, store.ClassRouteKey(processor.Id, class)
	r := store.ReadRecord(c, key, new(messages.ClassRoute))
	if store.FeatureLevel(c) < messages.Level080 || len(r.Widths) == 0 || classConfiguration(c, processor.Id, r) == nil {
		for _, to := range shard.All(processor.GetProcessor()) {
			c.Send(to, m)
		}
		return
	}
	r.Removals++
	c.Set(key, store.Encode(r))
	m.Removals = r.Removals
	sendToAll(c, m)
}

// IntroduceClasses sends the routes of all classes to a partition that is new, or that has lost them.
func IntroduceClasses(c apply.Context, to messages.GroupID) {
	for _, o := range store.All(c, messages.Kind_KIND_PROCESSOR) {
		for _, r := range ClassesAndKeys(c, o.Id) {
			if m := classConfiguration(c, o.Id, r); m != nil {
				c.Send(to, m)
			}
		}
	}
}

// FinishMove records that a former owner has sent its actors. After the last one, the route can change again.
func FinishMove(c Context, m *messages.FinishMove) {
	key := store.ClassRouteKey(m.Processor, m.Class)
	r := store.ReadRecord(c, key, new(messages.ClassRoute))
	if len(r.Widths) != int(m.Version) || !slices.Contains(r.Unfinished, m.Partition) {
		return
	}
	r.Unfinished = slices.DeleteFunc(r.Unfinished, func(partition uint32) bool { return partition == m.Partition })
	c.Set(key, store.Encode(r))
	if len(r.Unfinished) == 0 {
		Reroute(c, store.Load(c, messages.Kind_KIND_PROCESSOR, m.Processor))
	}
}

// Forget drops the preparation and the classes of a processor that is being deleted.
func Forget(c Context, processor string) {
	store.DropRecord(c, store.Path(preparingPrefix, processor))
	store.DropRecord(c, store.Path(raisedPrefix, processor))
	store.DropRecord(c, store.Path(keysAtHomePrefix, processor))
	for _, r := range ClassesAndKeys(c, processor) {
		if classConfiguration(c, processor, r) != nil {
			sendToAll(c, &messages.ConfigureClass{Processor: processor, Class: r.Class})
		}
		c.Delete(store.ClassRouteKey(processor, r.Class))
	}
}
