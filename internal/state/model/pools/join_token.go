package pools

import (
	"bytes"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// JoinTokenPurpose is the encryption context of a join token's text.
const JoinTokenPurpose = "join token"

// KnowsRoles returns an error while some servers may not support worker nodes.
func KnowsRoles(view kv.View, op, subject string) *messages.Error {
	if level := store.FeatureLevel(view); level < messages.LevelRoles {
		return messages.Errorf(store.LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but worker nodes need level %d", level, messages.LevelRoles).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// FindJoinToken returns the join token with a fingerprint, or nil.
func FindJoinToken(view kv.View, fingerprint []byte) *messages.Object {
	for _, o := range store.All(view, messages.Kind_KIND_JOIN_TOKEN) {
		if bytes.Equal(o.GetJoinToken().Fingerprint, fingerprint) {
			return o
		}
	}
	return nil
}

// DeleteJoinToken removes a join token and the worker nodes that joined with it. The caller places
// their slots again.
func DeleteJoinToken(c Context, o *messages.Object) {
	for _, node := range store.All(c, messages.Kind_KIND_NODE) {
		if node.GetNode().JoinToken == o.Id {
			c.Forget(node)
		}
	}
	c.Remove(o)
}

// ParentToken returns the name of the token that a new join token must not outlive, or "". As for API tokens,
// that is a sender's token with a fixed expiry or a list of permissions.
func ParentToken(view kv.View, by *messages.By) string {
	if store.FeatureLevel(view) < messages.Level080 {
		return ""
	}
	if t := store.Named(view, messages.Kind_KIND_TOKEN, by.GetToken()).GetToken(); t.GetEnds() > 0 && !t.GetSliding() || len(t.GetPrivileges()) > 0 {
		return by.Token
	}
	return ""
}

// DeleteOrphanedJoinTokens removes the join tokens of which an ancestor was deleted, and returns them. The
// caller places the slots of their nodes again.
func DeleteOrphanedJoinTokens(c Context) (deleted []*messages.Object) {
	for _, o := range store.All(c, messages.Kind_KIND_JOIN_TOKEN) {
		if !hasAncestors(c, o.GetJoinToken().Parent) {
			DeleteJoinToken(c, o)
			deleted = append(deleted, o)
		}
	}
	return deleted
}

// hasAncestors reports whether a token and all its ancestors exist. It is true for an empty name.
func hasAncestors(view kv.View, name string) bool {
	for seen := map[string]bool{"": true}; !seen[name]; {
		token := store.Named(view, messages.Kind_KIND_TOKEN, name)
		if token == nil {
			return false
		}
		seen[name], name = true, token.GetToken().Parent
	}
	return true
}

// joinTokensOf returns the join tokens that are bound to a scheduler.
func joinTokensOf(view kv.View, scheduler *messages.Object) []*messages.Object {
	return slices.DeleteFunc(store.All(view, messages.Kind_KIND_JOIN_TOKEN), func(o *messages.Object) bool { return o.GetJoinToken().Scheduler != scheduler.Id })
}
