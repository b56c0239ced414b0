package model

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// checkLeaving checks the status that is asked of a node. A disabled node that is asked to be down leaves for
// good, and its replicas go to others while it still votes. Enabling it takes that back.
func (c *change) checkLeaving(op string, o *messages.Object, fields []string) *messages.Error {
	if !slices.Contains(fields, "requested_status") {
		if o.Enabled {
			o.RequestedStatus = Up
		}
		return nil
	}
	if !hasSchedulers(c) {
		return messages.Errorf(messages.Unavailable, op, o.Name, "the network is at feature level %d, and a node's status can be asked for from level %d on", FeatureLevel(c), messages.LevelSchedulers)
	}
	if o.RequestedStatus != Up && (o.RequestedStatus != Down || o.Enabled) {
		return messages.Errorf(messages.Invalid, op, o.Name, "%q cannot be asked for", o.RequestedStatus).WithHint("ask for %s, or of a node that is not enabled for %s", Up, Down)
	}
	return nil
}
