package shards

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Once a socket spreads by key, it has a route like a class, even after it has lost its settings. Its keys can still
// have overrides and open calls.

// keysAtHomePrefix marks the processors that had shards and keys before Level080. An upgrade must start no move.
const keysAtHomePrefix = "m/keysathome/"

// WhyKeysWait is the reason of a socket that spreads once its processor's number of shards is repeated.
const WhyKeysWait = "its keys have been at home since before release 0.8.0, and spread when you repeat --shards"

func hasManyKeys(s *messages.Socket) bool { return s.Per != "" || s.Cache != 0 }

// whyKeysHome returns why a socket's settings per key need one shard, or "".
func whyKeysHome(view kv.View, s *messages.Socket) string {
	switch {
	case !s.Keyed() || s.Kind.Method(): // an actor has its own count of waiting calls
		return ""
	case !hasManyKeys(s):
		return "it lacks the setting per, so all its calls share one mailbox key"
	case store.FeatureLevel(view) < messages.Level080:
		return "it has settings per key"
	case keepsKeysAtHome(view, s.Processor):
		return WhyKeysWait
	}
	return ""
}

// KeepKeysAtHome must be called when the network reaches Level080.
func KeepKeysAtHome(tx kv.Tx) {
	for _, o := range store.All(tx, messages.Kind_KIND_SOCKET) {
		if s := o.GetSocket(); shard.IsSharded(s) && hasManyKeys(s) && o.Status != store.Deleting {
			tx.Set(store.Path(keysAtHomePrefix, s.Processor), []byte{})
		}
	}
}

func keepsKeysAtHome(view kv.View, processor string) bool {
	_, ok := view.Get(store.Path(keysAtHomePrefix, processor))
	return ok
}

// SpreadKeys reverses KeepKeysAtHome for a processor whose update has named its shards.
func SpreadKeys(c Context, processor string, fields []string) {
	if !slices.Contains(fields, Field) || !keepsKeysAtHome(c, processor) {
		return
	}
	c.Delete(store.Path(keysAtHomePrefix, processor))
	if o := store.Load(c, messages.Kind_KIND_PROCESSOR, processor); !IsPreparing(o.GetProcessor()) { // or else they move twice
		Reroute(c, o)
	}
}

// routeKeys is like routeClass for a socket's keys. It sends their route to all partitions before the socket's
// configuration, so a shard that knows of the route also has it.
func routeKeys(c Context, socket *messages.Object, m *messages.ConfigureSocket, wanted uint32) bool {
	r, rule := store.KeyRoute(c, socket), shard.KeyRule(m.Keys)
	if len(r.Unfinished) > 0 || proto.Equal(r.Key, rule) && r.Widths[len(r.Widths)-1] == wanted {
		return false
	}
	if r.Key == nil {
		r.Class, r.Sockets, r.Widths = shard.KeysOf(socket.Id), []string{socket.Id}, m.Route.Widths
		if shard.Spreads(m.Route) { // earlier settings can have left keys at home
			r.Widths = append(r.Widths, 1)
		}
		store.DropRecord(c, store.Path(store.RoutesPrefix, socket.Id))
	}
	if !proto.Equal(r.Key, rule) {
		r.Key, r.KeySince = rule, uint32(len(r.Widths))
	}
	changeWidth(c, r, m.Route.Partitions, wanted)
	processor := socket.GetSocket().Processor
	c.Set(store.ClassRouteKey(processor, r.Class), store.Encode(r))
	m.Route.Widths, m.Route.Key, m.Route.KeySince = r.Widths, r.Key, r.KeySince
	sendToAll(c, classConfiguration(c, processor, r))
	return true
}
