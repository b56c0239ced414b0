package objects

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/conc/timeout"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// visibleClasses returns the classes that have a route and a visible socket, and what the model knows of their moves.
func visibleClasses(view kv.View, processor *messages.Object, seen func(*messages.Object) bool) (classes []shardquery.Class, infos []*messages.ClassShards) {
	for _, r := range shards.Classes(view, processor.Id) {
		isVisible := func(id string) bool {
			socket := store.Load(view, messages.Kind_KIND_SOCKET, id)
			return socket != nil && (seen == nil || seen(socket))
		}
		if slices.ContainsFunc(r.Sockets, isVisible) {
			classes = append(classes, shardquery.Class{Processor: processor, Name: r.Class, Route: model.ClassRoute(view, processor, r.Class)})
			infos = append(infos, &messages.ClassShards{Class: r.Class, MovingFrom: r.Unfinished})
		}
	}
	return classes, infos
}

// keysOf returns the class that stands for a socket's keys, and what the model knows of their move. The description
// is nil if they have never left home.
func keysOf(view kv.View, processor, socket *messages.Object) (shardquery.Class, *messages.ClassShards) {
	r := store.KeyRoute(view, socket)
	if r.Key == nil {
		return shardquery.Class{}, nil
	}
	return shardquery.Class{Processor: processor, Name: r.Class, Route: model.Route(view, socket)}, &messages.ClassShards{Socket: socket.Name, MovingFrom: r.Unfinished}
}

// mayListMembers reports whether the caller may see the actors of a class, or the keys of a socket.
func (o *Service) mayListMembers(ctx context.Context, class shardquery.Class) (bool, error) {
	if socket, isKeys := shard.SocketOfKeys(class.Name); isKeys {
		return o.guard.Permits(ctx, messagesconnect.MailboxesListProcedure, &messages.ListMailboxesRequest{Socket: socket})
	}
	return o.guard.Permits(ctx, messagesconnect.ActorsListProcedure, &messages.ListActorsRequest{Class: class.Processor.Id + "." + class.Name})
}

// describeMove adds what the reachable shards know about a class. A shard that does not respond gets a problem.
func (o *Service) describeMove(ctx context.Context, class shardquery.Class, all []*messages.ShardInfo, info *messages.ClassShards) error {
	mayList, err := o.mayListMembers(ctx, class)
	if err != nil {
		return err
	}
	info.Actors = make([]int64, len(all))
	var idle []int64
	for i, s := range all {
		if s.Problem != "" || s.State != messages.ShardOpen {
			continue
		}
		bounded, cancel := timeout.After(ctx, shardTimeout)
		response, err := o.queryLatest(bounded, shardquery.To(class.Processor.GetProcessor(), messages.GroupID(s.Partition), class.MoveQuery()))
		if err != nil {
			s.Problem = timeout.Explain(bounded, err).Error()
		}
		cancel()
		m := response.GetMove()
		if info.Actors[i] = m.GetActors(); mayList {
			info.HeldBack = append(info.HeldBack, m.GetBusy()...)
		}
		info.HeldBackFor = max(info.HeldBackFor, m.GetBusyFor())
		info.LowSpace = append(info.LowSpace, m.GetLowSpace()...)
		if int(m.GetVersion()) == len(class.Route.GetWidths()) {
			idle = append(idle, m.GetIdle())
		}
	}
	if info.Socket != "" {
		info.Actors = nil
	}
	info.LowSpace = slices.Compact(slices.Sorted(slices.Values(info.LowSpace)))
	slices.Sort(info.HeldBack)
	// Only former owners take steps. The other shards look idle since the start of the move.
	isLostSender := func(s *messages.ShardInfo) bool {
		return s.Problem != "" && slices.Contains(info.MovingFrom, s.Partition)
	}
	if len(info.MovingFrom) > 0 && len(idle) > 0 && !slices.ContainsFunc(all, isLostSender) {
		info.Idle = slices.Min(idle)
	}
	return nil
}
