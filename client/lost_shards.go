package client

import (
	"context"
	"errors"
	"net"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// A task's idempotency key selects its shard. If that shard has no quorum, the client replaces a key that no user has
// chosen. It does so only while no attempt may have been stored, because the call would otherwise run twice.

// maxNewKeys limits how often the key of one request is replaced.
const maxNewKeys = 256

type replaceableKey struct{}

// WithReplaceableKey returns a context for one call of Call, Submit or SubmitBatch whose Id comes from NewKey, and has
// never been sent. The client can then replace that key to avoid a shard without a quorum, as it does for a request
// without an Id. It passes each new key to replaced before it sends it.
func WithReplaceableKey(ctx context.Context, replaced func(key string)) context.Context {
	return context.WithValue(ctx, replaceableKey{}, replaced)
}

// avoidingLostShards returns a function that makes one attempt to send m, with as many new keys as it takes.
// isGenerated says that the client has chosen m's key.
func avoidingLostShards[M keyed, T any](ctx context.Context, m M, isGenerated bool, try func(context.Context, *lane, M) (T, error)) func(context.Context, *lane) (T, error) {
	replaced, _ := ctx.Value(replaceableKey{}).(func(string))
	mayReplace, left := isGenerated || replaced != nil, maxNewKeys
	return func(ctx context.Context, to *lane) (T, error) {
		for ; ; left-- {
			response, err := try(ctx, to, m)
			mayReplace = mayReplace && err != nil && storedNothing(restored(err))
			if !mayReplace || left <= 0 || !wantsNewKey(restored(err)) {
				return response, err
			}
			if m, err = withNewKey(m); err != nil {
				return response, err
			}
			if replaced != nil {
				replaced(m.GetId())
			}
		}
	}
}

func wantsNewKey(err error) bool { return messages.CodeOf(err) == messages.ErrorCode_KEY_IN_LOST_SHARD }

func isLostShard(err error) bool {
	return wantsNewKey(err) || messages.CodeOf(err) == messages.ErrorCode_SHARD_LOST
}

// storedNothing reports whether the attempt that has failed with an error has certainly stored no call.
func storedNothing(err error) bool {
	failure, ok := errors.AsType[*net.OpError](err)
	return ok && failure.Op == "dial" || isLostShard(err) || errors.Is(err, messages.Exhausted)
}

// nodeAfter returns the node that follows another. A request for a lost shard tries each node, because one may be
// cut off from that shard. It does not call leave, which would send all other requests to the nodes that are down.
func (c *Client) nodeAfter(n *node) *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodeAt(c.addresses[(slices.Index(c.addresses, n.address)+1)%len(c.addresses)])
}
