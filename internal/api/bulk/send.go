package bulk

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// maxLanes is how many lanes of one request are served concurrently.
const maxLanes = 256

// Send makes each item durable, and returns an id or an error for each.
//
// The items of one socket or actor class form a lane, and all workflows form another. Each lane is
// stored in order.
func (s *Service) Send(ctx context.Context, request *connect.Request[messages.SendRequest]) (*connect.Response[messages.SendResponse], error) {
	const op = "send"
	items := request.Msg.Items
	if err := checkCount(op, len(items)); err != nil {
		return nil, err
	}
	limit, err := rpc.Timeout(op, request.Msg.Timeout)
	if err != nil {
		return nil, err
	}
	if limit == 0 {
		limit = rpc.Patience
	}
	parked, err := parseParked(op, request.Msg.ParkedShards)
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	results := make([]*messages.SendResult, len(items))
	for i := range results {
		results[i] = &messages.SendResult{Skipped: true}
	}
	var group errgroup.Group
	group.SetLimit(maxLanes)
	// One socket that cannot be looked up must not use all the time of the others.
	for _, indexes := range lanesOf(items, s.laneNames(bounded, items, limit/2)) {
		group.Go(func() error {
			l := &laneSender{Service: s, request: request, results: results, checkLimit: limit / 4, parked: parked}
			l.send(ctx, bounded, indexes)
			return nil
		})
	}
	return rpc.Respond(&messages.SendResponse{Results: results}, group.Wait())
}

// socketOf returns the socket that an item names. It is empty for a workflow.
func socketOf(item *messages.SendItem) string {
	if item.GetBatch() != nil {
		return item.GetBatch().GetSocket()
	}
	return item.GetRun().GetSocket()
}

// laneNames returns the name of each socket's lane. A socket that is missing, or that the caller may
// not run, has a lane of its own, so that skipped items reveal nothing about it.
func (s *Service) laneNames(ctx context.Context, items []*messages.SendItem, limit time.Duration) map[string]string {
	names := map[string]string{}
	for _, item := range items {
		names[socketOf(item)] = ""
	}
	if len(names) == 1 {
		return names
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	sockets := slices.Collect(maps.Keys(names))
	found := make([]string, len(sockets))
	var group errgroup.Group
	group.SetLimit(maxLanes)
	for i, socket := range sockets {
		group.Go(func() error {
			found[i] = s.laneName(ctx, socket)
			return nil
		})
	}
	_ = group.Wait() // never fails
	for i, socket := range sockets {
		names[socket] = found[i]
	}
	return names
}

func (s *Service) laneName(ctx context.Context, socket string) (name string) {
	if socket == "" {
		return ""
	}
	failure := s.serveItem(ctx, messagesconnect.TasksSendProcedure, func() error {
		if err := s.guard.Allow(ctx, messagesconnect.TasksSubmitProcedure, &messages.RunRequest{Socket: socket}); err != nil {
			return err
		}
		to, err := s.sockets.Find(ctx, "send to", socket)
		if err == nil {
			name = to.Lane()
		}
		return err
	})
	switch {
	case failure == nil:
		return name
	case isPermanent(failure): // the items report it
		return "socket " + socket
	}
	// The items look the socket up again, and it may turn out to be a method.
	class, _ := messages.SplitClass(socket)
	return "class " + cmp.Or(class, socket)
}

// lanesOf groups the indexes of items by lane, in order.
func lanesOf(items []*messages.SendItem, names map[string]string) (lanes [][]int) {
	byName := map[string]int{}
	for i, item := range items {
		name := names[socketOf(item)]
		lane, ok := byName[name]
		if !ok || plant.On(plant.SendOvertakes) {
			lane, lanes = len(lanes), append(lanes, nil)
			byName[name] = lane
		}
		lanes[lane] = append(lanes[lane], i)
	}
	return lanes
}
