package scenario

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// locate returns the partition and the stamp for a key that a client sends to a socket, as the API does. It
// prints a refusal and returns nil where the API would wait.
func (w *world) locate(socket *messages.Object, key string, args *messages.Arguments) (*group, uint32) {
	route := model.Route(w.model(), socket)
	if shard.Version(route) == 0 {
		return w.groups[shard.Home(socket.GetSocket(), shard.Routing)], 0
	}
	keys := shardquery.NewKeys(func(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
		answer, err := partition.FormerOwner(w.groups[q.Group].state, messages.GroupID(q.Group), q.GetFormerOwner(), w.now)
		return &messages.QueryResponse{FormerOwner: answer}, err
	})
	actor := calls.PlacingKey(route, args)
	if id, ok := calls.ActorID(args); ok && socket.GetSocket().Kind.Method() {
		actor = &id
	}
	impatient, cancel := context.WithCancel(context.Background())
	cancel()
	to, stamp, err := keys.Locate(impatient, shardquery.Key{Socket: socket.Id, Route: route, ID: messages.NewCallID(key, 0, 0), Actor: actor,
		Probe: func(in messages.GroupID) proto.Message {
			return &messages.Enqueue{Id: messages.NewCallID(key, in, 0).Bytes(), Owner: owner}
		}})
	if err != nil && w.deliverSlow() { // a twin waits as the API does
		w.deliverAll()
		return w.locate(socket, key, args)
	}
	if err != nil {
		w.printf("refused: %v", err)
		return nil, 0
	}
	return w.groups[to], stamp
}

// childPartition returns the partition for a call that an attempt sends, as a node resolves it.
func (w *world) childPartition(parent *messages.Start, socket *messages.Object, number int) uint32 {
	if route := model.Route(w.model(), socket); shard.Spreads(route) && !shard.ByKey(route) {
		return uint32(shard.ForChild(route, socket.GetSocket().Processor == parent.Processor, messages.CallIDFrom(parent.Call), uint32(number)))
	}
	return uint32(shard.Home(socket.GetSocket(), shard.Routing))
}

// shardOf describes where a call is, if its processor has shards.
func (w *world) shardOf(c *messages.Call) string {
	if o, _ := model.Get(w.model(), messages.Kind_KIND_SOCKET, c.Socket); shard.IsSharded(o.GetSocket()) {
		return fmt.Sprintf("in p%d, ", messages.CallIDFrom(c.Id).Partition())
	}
	return ""
}

// routeFacts describes the route of each socket whose processor has shards.
func routeFacts(w *world) (facts []fact) {
	for _, o := range w.objects(messages.Kind_KIND_SOCKET) {
		route := model.Route(w.model(), o)
		if route == nil {
			continue
		}
		text := fmt.Sprint("spread over ", shard.Owners(route))
		if !shard.Spreads(route) {
			text = "at home"
			if why := model.WhyHome(w.model(), o); why != "" {
				text += ", because " + why
			}
		}
		if shard.Spreads(route) && shard.ByKey(route) {
			text += " by key"
		}
		if o.GetSocket().Kind.Method() && shards.IsMoving(w.model(), o.GetSocket().Processor) || len(store.KeyRoute(w.model(), o).Unfinished) > 0 {
			text += ", moving"
		}
		facts = append(facts, fact{subject: "route of " + o.Name, text: text})
	}
	return facts
}

// ownerOf returns the partition that owns an actor according to the model.
func (w *world) ownerOf(processor *messages.Object, class, id string) *group {
	p := processor.GetProcessor()
	for _, r := range shards.Classes(w.model(), processor.Id) {
		if r.Class == class {
			return w.groups[shard.ForActor(shard.Owners(&messages.Route{Partitions: p.ShardPartitions, Widths: r.Widths}), id)]
		}
	}
	return w.groups[shard.Home(p, shard.Routing)]
}
