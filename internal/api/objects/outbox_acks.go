package objects

import (
	"context"
	"sync"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// taken knows which of the meta group's messages the partitions have taken over.
// Each change of the model wakes all who wait for that: one of them looks, for all.
type outboxAcks struct {
	replica backend.Model

	mu sync.Mutex
	to map[messages.GroupID]uint64          // the last message; it never falls
	at map[messages.GroupID]<-chan struct{} // before which change that was looked up
}

func newOutboxAcks(replica backend.Model) *outboxAcks {
	return &outboxAcks{replica: replica, to: map[messages.GroupID]uint64{}, at: map[messages.GroupID]<-chan struct{}{}}
}

// wait waits until the partitions have acknowledged what a change sent them. It
// gives up after a time: the change is durable, and reaches them later.
func (t *outboxAcks) wait(ctx context.Context, position *messages.Position, deliveries []*messages.Deliveries) bool {
	ctx, cancel := context.WithTimeout(ctx, rpc.InForce)
	defer cancel()
	if t.replica.WaitApplied(ctx, position.GetIndex()) != nil {
		return false
	}
	for {
		changed := t.replica.Changed() // before the look, so that no change falls between
		done, err := t.all(ctx, changed, deliveries)
		if done || err != nil {
			return err == nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// all says whether all messages were taken over, as of a state after whose channel
// of changes was taken. What somebody else saw under the same channel will do: if
// there is more by now, the channel is about to be closed.
func (t *outboxAcks) all(ctx context.Context, changed <-chan struct{}, deliveries []*messages.Deliveries) (bool, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range deliveries {
		group := messages.GroupID(d.To)
		if d.Seq > t.to[group] && t.at[group] != changed {
			err := t.replica.View(ctx, func(view kv.View, _ uint64) error {
				t.to[group], t.at[group] = max(t.to[group], outbox.AcknowledgedTo(view, group)), changed
				return nil
			})
			if err != nil {
				return false, err
			}
		}
		if d.Seq > t.to[group] {
			return false, nil
		}
	}
	return true, nil
}
