package backend

import (
	"context"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

const (
	// behindLimit is how long a read waits for a place that its group's log has
	// not come to. One that this network gave out is there already, since it was
	// committed first.
	behindLimit = 5 * time.Second
	behindPause = 100 * time.Millisecond
)

// Index gives an index of a group that has everything that was acknowledged
// before, and what stands at after if that is a place in this group.
func (r *Reader) Index(ctx context.Context, group messages.GroupID, after *messages.Position) (uint64, error) {
	if err := r.isPlace(ctx, after); err != nil {
		return 0, err
	}
	if plant.On(plant.StaleRead) {
		return 0, nil
	}
	limit := time.NewTimer(behindLimit)
	defer limit.Stop()
	for {
		index, err := r.cluster.ReadIndex(ctx, group)
		if err != nil || after == nil || after.Group != uint32(group) || after.Index <= index {
			return index, err
		}
		select {
		case <-time.After(behindPause):
		case <-limit.C:
			return 0, messages.Errorf(messages.Invalid, "", "", "the request's `after` field has index %d, but the log of %s ends at index %d", after.Index, group.Name(), index).
				WithHint("omit `after`, or set it to the position from an earlier response")
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}

// isPlace refuses a place in a group that there is not.
func (r *Reader) isPlace(ctx context.Context, after *messages.Position) error {
	if after == nil || after.Group == uint32(messages.Meta) {
		return nil
	}
	there, err := r.HoldsCalls(ctx, messages.GroupID(after.Group))
	if err == nil && !there {
		err = messages.Errorf(messages.Invalid, "", "", "the request's `after` field refers to partition %d, which does not exist", after.Group).
			WithHint("omit `after`, or set it to the position from an earlier response")
	}
	return err
}
