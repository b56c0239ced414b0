package model

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// JoinTokenPurpose is the encryption context of a join token's text.
const JoinTokenPurpose = "join token"

// KnowsRoles returns an error while some servers may not support worker nodes.
func KnowsRoles(view kv.View, op, subject string) *messages.Error {
	if level := FeatureLevel(view); level < messages.LevelRoles {
		return messages.Errorf(LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but worker nodes need level %d", level, messages.LevelRoles).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// FindJoinToken returns the join token with a fingerprint, or nil.
func FindJoinToken(view kv.View, fingerprint []byte) *messages.Object {
	for _, o := range all(view, messages.Kind_KIND_JOIN_TOKEN) {
		if bytes.Equal(o.GetJoinToken().Fingerprint, fingerprint) {
			return o
		}
	}
	return nil
}

// checkJoinToken validates a new join token, and replaces the names in it with IDs. It creates the
// token's processor if that is missing.
func (c *change) checkJoinToken(op string, o *messages.Object) *messages.Error {
	t := o.GetJoinToken()
	t.Value = ""
	if t.Scheduler == "" {
		t.Scheduler = DefaultScheduler
	}
	of, same := find(c, messages.Kind_KIND_SCHEDULER, t.Scheduler), FindJoinToken(c, t.Fingerprint)
	switch {
	case of == nil:
		return missing(c, op, o.Name, messages.Kind_KIND_SCHEDULER, t.Scheduler)
	case len(t.Sealed) == 0 || len(t.Sealed) > 2*messages.MaxJoinToken || len(t.Fingerprint) != sha256.Size:
		return messages.Errorf(messages.Invalid, op, o.Name, "the join token's value is missing or malformed")
	case same != nil:
		return messages.Errorf(messages.Conflict, op, o.Name, "duplicate token: the join token %s already has this value", same.Name)
	case len(all(c, o.Kind)) >= messages.MaxJoinTokens:
		return messages.Errorf(messages.Exhausted, op, o.Name, "too many join tokens (limit %d)", messages.MaxJoinTokens).WithHint("any number of nodes can share one token")
	}
	if t.Processor != "" && hasExternal(c) {
		processor, refusal := c.externalProcessor(op, t.Processor, o.Id, o.Owner, of.Name)
		if refusal != nil {
			return refusal
		}
		if of.Name != DefaultScheduler && of.Name != schedulerName(processor) {
			return messages.Errorf(messages.Conflict, op, o.Name, "processor %s belongs to scheduler %s", processor.Name, schedulerName(processor)).WithHint("omit --scheduler")
		}
		t.Processor, of = processor.Id, named(c, messages.Kind_KIND_SCHEDULER, schedulerName(processor))
	}
	t.Scheduler = of.Id
	return nil
}

// deleteJoinToken removes a join token and the worker nodes that joined with it. The caller places
// their slots again.
func (c *change) deleteJoinToken(o *messages.Object) {
	for _, node := range all(c, messages.Kind_KIND_NODE) {
		if node.GetNode().JoinToken == o.Id {
			c.forget(node)
		}
	}
	c.remove(o)
}

// joinTokensOf returns the join tokens that are bound to a scheduler.
func joinTokensOf(view kv.View, scheduler *messages.Object) []*messages.Object {
	return slices.DeleteFunc(all(view, messages.Kind_KIND_JOIN_TOKEN), func(o *messages.Object) bool { return o.GetJoinToken().Scheduler != scheduler.Id })
}
