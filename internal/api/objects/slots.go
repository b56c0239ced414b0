package objects

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// ListSlots queries the slots of all nodes. A node that does not respond is listed with its error, and
// the other results are still returned.
func (o *Service) ListSlots(ctx context.Context, r *connect.Request[messages.ListSlotsRequest]) (*connect.Response[messages.ListSlotsResponse], error) {
	const op = "list slots"
	var nodes []*messages.Object
	processor := ""
	err := o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		if name := r.Msg.Processor; name != "" {
			p, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, name)
			if !ok {
				return backend.NotFound(view, op, messages.Kind_KIND_PROCESSOR, name)
			}
			processor = p.Id
		}
		if name := r.Msg.Node; name != "" {
			node, ok := model.Get(view, messages.Kind_KIND_NODE, name)
			if !ok {
				return backend.NotFound(view, op, messages.Kind_KIND_NODE, name)
			}
			nodes = []*messages.Object{node}
			return nil
		}
		all, _ := model.List(view, messages.Kind_KIND_NODE, model.Filter{}, "", messages.MaxPageRows)
		nodes = slices.DeleteFunc(all, func(node *messages.Object) bool { return node.Status != model.Up })
		return nil
	})
	if err != nil {
		return nil, err
	}
	answer := &messages.ListSlotsResponse{Nodes: o.querySlots(ctx, nodes)}
	if processor != "" {
		for _, slots := range answer.Nodes {
			slots.Slots = slices.DeleteFunc(slots.Slots, func(s *messages.SlotInfo) bool { return s.ProcessorId != processor })
		}
	}
	slices.SortFunc(answer.Nodes, func(a, b *messages.NodeSlots) int { return cmp.Compare(a.Node, b.Node) })
	return rpc.Respond(answer, nil)
}

// querySlots queries the nodes concurrently.
func (o *Service) querySlots(ctx context.Context, nodes []*messages.Object) []*messages.NodeSlots {
	all := make([]*messages.NodeSlots, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() {
			slots, err := o.network.Slots(ctx, messages.NodeID(node.Id), 0)
			if err != nil {
				slots = &messages.NodeSlots{Cpus: node.GetNode().GetCpus(), Error: err.Error()}
			}
			slots.Node = node.Name
			all[i] = slots
		})
	}
	asking.Wait()
	return all
}

// weigh adds current resource usage to workers whose nodes respond.
func (o *Service) weigh(ctx context.Context, workers []*messages.Object) {
	nodes := map[string]*messages.Object{}
	for i, w := range workers {
		workers[i] = proto.Clone(w).(*messages.Object) // do not modify the model's copy
		nodes[w.GetWorker().GetNode()] = &messages.Object{Id: w.GetWorker().GetNode()}
	}
	taken := map[int32]*messages.SlotInfo{} // by process; one node's at a time
	asked := slices.Collect(maps.Values(nodes))
	for i, slots := range o.querySlots(ctx, asked) {
		clear(taken)
		for _, s := range slots.Slots {
			if other := taken[s.Process]; other != nil { // a process that runs the calls of several slots
				s.Number, s.Calls = other.Number, max(s.Calls, other.Calls)
				if slices.Index(messages.WorkerStates[:], other.State) < slices.Index(messages.WorkerStates[:], s.State) {
					s.State = other.State
				}
			}
			taken[s.Process] = s
		}
		for _, object := range workers {
			if w := object.GetWorker(); w.GetNode() == asked[i].Id {
				s := taken[w.Process]
				w.Memory, w.Cputime, w.Calls, w.State = s.GetMemory(), s.GetCputime(), s.GetCalls(), s.GetState()
				if s != nil {
					w.Slot = s.Number // the model records the slot that started it
				}
			}
		}
	}
}
