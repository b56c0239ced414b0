package client

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// requireStalls returns an error unless the network has stalls and deadlines. An older node would ignore
// their fields.
func (c *Client) requireStalls(ctx context.Context, op string) error {
	if c.hasStalls.Load() {
		return nil
	}
	network, err := c.Network(ctx)
	if err != nil {
		return err
	}
	level, kind := network.GetFeatureLevel(), messages.Conflict
	if level >= messages.LevelStalls {
		c.hasStalls.Store(true) // the level never decreases
		return nil
	}
	if level == 0 { // a new network gets its level within moments
		kind = messages.Unavailable
	}
	return messages.Errorf(kind, op, "", "upgrade required: the network is at feature level %d, but stalls and deadlines need level %d", level, messages.LevelStalls).
		WithHint("flowcli upgrade check lists the nodes that need an upgrade")
}

func needsStalls(request any) bool {
	switch m := request.(type) {
	case interface{ GetPolicy() *messages.StepPolicy }:
		return m.GetPolicy().NeedsLevelStalls()
	case *messages.SendRequest:
		return slices.ContainsFunc(m.GetItems(), func(item *messages.SendItem) bool {
			return needsStalls(item.GetRun()) || needsStalls(item.GetBatch())
		})
	}
	return false
}
