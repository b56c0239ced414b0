package node

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/model"
)

// reviewPause is the minimum time between two rounds of reviews, which limits retries.
const reviewPause = 200 * time.Millisecond

// reviewManifests runs while this node leads the meta group. It reviews the manifests that the model
// has staged.
func (n *Node) reviewManifests(ctx context.Context) {
	for ctx.Err() == nil {
		changed := n.changes.changed()
		due, err := see(n, model.DueReviews)
		if err != nil || len(due) == 0 {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		for _, review := range due {
			if err := n.api.ReviewManifest(ctx, review); err != nil && ctx.Err() == nil {
				n.log.Warn("cannot check the functions that an update removes", "processor", review.Processor.Name, "error", err)
			}
		}
		wake.After(ctx, reviewPause)
	}
}
