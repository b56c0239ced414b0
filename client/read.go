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
