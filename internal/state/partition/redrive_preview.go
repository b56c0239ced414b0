package partition

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/messages"
)

// WouldRedrive returns the reply that a redrive command would get, without changing the state.
func WouldRedrive(view kv.View, group messages.GroupID, now int64, c *messages.RedriveDead) (*messages.Replies, error) {
	reply, refusal := letters.Redrive(newContext(kv.NewOverlay(view), group, now, new(apply.Recent)), c) // the overlay is discarded
	if refusal != nil {
		return nil, refusal
	}
	return reply.GetReplies(), nil
}
