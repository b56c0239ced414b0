package model

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// checkLeaving validates a node's requested status. A disabled node that is requested to be down
// leaves permanently, and its replicas move while it still votes. Enabling the node cancels this.
func (c *change) checkLeaving(op string, o *messages.Object, fields []string) *messages.Error {
	if !slices.Contains(fields, "requested_status") {
		if o.Enabled {
			o.RequestedStatus = Up
		}
		return nil
	}
	if !hasSchedulers(c) {
		return messages.Errorf(LowLevelKind(FeatureLevel(c)), op, o.Name, "upgrade required: the network is at feature level %d, but changing a node's requested status needs level %d; upgrade all nodes, then run `flowcli upgrade finish`", FeatureLevel(c), messages.LevelSchedulers)
	}
	if o.RequestedStatus != Up && (o.RequestedStatus != Down || o.Enabled) {
		return messages.Errorf(messages.Invalid, op, o.Name, "invalid requested status %q", o.RequestedStatus).WithHint("the status must be %s or, for a disabled node, %s", Up, Down)
	}
	return nil
}
