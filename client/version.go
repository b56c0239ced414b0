package client

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// oldestMinor names the oldest release of nodes that this client works with, 0.7.0.
const oldestMinor = 7

// checkVersion returns an error if the node is too old for this client, and would silently ignore a
// part of the request. The first such request of a client costs one extra request, and others cost none.
func (c *Client) checkVersion(ctx context.Context, request any) error {
	if c.nodeIsRecent.Load() || !hasIgnorableField(request) {
		return nil
	}
	info, err := c.Network(ctx)
	if err != nil {
		return err
	}
	if err := versionError(info); err != nil {
		return err
	}
	// Until the level has risen, a failover can lead to an old node.
	hasOldNode := slices.ContainsFunc(info.GetNodes(), func(o *messages.Object) bool { return isTooOld(o.GetNode().GetVersion(), info.FeatureLevel) })
	c.nodeIsRecent.Store(!hasOldNode)
	return nil
}

// explainMissingMethod replaces the error for an unknown API method if the node is too old for this client.
func explainMissingMethod(ctx context.Context, to *lane, err error) error {
	if connect.CodeOf(err) != connect.CodeUnimplemented {
		return err
	}
	info, _ := answer(to.objects.GetNetwork(ctx, connect.NewRequest(&messages.GetNetworkRequest{}))) // without it, err stands
	if tooOld := versionError(info); tooOld != nil {
		return tooOld
	}
	return err
}

// versionError returns an error if the node that sent info is too old for this client. A node that is
// recent enough rejects what the level of its cluster does not allow.
func versionError(info *messages.NetworkInfo) error {
	if !isTooOld(info.GetVersion(), info.GetFeatureLevel()) {
		return nil
	}
	return messages.Errorf(messages.Conflict, "", "", "upgrade required: the node runs Flow %s, but this client (version %s) needs 0.%d.0 or later", info.Version, messages.Version, oldestMinor).
		WithHint("upgrade the nodes, or use a client of their version")
}

// isTooOld reports whether a node of a version, in a cluster at a feature level, is too old for this client.
func isTooOld(version string, level uint32) bool {
	if level >= messages.MinLevel {
		return false
	}
	var major, minor int
	if _, err := fmt.Sscanf(strings.TrimPrefix(version, "v"), "%d.%d.", &major, &minor); err == nil {
		return major == 0 && minor < oldestMinor
	}
	// Development builds and the first releases have no number. A recent build's cluster is new, or one level behind.
	return level != 0 && level+1 < messages.MinLevel
}

// hasIgnorableField reports whether a request sets a field that changes its effect, and that an old
// node may not know. Protobuf decoders skip unknown fields.
func hasIgnorableField(request any) bool {
	switch m := request.(type) {
	case *messages.RunRequest:
		return m.GetPolicy() != nil || len(m.GetRunTags())+len(m.GetProtectedTags()) > 0
	case *messages.SubmitBatchRequest:
		return m.GetPolicy() != nil || len(m.GetNamed())+len(m.GetRunTags())+len(m.GetProtectedTags()) > 0
	case *messages.PublishRequest:
		return len(m.GetRunTags())+len(m.GetProtectedTags()) > 0 || m.GetTopic() || m.GetOptional() || m.GetTracking() != ""
	case *messages.SendRequest:
		return slices.ContainsFunc(m.GetItems(), func(item *messages.SendItem) bool {
			return hasIgnorableField(item.GetRun()) || hasIgnorableField(item.GetBatch())
		})
	case *messages.RepairCallsRequest:
		return m.GetAskAgain() || m.GetFailed() || len(m.GetMoreCodes()) > 0
	case *messages.RetryCallsRequest:
		return m.GetStalled()
	case *messages.UpdateLimitRequest:
		return m != nil && m.CostRate != nil
	case *messages.ImportRequest:
		return m.GetTogether()
	case *messages.AnswerSocketRequest:
		return m != nil && m.Match != nil
	case interface{ GetMatch() string }:
		return m.GetMatch() != ""
	case interface{ GetAskAgain() bool }:
		return m.GetAskAgain()
	case interface{ GetWhere() *messages.ActorFilter }:
		return m.GetWhere().GetByValue() || m.GetWhere().GetAsStored()
	}
	return false
}
