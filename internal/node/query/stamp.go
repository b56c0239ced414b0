package query

import (
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// checkStamp refuses a query that needs all shards of a processor, unless its sender knows of them all.
// The sender would otherwise take this shard's part for the whole.
func checkStamp(view kv.View, request *messages.QueryRequest) error {
	if request.GetShards() == shardquery.EveryPartition {
		return nil
	}
	sockets, id := subjectsOf(request)
	if id != "" {
		return checkShards(view, id, request.Shards)
	}
	for _, id := range sockets {
		if k, ok := socket.Load(view, id, nil); ok && len(k.Config.Route.GetPartitions()) > int(request.Shards) {
			if err := checkShards(view, k.Config.Processor, request.Shards); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkShards(view kv.View, id string, stamp uint32) error {
	switch p := processor.Load(view, id, nil).Config; {
	case p.GetShards() < 2 || stamp >= p.Shards:
		return nil
	case stamp == 0:
		return messages.Errorf(messages.Invalid, "query", "processor "+p.Name, "internal error: the query reads only one of its %d shards", p.Shards)
	default:
		return shardquery.Outdated(p.Name, p.Shards)
	}
}

// subjectsOf returns the IDs of the sockets, or of the processor, whose calls or actors a query reads. It
// returns none for queries about gates, schedules, limits and stored code, because home has all of those.
func subjectsOf(request *messages.QueryRequest) (sockets []string, processorID string) {
	one := func(id string) []string {
		if id == "" {
			return nil
		}
		return []string{id}
	}
	switch q := request.GetQuery().(type) {
	case *messages.QueryRequest_Stats:
		sockets = one(q.Stats.GetSocket())
	case *messages.QueryRequest_List:
		sockets = one(q.List.GetSocket())
	case *messages.QueryRequest_Find:
		sockets = one(q.Find.GetList().GetSocket())
	case *messages.QueryRequest_Dead:
		sockets = one(q.Dead.GetSocket())
	case *messages.QueryRequest_Answers:
		sockets = one(q.Answers.GetSocket())
	case *messages.QueryRequest_Metrics:
		sockets = q.Metrics.GetSockets()
	case *messages.QueryRequest_Busiest:
		sockets = q.Busiest.GetSockets()
	case *messages.QueryRequest_Activity:
		sockets = q.Activity.GetSockets()
	case *messages.QueryRequest_Pressure:
		sockets = q.Pressure.GetSockets()
	case *messages.QueryRequest_WorkflowPins:
		sockets = q.WorkflowPins.GetSockets()
	case *messages.QueryRequest_Mailboxes:
		sockets = one(q.Mailboxes.GetSocket())
	case *messages.QueryRequest_Actors:
		processorID = q.Actors.GetProcessor()
	case *messages.QueryRequest_ActorData:
		processorID = q.ActorData.GetProcessor()
	case *messages.QueryRequest_Move:
		processorID = q.Move.GetProcessor()
	case *messages.QueryRequest_Notifications:
		processorID = q.Notifications.GetProcessor()
	case *messages.QueryRequest_ActorVersion:
		processorID = q.ActorVersion.GetProcessor()
	case *messages.QueryRequest_Map:
		if !isOfMethod(q.Map) {
			processorID = q.Map.GetProcessor()
		}
	case *messages.QueryRequest_Pins:
		processorID = q.Pins.GetProcessor()
	case *messages.QueryRequest_Canary:
		processorID = q.Canary.GetProcessor()
	case *messages.QueryRequest_Recording:
		processorID = q.Recording.GetProcessor()
	}
	return sockets, processorID
}
