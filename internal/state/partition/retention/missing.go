package retention

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dedup"
	"github.com/elasticcode/flow/messages"
)

// Missing returns the error for an ID without a call. The call was either dropped or never existed.
func Missing(view kv.View, op string, id messages.CallID) *messages.Error {
	subject := "call " + id.String()
	d, ok := dedup.Find(view, id)
	inBatch := d.Count > 1
	if place, known := call.Known(view, id); known {
		_, here := call.Find(view, id)
		rec := call.At(view, place)
		d.State, d.Content, inBatch, ok = rec.State, rec.Content, !place.Row, !here
	}
	if ok && call.IsErased(d.Content) {
		return erased(op, subject, inBatch)
	}
	if ok {
		return messages.Dropped(op, subject, d.State)
	}
	return messages.Errorf(messages.NotFound, op, subject, "no such call").
		WithHint("`flowcli ls calls` lists recent calls")
}
