package ingest

import (
	"cmp"
	"fmt"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/connectors"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// plan is what the model says about a source.
type plan struct {
	*messages.Source
	id, name, owner string

	connection    *messages.Object // nil if it does not exist
	networkPaused bool

	queue   *destination            // set if the target is a queue
	toTopic bool                    // that queue is a topic, so sockets has only the subscribers that can be full
	sockets map[string]*destination // by name: the target, the queue's sockets, or those that rows may call
	missing string                  // why there is no target to call
}

// destination is a socket or a queue.
type destination struct {
	id, name  string
	partition messages.GroupID // a socket's home
	route     *messages.Route  // nil unless a socket's processor has shards
	Socket                     // nil for a queue
}

// readPlan returns nil if the source was deleted.
func readPlan(network Network, view kv.View, id string) *plan {
	o, ok := model.Get(view, messages.Kind_KIND_SOURCE, id)
	if !ok {
		return nil
	}
	p := &plan{Source: o.GetSource(), id: o.Id, name: o.Name, owner: o.Owner, networkPaused: model.IsPaused(view), sockets: map[string]*destination{}}
	connection, _ := p.Origin()
	if c, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, connection); ok && c.Status != model.Deleting {
		p.connection = c
	}
	targets := p.findTarget(view)
	for _, socket := range targets {
		if checker := network.Socket(view, socket.Id); checker != nil && socket.Status != model.Deleting && (!p.toTopic || isBounded(view, socket)) {
			p.sockets[socket.Name] = &destination{socket.Id, socket.Name, shard.Home(socket.GetSocket(), shard.Routing), model.Route(view, socket), checker}
		}
	}
	if kind, name := p.Target(); len(p.sockets) == 0 && (!p.toTopic || len(targets) == 0) {
		switch {
		case p.queue != nil:
			p.missing = fmt.Sprintf("queue %s has no sockets", name)
		case p.isOutbox():
			p.missing = "no socket matches " + name
		default:
			p.missing = fmt.Sprintf("%s %s does not exist", kind.Word(), name)
		}
	}
	return p
}

// findTarget returns the sockets that get the source's calls, and sets queue.
func (p *plan) findTarget(view kv.View) []*messages.Object {
	kind, name := p.Target()
	if kind == messages.Kind_KIND_SOCKET {
		return connectors.SocketsMatching(view, name)
	}
	queue, ok := model.Get(view, kind, name)
	if !ok || queue.Name != name || queue.Status == model.Deleting {
		return nil
	}
	p.queue = &destination{id: queue.Id, name: queue.Name, partition: messages.GroupID(queue.GetQueue().Partition)}
	p.toTopic = topics.Is(queue)
	if !outbox.Acknowledged(view, p.queue.partition, outbox.Last(view, p.queue.partition)) { // it may not know all routes yet
		p.missing = "the queue's partition is being configured"
	}
	if p.toTopic {
		return topics.Subscribers(view, queue.Name)
	}
	return connectors.SocketsOfQueue(view, queue)
}

// isBounded reports whether a socket's queue limits its mailbox.
func isBounded(view kv.View, socket *messages.Object) bool {
	queue, _ := model.Get(view, messages.Kind_KIND_QUEUE, socket.GetSocket().Queue)
	return queue.GetQueue().GetMaxLength() > 0 || queue.GetQueue().GetMaxLengthBytes() > 0
}

func (p *plan) isOutbox() bool { return connectors.IsOutbox(p.connection) }

// target returns the destination of a broker's messages, or nil if it does not exist.
func (p *plan) target() *destination { return cmp.Or(p.queue, p.sockets[p.To]) }

// usesKeys reports whether messages that differ only in their keys become different calls.
func (p *plan) usesKeys() bool {
	return p.queue != nil || p.target().IsMethod() || p.Format == messages.FormatMessage || p.Format == messages.FormatFull
}

// subscription returns a text that changes whenever the source must reconnect.
func (p *plan) subscription() string {
	c := p.connection.GetProcessor()
	return fmt.Sprintf("%d %s %q %q %q %d %t %t", p.Starts, p.connection.GetId(), c.GetGitrepo(), c.GetEnv(), c.GetSecrets(), c.GetSecretsChanged(), c.GetApart(), p.networkPaused)
}
