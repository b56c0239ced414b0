package node

import (
	"context"
	"fmt"

	"github.com/elasticcode/flow/internal/node/query"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// query answers a question about a partition from this node's replica of it.
func (n *Node) query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if q.GetDemand() != nil {
		report, err := n.demand.LocalReport(ctx)
		return &messages.QueryResponse{Demand: report}, err
	}
	rep := n.replicas.Get(messages.GroupID(q.GetGroup()))
	if rep == nil || rep.Partition == nil {
		return nil, messages.Errorf(messages.NotLeader, "query partition", fmt.Sprint(q.GetGroup()), "this node does not store the requested data; try again, or use another node")
	}
	if changes := q.GetChanges(); changes != nil {
		return &messages.QueryResponse{Changes: rep.Changes.Await(ctx, changes, rep.Applied())}, nil
	}
	replica.AwaitItems(ctx, rep, q)
	now := n.boundary.Now()
	if q.GetActivity() != nil {
		now = rep.Now() // metrics are stored by the log's time, which can be ahead
	}
	response := &messages.QueryResponse{}
	err := rep.View(func(view kv.View, applied uint64) error {
		response.Index = applied
		if q.GetSources() != nil {
			response.Sources = sourceReports(rep, view, n.self.Name())
			return nil
		}
		return query.DispatchContext(ctx, view, q, response, now.UnixMicro())
	})
	if err == nil && q.GetStats().GetLoad() {
		response.Stats.Load = rep.Load()
	}
	return response, err
}
