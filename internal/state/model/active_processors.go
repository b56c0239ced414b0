package model

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// ActiveProcessors returns the ids of the processors that are not stopped, disabled or being deleted.
// Their running calls may finish wherever their slots are placed.
func ActiveProcessors(view kv.View) map[string]bool {
	active := map[string]bool{}
	for _, o := range allByID(view, messages.Kind_KIND_PROCESSOR) {
		if o.Status != Deleting && o.Enabled && o.RequestedStatus != Stopped {
			active[o.Id] = true
		}
	}
	return active
}
