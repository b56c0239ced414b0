package objects

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

const (
	maxFlows     = 100
	maxFlowPlugs = 100_000 // objects read to find the flows
)

// ListFlows groups the sockets that plugs connect, so that a large network can be viewed one flow at a
// time.
func (o *Service) ListFlows(ctx context.Context, _ *connect.Request[messages.ListFlowsRequest]) (*connect.Response[messages.ListFlowsResponse], error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	socketStatuses := o.socketStatuses(bounded)
	var flows []*messages.ConnectedFlow
	err := o.reads.Latest(bounded, nil, func(view kv.View, _ uint64) error {
		for _, ids := range connected(allPlugs(view)) {
			if sockets := o.among(ctx, view, ids, model.Filter{}); len(sockets) > 0 {
				flows = append(flows, flowOf(sockets, socketStatuses))
			}
		}
		return nil
	})
	slices.SortFunc(flows, func(a, b *messages.ConnectedFlow) int {
		switch {
		case a.Stuck == b.Stuck:
			return cmp.Or(cmp.Compare(b.Waiting+b.Failed, a.Waiting+a.Failed), strings.Compare(a.Name, b.Name))
		case a.Stuck:
			return -1
		}
		return 1
	})
	return rpc.Respond(&messages.ListFlowsResponse{Flows: flows[:min(len(flows), maxFlows)], Total: int64(len(flows))}, rpc.Annotate(ctx, err, "list", "flows"))
}

func allPlugs(view kv.View) (plugs []*messages.Object) {
	for after := ""; len(plugs) < maxFlowPlugs; after = plugs[len(plugs)-1].Id {
		page, _ := model.List(view, messages.Kind_KIND_PLUG, model.Filter{}, after, messages.MaxPageRows)
		if len(page) == 0 {
			break
		}
		plugs = append(plugs, page...)
	}
	return plugs
}

// connected returns the IDs of the sockets of each connected component.
func connected(plugs []*messages.Object) (components [][]string) {
	next := map[string][]string{}
	for _, o := range plugs {
		p := o.GetPlug()
		next[p.Source] = append(next[p.Source], p.Target)
		next[p.Target] = append(next[p.Target], p.Source)
	}
	for first := range next {
		var ids []string
		for todo := []string{first}; len(todo) > 0; todo = todo[1:] {
			if others, unseen := next[todo[0]]; unseen {
				delete(next, todo[0])
				ids, todo = append(ids, todo[0]), append(todo, others...)
			}
		}
		components = append(components, ids)
	}
	return components
}

func flowOf(sockets []*messages.Object, socketStatuses map[string]*messages.Standing) *messages.ConnectedFlow {
	f := &messages.ConnectedFlow{Name: sockets[0].Name, Sockets: int64(len(sockets))}
	for _, s := range sockets {
		at := socketStatuses[s.Id]
		f.Name, f.Stuck = min(f.Name, s.Name), f.Stuck || at.GetStuck()
		f.Waiting += at.GetWaiting()
		f.Failed += at.GetFailed()
	}
	return f
}
