package calls

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestCallWithALoadingWorkerIsExplainedAsQueued(t *testing.T) {
	id, other := messages.NewCallID("call", 1, 0), messages.NewCallID("other", 1, 0)
	for name, test := range map[string]struct {
		slot *messages.SlotInfo
		want string
	}{
		"its worker loads":     {&messages.SlotInfo{State: "waiting", Call: id.String()}, "queued"},
		"another worker loads": {&messages.SlotInfo{State: "waiting", Call: other.String()}, "running"},
		"it waits for a CPU":   {&messages.SlotInfo{State: "waiting", Call: id.String(), Place: 1}, "running"},
	} {
		why := &messages.Explanation{State: "running", Cause: "running", Node: "n1"}
		if describeStart(&messages.NodeSlots{Slots: []*messages.SlotInfo{test.slot}}, id, why); why.State != test.want {
			t.Errorf("%s: got %v", name, why)
		}
	}
}
