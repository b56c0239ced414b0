package calls

import (
	"context"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// explainSharedLimit adds why a call outside its processor's home gets no place. Only home knows that.
func (s *Service) explainSharedLimit(ctx context.Context, id messages.CallID, why *messages.Explanation) error {
	if why.Cause != partition.SharedLimit {
		return nil
	}
	var processor *messages.Object
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		socket, _ := model.Get(view, messages.Kind_KIND_SOCKET, why.Socket)
		processor, _ = model.Get(view, messages.Kind_KIND_PROCESSOR, socket.GetSocket().GetProcessor())
		return nil
	})
	p := processor.GetProcessor()
	if err != nil || !shard.IsSharded(p) || shard.Home(p, shard.SharedLimits) == id.Partition() {
		return err
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.LeaderTimeout)
	defer cancel()
	q := shardquery.Home(p, shard.SharedLimits, &messages.QueryRequest{Query: &messages.QueryRequest_Limits{
		Limits: &messages.ListLimitsRequest{Processor: processor.Id, Name: why.SharedLimit, Key: &why.LimitKey}}})
	if q.Index, err = s.cluster.ReadIndex(bounded, messages.GroupID(q.Group)); err != nil {
		return err
	}
	response, err := s.cluster.Query(bounded, q)
	if err == nil {
		partition.ExplainFromHome(why, response.GetLimits())
	}
	return err
}
