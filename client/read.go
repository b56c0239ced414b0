package client

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// Read runs an actor's read-only method on the latest committed state, without storing a call. The
// method's error is in the response. It repeats the read after a failover.
// Errors: NotFound, Invalid (the method is not read-only), Exhausted, Deadline, Unavailable.
func (c *Client) Read(ctx context.Context, m *messages.RunRequest) (*messages.CallInfo, error) {
	return do(ctx, c, func(ctx context.Context, to *lane) (*messages.CallInfo, error) {
		return answer(to.actors.Read(ctx, connect.NewRequest(m)))
	})
}

// Live waits until a read-only method's result differs from the one that the request's cursor names. The
// response has no call if the request has timed out.
func (c *Client) Live(ctx context.Context, m *messages.LiveRequest) (*messages.LiveResponse, error) {
	return do(ctx, c, func(ctx context.Context, to *lane) (*messages.LiveResponse, error) {
		return answer(to.actors.Live(ctx, connect.NewRequest(m)))
	})
}
