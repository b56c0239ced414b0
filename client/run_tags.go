package client

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// checkRunTags rejects a request with run tags, unless the network supports them. An older node would
// accept the calls without them.
func (c *Client) checkRunTags(ctx context.Context, request any) error {
	if c.hasRunTags.Load() || !needsRunTags(request) {
		return nil
	}
	network, err := c.Network(ctx)
	if err != nil {
		return err
	}
	level, kind := network.GetFeatureLevel(), messages.Conflict
	if level >= messages.LevelRunTags {
		c.hasRunTags.Store(true) // the level never decreases
		return nil
	}
	if level == 0 { // a new network gets its level within moments
		kind = messages.Unavailable
	}
	return messages.Errorf(kind, "submit", "", "upgrade required: the network is at feature level %d, but run tags need level %d", level, messages.LevelRunTags).
		WithHint("flowcli upgrade check lists the nodes that need an upgrade")
}

func needsRunTags(request any) bool {
	switch m := request.(type) {
	case interface{ GetRunTags() []string }:
		return len(m.GetRunTags()) > 0
	case *messages.SendRequest:
		return slices.ContainsFunc(m.GetItems(), func(item *messages.SendItem) bool {
			return needsRunTags(item.GetRun()) || needsRunTags(item.GetBatch())
		})
	}
	return false
}
