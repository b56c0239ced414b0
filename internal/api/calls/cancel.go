package calls

import (
	"context"

	"connectrpc.com/connect"
	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// cancelConcurrency limits the calls that one request cancels concurrently. The log batches concurrent
// commands.
const cancelConcurrency = 64

// CancelCalls cancels each call independently. A failure is reported for that call and does not affect
// the others.
func (s *Service) CancelCalls(ctx context.Context, request *connect.Request[messages.CancelCallsRequest]) (*connect.Response[messages.CancelCallsResponse], error) {
	ids := request.Msg.Ids
	if len(request.Msg.Tags) > 0 {
		var err error
		if ids, err = s.taggedToCancel(ctx, request.Msg); err != nil {
			return nil, err
		}
	} else if request.Msg.WaitingOnly {
		return nil, messages.Errorf(messages.Invalid, "cancel", "calls", "the field waiting_only can be used only when calls are selected by tags")
	} else if len(ids) == 0 || len(ids) > messages.MaxDead {
		return nil, messages.Errorf(messages.Invalid, "cancel", "calls", "invalid number of call IDs: %d (must be 1 to %d)", len(ids), messages.MaxDead)
	}
	response := &messages.CancelCallsResponse{Calls: make([]*messages.CancelledCall, len(ids))}
	var cancelling errgroup.Group
	cancelling.SetLimit(cancelConcurrency)
	for i, id := range ids {
		cancelling.Go(func() error {
			one := connect.NewRequest(&messages.CancelCallRequest{Id: id, Reason: request.Msg.Reason, Force: request.Msg.Force})
			if user := request.Header().Get(rpc.UserHeader); user != "" {
				one.Header().Set(rpc.UserHeader, user)
			}
			response.Calls[i] = &messages.CancelledCall{Id: id}
			answer, err := s.CancelCall(ctx, one)
			if err != nil {
				response.Calls[i].Error = rpc.InfoOf(ctx, err)
				return nil
			}
			response.Calls[i].State = answer.Msg.State
			return nil
		})
	}
	_ = cancelling.Wait() // errors are reported in the response
	return connect.NewResponse(response), nil
}

// taggedToCancel returns the IDs of the oldest unfinished calls that have a request's tags and that the
// caller can see. It returns an error if the caller may not cancel one of them.
func (s *Service) taggedToCancel(ctx context.Context, m *messages.CancelCallsRequest) (ids []string, err error) {
	if len(m.Ids) > 0 {
		return nil, messages.Errorf(messages.Invalid, "cancel", "calls", "IDs and tags cannot be used together")
	}
	list := &messages.ListCallsRequest{Tags: m.Tags, SkipProtected: true, Unfinished: !m.WaitingOnly, Ascend: true, NoTotal: true}
	if m.WaitingOnly {
		list.States = []string{"queued"}
	}
	for len(ids) < messages.MaxDead {
		list.Rows = int32(messages.MaxDead - len(ids))
		page, err := s.ListLatest(ctx, connect.NewRequest(list))
		if err != nil {
			return nil, err
		}
		for _, call := range page.Msg.Calls {
			if !m.WaitingOnly || call.State != "running" { // a workflow runs while it is stored as queued
				ids = append(ids, call.Id)
			}
		}
		if list.PageToken = page.Msg.NextPageToken; list.PageToken == "" {
			break
		}
	}
	return ids, s.guard.Allow(ctx, messagesconnect.TasksCancelCallsProcedure, &messages.CancelCallsRequest{Ids: ids, Force: m.Force})
}
