package replica

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// maxItemsWait limits how long one query waits for items. It is shorter than the time after which the
// router tries another replica, so a reader never stays at a replica that has lost its network.
const maxItemsWait = 2 * time.Second

// AwaitItems returns when a query for items or notifications has a result at a replica, or when its
// timeout has passed. The query that follows reports any error.
func AwaitItems(ctx context.Context, rep *Replica, q *messages.QueryRequest) {
	wait := max(q.GetItems().GetTimeout(), q.GetNotifications().GetTimeout())
	var sources []messages.CallID
	isPending := func() bool {
		sources = nil
		_ = rep.View(func(view kv.View, _ uint64) error {
			if q.GetItems() != nil {
				sources = partition.PendingItems(view, q.GetItems())
			} else {
				sources = partition.PendingNotifications(view, messages.GroupID(q.Group), q.GetNotifications())
			}
			return nil
		})
		return len(sources) > 0
	}
	if wait <= 0 || !isPending() {
		return
	}
	changed, stop := rep.Partition.WatchItems(sources...)
	defer stop()
	if !isPending() { // they may have arrived before the watch
		return
	}
	timeout := time.NewTimer(time.Duration(min(wait, maxItemsWait.Milliseconds())) * time.Millisecond)
	defer timeout.Stop()
	select {
	case <-changed:
	case <-timeout.C:
	case <-ctx.Done():
	}
}
