package partition

import (
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

// CanaryCounts returns the outcomes of a processor's calls since its canary started. The ID is 0 if the
// partition knows of no canary.
func CanaryCounts(view kv.View, id string) *messages.CanaryCounts {
	route := processor.Load(view, id, nil).Config.GetCanary()
	counts := &messages.CanaryCounts{Id: route.GetId(), Functions: processor.Counts(view, id)}
	for _, pin := range Pins(view, id) {
		if pin.Code.Commit == route.GetCode().GetCommit() {
			counts.Pinned = pin.Calls
		}
	}
	return counts
}
