package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/wiring"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Route calls [store.Route].
func Route(view kv.View, socket *messages.Object) *messages.Route { return store.Route(view, socket) }

// HasShards calls [store.HasShards].
func HasShards(view kv.View) bool { return store.HasShards(view) }

// WhyHome returns why a socket stays at home if its processor has shards, or "" if it spreads.
func WhyHome(view kv.View, socket *messages.Object) string {
	if socket.GetSocket().GetKind().Method() {
		return shards.WhyClassHome(view, socket, func(o *messages.Object) *messages.ConfigureSocket { return configurationIn(view, o) })
	}
	return shards.WhyHome(view, socket, configurationIn(view, socket))
}

func configurationIn(view kv.View, socket *messages.Object) *messages.ConfigureSocket {
	queue := store.Load(view, messages.Kind_KIND_QUEUE, socket.GetSocket().Queue)
	return socketConfiguration(view, func() *wiring.Graph { return wiring.NewGraph(view) }, socket, queue.GetQueue())
}

func (k checker) shards() error {
	return shards.Check(k.view, func(socket *messages.Object) *messages.ConfigureSocket { return configurationIn(k.view, socket) })
}

// IntroduceProcessor implements shards.Context.
func (c *change) IntroduceProcessor(o *messages.Object, to messages.GroupID) {
	m := processorConfiguration(c, o)
	m.Since = c.index
	c.Send(to, shards.ProcessorIn(m, slices.Index(shard.All(o.GetProcessor()), to)))
	c.Send(to, sharedlimits.Configuration(c, o, to))
	c.Send(to, &messages.ConfigureIndexes{Processor: o.Id, Indexes: classes.Indexes(c, o.Id)})
}

// Reroute implements apply.Context.
func (c *change) Reroute(processor *messages.Object) { shards.Reroute(c, processor) }

// IntroduceClasses implements servers.Context.
func (c *change) IntroduceClasses(to messages.GroupID) { shards.IntroduceClasses(c, to) }

// ClassRoute returns the route of a class, or nil if its processor has no shards.
func ClassRoute(view kv.View, processor *messages.Object, class string) *messages.Route {
	if !shard.IsSharded(processor.GetProcessor()) {
		return nil
	}
	r := store.ReadRecord(view, store.ClassRouteKey(processor.Id, class), new(messages.ClassRoute))
	return &messages.Route{Partitions: processor.GetProcessor().ShardPartitions, Widths: r.Widths, Key: r.Key, KeySince: r.KeySince}
}

// UnconstrainedClasses implements apps.Context.
func (c *change) UnconstrainedClasses(processor *messages.Object) []*messages.ClassRoute {
	return shards.Unconstrained(c, processor, c.ConfigurationOf)
}

// ClassNeeds implements apps.Context.
func (c *change) ClassNeeds(processor *messages.Object) map[string]string {
	return ClassNeeds(c, processor)
}

// ClassNeeds calls [shards.ClassNeeds].
func ClassNeeds(view kv.View, processor *messages.Object) shards.Needs {
	return shards.ClassNeeds(view, processor, func(o *messages.Object) *messages.ConfigureSocket { return configurationIn(view, o) })
}
