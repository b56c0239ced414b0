package shards

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// WhyHome returns why a socket with a configuration must stay at home, or "" if it can spread. Most reasons
// need one count or one order for all of its calls.
func WhyHome(view kv.View, socket *messages.Object, m *messages.ConfigureSocket) string {
	s := socket.GetSocket()
	switch {
	case s.Home:
		return "it has the setting home"
	case store.IsExpected(view, socket):
		return "its code has not been deployed yet"
	}
	return cmp.Or(whyOneShard(view, s, m, len(sharedlimits.Limits(view, s.Processor)) > 0), whyKeysHome(view, s))
}

// whyOneShard returns the setting that needs one count or one order for all calls of a socket, or "".
// hasLimits is set if its processor has a shared limit.
func whyOneShard(view kv.View, s *messages.Socket, m *messages.ConfigureSocket, hasLimits bool) string {
	switch {
	case s.Ordered:
		return "it is ordered"
	case s.Ratelimit != "":
		return "it has a rate limit"
	case hasGate(m) || s.Wait:
		return "it has a gate"
	case m.MaxLength > 0 || m.MaxLengthBytes > 0:
		return "its queue is bounded"
	case (s.Kind.Durable() || s.Kind.Method()) && sharedlimits.SpanShards(view): // home grants their places
	case s.SharedLimit != "":
		return "it has a shared limit"
	case s.Kind.Durable() && hasLimits:
		return "its steps can use a shared limit of the processor"
	}
	return ""
}

func hasGate(m *messages.ConfigureSocket) bool {
	return m.Wait || slices.ContainsFunc(m.Incoming, func(p *messages.PlugFrom) bool { return p.Argument != "" })
}

// width returns how many shards should own a socket's new calls.
func width(view kv.View, socket *messages.Object, m *messages.ConfigureSocket) uint32 {
	if WhyHome(view, socket, m) != "" {
		return 1
	}
	return store.Load(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().Processor).GetProcessor().GetOpenShards()
}

// Route brings a socket's route up to date, also in its configuration. It reports whether the route has changed.
func Route(c Context, socket *messages.Object, m *messages.ConfigureSocket) bool {
	if m.Route == nil {
		return false
	}
	if socket.GetSocket().Kind.Method() {
		return routeClass(c, socket, m)
	}
	wanted := width(c, socket, m)
	if m.Route.Key != nil || m.Keys != nil && !m.Keys.OnlyGroupsBatches() && wanted > 1 {
		return routeKeys(c, socket, m, wanted)
	}
	if int(wanted) == len(shard.Owners(m.Route)) {
		return false
	}
	m.Route.Widths = append(m.Route.Widths, wanted)
	saveWidths(c, socket, m.Route.Widths)
	return true
}

func saveWidths(tx kv.Tx, socket *messages.Object, widths []uint32) {
	tx.Set(store.Path(store.RoutesPrefix, socket.Id), store.Encode(&messages.Route{Widths: widths}))
}

// Reroute updates the routes of all sockets of a processor.
func Reroute(c Context, processor *messages.Object) {
	if shard.IsSharded(processor.GetProcessor()) {
		for _, socket := range livingSockets(c, processor) {
			c.ConfigureSocket(socket)
		}
	}
}

// Announce passes a socket's new route on, after its shards have been sent its configuration.
func Announce(c Context, socket *messages.Object) {
	if socket.GetSocket().Kind.Method() {
		announceClass(c, socket)
	} else {
		configureNeighbours(c, socket)
	}
}

// configureNeighbours tells the sockets that have a plug to or from a socket where its calls are.
func configureNeighbours(c Context, socket *messages.Object) {
	for _, plug := range store.Referring(c, store.ReferenceTo(socket), messages.Kind_KIND_PLUG) {
		for _, id := range []string{plug.GetPlug().Source, plug.GetPlug().Target} {
			c.ConfigureSocket(store.Load(c, messages.Kind_KIND_SOCKET, id))
		}
	}
}
