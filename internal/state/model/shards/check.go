package shards

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Check checks the shards of all processors, and that each socket has the route that its configuration requires.
func Check(view kv.View, configurationOf Configurations) error {
	preparing := 0
	for _, o := range store.All(view, messages.Kind_KIND_PROCESSOR) {
		p := o.GetProcessor()
		if !shard.IsSharded(p) || o.Status == store.Deleting {
			continue
		}
		distinct := slices.Compact(slices.Sorted(slices.Values(p.ShardPartitions)))
		if len(distinct) != int(p.Shards) || shard.All(p)[0] != shard.Home(p, shard.Identity) {
			return fmt.Errorf("processor %s asks for %d shards, but has the partitions %v", o.Name, p.Shards, p.ShardPartitions)
		}
		if IsPreparing(p) {
			preparing++
		}
		for _, socket := range livingSockets(view, o) {
			m := configurationOf(socket)
			isCurrent := len(shard.Owners(m.Route)) == int(width(view, socket, m))
			if m.Route.GetKey() != nil {
				isCurrent = isCurrent && proto.Equal(m.Route.Key, shard.KeyRule(m.Keys)) || IsMoving(view, o.Id)
			}
			if socket.GetSocket().Kind.Method() {
				isCurrent = len(shard.Owners(m.Route)) == int(classWidth(view, socket, configurationOf)) || IsMoving(view, o.Id)
			}
			if !slices.Equal(m.Route.GetPartitions(), p.ShardPartitions) || !isCurrent {
				return fmt.Errorf("socket %s has the outdated route %v", socket.Name, m.Route)
			}
		}
	}
	if stored := len(store.KeysBelow(view, []byte(preparingPrefix))); stored != preparing {
		return fmt.Errorf("%d processors have shards that are not open, but %d preparations are stored", preparing, stored)
	}
	for _, id := range store.KeysBelow(view, []byte(store.RoutesPrefix)) {
		if store.Load(view, messages.Kind_KIND_SOCKET, id) == nil {
			return fmt.Errorf("the deleted socket %s has a route", id)
		}
	}
	return nil
}
