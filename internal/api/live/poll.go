package live

import (
	"cmp"
	"context"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

const maxPoll = 20 * time.Second

// Live serves Actors/Live. Each request is a short subscription, whose first result includes every earlier commit.
// A client therefore never goes back, even on another node.
func (h *Hub) Live(ctx context.Context, request *connect.Request[messages.LiveRequest]) (*connect.Response[messages.LiveResponse], error) {
	m := request.Msg
	limit, err := rpc.Timeout(op, m.Timeout)
	if err != nil {
		return nil, err
	}
	owner, err := rpc.Owner("", request.Header())
	if err != nil {
		return nil, err
	}
	timeout, changed := time.After(min(cmp.Or(limit, maxPoll), maxPoll)), make(chan struct{}, 1)
	finding, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	s, err := h.Subscribe(finding, &messages.RunRequest{Socket: m.Socket, Data: m.Data, Positional: m.Positional, Named: m.Named, Order: m.Order, Unset: m.Unset,
		Owner: owner, RunTags: m.RunTags, ProtectedTags: m.ProtectedTags}, func() { wake.Up(changed) })
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, "socket "+m.Socket)
	}
	defer s.Close()
	for {
		select {
		case <-changed:
		case <-timeout:
			return rpc.Respond(&messages.LiveResponse{Cursor: m.Cursor}, nil)
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		switch result := s.Latest(); {
		case result.Err != nil:
			return nil, result.Err
		case result.digest != m.Cursor:
			return rpc.Respond(&messages.LiveResponse{Call: result.Call, Cursor: result.digest}, nil)
		}
	}
}
