package calls

import (
	"context"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// Definition is like GetCall with inner events, but the only value that it returns is the first
// argument, which is a workflow's document. Input and result can be large.
func (s *Service) Definition(ctx context.Context, text string) (*messages.CallInfo, error) {
	const op = "get"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	id, err := s.ParseID(bounded, op, text)
	if err != nil {
		return nil, err
	}
	query := &messages.CallQuery{Id: id.Bytes(), Arguments: true}
	var position *messages.Position
	call := s.ended(bounded, query)
	if call == nil {
		if call, position, err = s.Stored(bounded, query, nil); err != nil {
			return nil, rpc.Annotate(ctx, err, op, "call "+text)
		}
	}
	given := call.GetArguments().GetPositional()
	call.Arguments, call.Result, call.Output, call.Rerun = &messages.Arguments{Positional: given[:min(len(given), 1)]}, nil, nil, nil
	info, err := s.Describe(bounded, call)
	if err == nil {
		info.Position = position
		err = s.withInner(bounded, info)
	}
	return s.withTrace(info), rpc.Annotate(ctx, err, op, "call "+text)
}

// ByID returns the calls with these IDs in the same order, without their values. It skips
// repeated IDs, and calls that do not exist or that the caller may not see.
func (s *Service) ByID(ctx context.Context, ids [][]byte, after *messages.Position) ([]*messages.CallInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	sight, err := s.guard.Sight(ctx)
	if err != nil {
		return nil, err
	}
	byGroup := map[messages.GroupID][][]byte{}
	for _, id := range ids {
		group := messages.CallIDFrom(id).Partition()
		byGroup[group] = append(byGroup[group], id)
	}
	found := map[messages.CallID]*messages.Call{}
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		request := &messages.QueryRequest{Group: uint32(group)}
		if after.GetGroup() == request.Group {
			request.Index = after.GetIndex()
		}
		for some := range slices.Chunk(byGroup[group], messages.MaxPageRows) {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			request.Query = &messages.QueryRequest_Calls{Calls: &messages.CallsQuery{Ids: some}}
			response, err := s.cluster.Query(ctx, request)
			if err != nil {
				return nil, err
			}
			for _, call := range response.GetPage().GetCalls() {
				found[messages.CallIDFrom(call.Id)] = call
			}
		}
	}
	var infos []*messages.CallInfo
	for _, id := range ids {
		if call := found[messages.CallIDFrom(id)]; call != nil && guard.InSight(sight, call) {
			infos = append(infos, Info(call))
		}
		delete(found, messages.CallIDFrom(id))
	}
	return infos, nil
}
