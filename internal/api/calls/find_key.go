package calls

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/messages"
)

// findByKey needs no search: in each partition a key stands for one id.
func (s *Service) findByKey(ctx context.Context, key string) (*messages.FindCallsResponse, error) {
	sight, err := s.guard.Sight(ctx)
	if err != nil {
		return nil, err
	}
	groups, err := s.reads.Partitions(ctx)
	if err != nil {
		return nil, err
	}
	found := &messages.FindCallsResponse{}
	for _, group := range groups {
		index, err := s.cluster.ReadIndex(ctx, group)
		if err != nil {
			return nil, err
		}
		query := &messages.CallQuery{Id: messages.NewCallID(key, group, 0).Bytes()}
		response, err := s.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(group), Index: index, Query: &messages.QueryRequest_Call{Call: query}})
		if err != nil && !errors.Is(err, messages.NotFound) && !errors.Is(err, messages.Gone) {
			return nil, err
		}
		if call := response.GetCall(); call != nil && guard.InSight(sight, call) {
			found.Calls = append(found.Calls, withoutLog(Info(call)))
		}
	}
	return found, nil
}
