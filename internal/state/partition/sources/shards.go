package sources

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// A shard cannot refuse an item, because the source has moved past it. So an item with the stamp of an earlier
// route visits each later owner of its key. Any of them can find that it is a duplicate.

// RoutingID returns the ID whose hash selects an item's shard. A message with two possible IDs follows its former
// one, so that one shard knows both.
func RoutingID(item *messages.IngestItem) messages.CallID {
	return cmp.Or(messages.CallIDFrom(item.Former), idOf(item))
}

// Move gives an item for a socket a stamp, and the IDs that it has in a partition.
func Move(item *messages.IngestItem, to messages.GroupID, stamp uint32) {
	if moved := shard.Move(idOf(item), to).Bytes(); item.Batch != nil {
		item.Batch.First, item.Batch.Route = moved, stamp
	} else {
		item.Call.Id, item.Call.Route = moved, stamp
	}
	for _, other := range []*[]byte{&item.Letter, &item.Former} {
		if len(*other) > 0 {
			*other = shard.Move(messages.CallIDFrom(*other), to).Bytes()
		}
	}
}

// ClassRoute returns the route by which a partition's sources must address the calls of a method, or of a socket
// whose keys have left home. It returns nil if the partition knows none.
func ClassRoute(view kv.View, socketID string) *messages.Route {
	if c := move.OfSocket(view, socketID); c != nil {
		return c.Route
	}
	return nil
}

// checkRoutes rejects a source's calls of methods unless they follow this partition's route. Its marker tells a
// former owner that no such call of an earlier route is left in its outbox.
func checkRoutes(ctx *apply.Context, items []*messages.IngestItem) *messages.Error {
	if ctx.Partition.Level < messages.Level070 {
		return nil
	}
	routes := map[string]*messages.Route{}
	for _, item := range items {
		socketID, stamp := cmp.Or(item.Call.GetSocket(), item.Batch.GetSocket()), max(item.Call.GetRoute(), item.Batch.GetRoute())
		if _, known := routes[socketID]; !known {
			routes[socketID] = ClassRoute(ctx.Tx, socketID)
		}
		if route := routes[socketID]; route != nil && stamp != shard.DuplicatesOnly && stamp != shard.Version(route) {
			return shard.Stale(item.Name)
		}
	}
	return nil
}

// forwardStale sends an item on to the next owner of its key, and reports whether there is one. id is the
// item's ID before any redirect.
func forwardStale(ctx *apply.Context, k *socket.Socket, item *messages.IngestItem, id messages.CallID) bool {
	if k.Class != 0 || calls.ClassRoute(ctx, k) != nil { // markers order the calls of actors and keys, and a misplaced one is relayed
		return false
	}
	to, stamp := shard.NextOwner(k.Config.Route, cmp.Or(messages.CallIDFrom(item.Former), id), ctx.Group, max(item.Call.GetRoute(), item.Batch.GetRoute()))
	if to == ctx.Group {
		return false
	}
	next := proto.CloneOf(item)
	if next.Call != nil {
		next.Call.Id = id.Bytes()
	}
	Move(next, to, stamp)
	values.Mail(ctx, to, &messages.ForwardIngested{Items: []*messages.IngestItem{next}})
	return true
}
