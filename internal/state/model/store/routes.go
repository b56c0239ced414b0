package store

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// RoutesPrefix exists from Level070 on. It has the widths of each socket whose processor has shards.
const RoutesPrefix = "m/route/"

// ClassRouteKey returns the key of a ClassRoute, which replaces those widths for the class's methods.
func ClassRouteKey(processor, class string) []byte { return Path(classRoutesPrefix, processor, class) }

// ClassOf returns the processor's ID and the class's name for the socket of a method.
func ClassOf(method *messages.Object) (processor, class string) {
	class, _ = messages.SplitMethod(method.GetSocket().GetFunction())
	return method.GetSocket().GetProcessor(), class
}

// Route returns a socket's route, or nil if its processor has no shards.
func Route(view kv.View, socket *messages.Object) *messages.Route {
	if !shard.IsSharded(socket.GetSocket()) {
		return nil
	}
	r := new(messages.Route)
	if socket.GetSocket().Kind.Method() {
		r.Widths = ReadRecord(view, ClassRouteKey(ClassOf(socket)), new(messages.ClassRoute)).Widths
	} else if keys := KeyRoute(view, socket); keys.Key != nil {
		r.Widths, r.Key, r.KeySince = keys.Widths, keys.Key, keys.KeySince
	} else {
		ReadRecord(view, Path(RoutesPrefix, socket.Id), r)
	}
	r.Partitions = socket.GetSocket().ShardPartitions
	return r
}

// KeyRoute returns the route of a socket's mailbox keys. It is empty if they have never left home.
func KeyRoute(view kv.View, socket *messages.Object) *messages.ClassRoute {
	return ReadRecord(view, ClassRouteKey(socket.GetSocket().GetProcessor(), shard.KeysOf(socket.Id)), new(messages.ClassRoute))
}

// HasShards reports whether any socket has a route.
func HasShards(view kv.View) bool {
	for range view.Scan([]byte(RoutesPrefix), kv.PrefixEnd([]byte(RoutesPrefix))) {
		return true
	}
	return HasClassRoutes(view)
}

const classRoutesPrefix = "m/classroute/"

// HasClassRoutes reports whether any class has a route.
func HasClassRoutes(view kv.View) bool {
	for range view.Scan([]byte(classRoutesPrefix), kv.PrefixEnd([]byte(classRoutesPrefix))) {
		return true
	}
	return false
}
