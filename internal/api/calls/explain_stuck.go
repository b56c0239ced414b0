package calls

import (
	"context"
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// explainStuck reports that a call's handler ignores its cancellation, on a node that cannot kill it.
func (s *Service) explainStuck(ctx context.Context, id messages.CallID, why *messages.Explanation) error {
	if why.Node == "" || why.Cause != "running" && why.State != "cancelled" {
		return nil
	}
	var node *messages.Object
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		node, _ = model.Get(view, messages.Kind_KIND_NODE, why.Node)
		return nil
	})
	if err != nil || node.GetStatus() != model.Up || !node.GetNode().GetExternal().GetInProcess() {
		return err
	}
	now, _ := s.network.Slots(ctx, messages.NodeID(node.Id), 0)
	for _, slot := range now.GetSlots() {
		for _, stuck := range slot.StuckCalls {
			if stuck.Id != id.String() {
				continue
			}
			summary := "its handler ignores the cancellation of its context on node " + why.Node
			text := fmt.Sprintf("%s, since %s; the attempt ends when the handler returns, or when that program restarts", summary, time.UnixMicro(stuck.Since).UTC().Format(time.RFC3339))
			if why.Cause == CauseEnded {
				why.Text += "; " + text
			} else {
				why.Summary, why.Text, why.Since = summary, text, stuck.Since
			}
		}
	}
	return nil
}
