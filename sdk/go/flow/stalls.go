package flow

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/api"
)

// stallPoll is how often a test's wait checks for stalled calls.
const stallPoll = 200 * time.Millisecond

// pollInTest sends a request that waits. It fails if a call is stalled, so that the test does not hang.
func (c *Client) pollInTest(ctx context.Context, r api.Request, response any) error {
	if err := cmp.Or(context.Cause(c.stalls), c.findStall(ctx)); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer context.AfterFunc(c.stalls, cancel)()
	found := make(chan error)
	go func() {
		err := c.awaitStall(ctx)
		cancel()
		found <- err
	}()
	err := c.transport.Post(ctx, r, response)
	cancel()
	return cmp.Or(context.Cause(c.stalls), <-found, err)
}

// awaitStall returns the reason for a stall, or nil when ctx ends.
func (c *Client) awaitStall(ctx context.Context) (err error) {
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(stallPoll):
			err = c.findStall(ctx)
		}
	}
	return err
}

// findStall asks the node for a stalled call, because a worker cannot tell that a failure will stall it.
func (c *Client) findStall(ctx context.Context) error {
	var list struct {
		Calls []struct{ Socket, Stalled string }
	}
	_ = c.post(ctx, "Tasks/ListCalls", object{"stalled": true, "rows": 1}, &list) // the wait reports a broken node
	if len(list.Calls) == 0 || list.Calls[0].Stalled == "" {
		return nil
	}
	return fmt.Errorf("flowtest: a call of %s has stalled: %s", list.Calls[0].Socket, list.Calls[0].Stalled)
}
