package node

import (
	"context"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// rebalance runs while this node leads the meta group. It proposes Rebalance when the model asks for
// it, at most once in model.RebalancePause.
func (n *Node) rebalance(ctx context.Context) {
	for ctx.Err() == nil {
		changed := n.changes.changed()
		if due, err := see(n, model.RebalanceDue); err != nil || !due {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		if err := n.record(ctx, &messages.Rebalance{}); err != nil && ctx.Err() == nil {
			n.log.Warn("cannot rebalance slots", "error", err)
		}
		pause, _ := see(n, model.RebalancePause) // without a model, the next round waits for a change
		wake.After(ctx, pause)
	}
}
