package calls

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// explainStart reports whether a leased call is waiting for a worker to load, and explains that. Only
// its node knows this.
func (s *Service) explainStart(ctx context.Context, id messages.CallID, why *messages.Explanation) (bool, error) {
	if why.Cause != "running" || why.Node == "" {
		return false, nil
	}
	var node *messages.Object
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		node, _ = model.Get(view, messages.Kind_KIND_NODE, why.Node)
		return nil
	})
	if err != nil || node.GetStatus() != model.Up {
		return false, err
	}
	now, _ := s.network.Slots(ctx, messages.NodeID(node.Id), 0)
	return describeStart(now, id, why), nil
}

func describeStart(now *messages.NodeSlots, id messages.CallID, why *messages.Explanation) bool {
	if !slices.ContainsFunc(now.GetSlots(), func(slot *messages.SlotInfo) bool {
		return slot.State == "waiting" && slot.Place == 0 && slot.Call == id.String() // it needs no CPU
	}) {
		return false
	}
	why.State, why.Cause, why.Summary = "queued", "starting", "a worker is starting on node "+why.Node
	why.Text = why.Summary + "; the call will run in the first worker there that is loaded and free"
	return true
}
