package node

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// purgeRetryDelay is the delay before a failed purge is retried.
const purgeRetryDelay = time.Second

// purgeOldLog removes the credentials that an earlier release logged in plaintext from this node's
// disk. It runs once authentication is on and the model has hashed or encrypted its own copies.
// Each node purges its own log, including a node that was down at the time.
func (n *Node) purgeOldLog(ctx context.Context) {
	for ctx.Err() == nil {
		changed := n.changes.changed()
		var again <-chan time.Time
		if err := n.purgeIfDue(ctx); err != nil && ctx.Err() == nil {
			n.log.Warn("cannot purge the log from before authentication was enabled; retrying", "error", err)
			again = time.After(purgeRetryDelay)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}

func (n *Node) purgeIfDue(ctx context.Context) error {
	meta := n.replicas.get(messages.Meta)
	if meta == nil {
		return nil
	}
	due := false
	err := meta.View(func(view kv.View, _ uint64) error {
		if !model.ClearInLog(view) {
			return nil
		}
		purged, err := meta.Purged()
		due = !purged && !model.ClearInState(view)
		return err
	})
	if err != nil || !due {
		return err
	}
	if err := meta.Purge(ctx); err != nil {
		return err
	}
	n.say("purged the log from before authentication was enabled; no file on this node has a processor's credentials in plaintext")
	return nil
}
