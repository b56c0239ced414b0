package pools_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	. "github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/messages"
)

func TestAProcessorIsVacantWhileNoNodeThatFitsIsUp(t *testing.T) {
	w := Founded(t, 8)
	want := func(when string, vacant bool, lost string) {
		t.Helper()
		if v, ok := model.VacancyOf(w.State, w.Processor("p"), ""); ok != vacant || v.LostNode != lost || lost != "" && v.Since == 0 {
			t.Errorf("%s: got %+v and %t", when, v, ok)
		}
	}
	start := func(name string, boot uint64) {
		info := NodeInfo(name, boot, 4)
		info.Role, info.Labels = messages.RoleWorker, []string{"gpu=a100"}
		w.Do(&messages.NodeUp{Node: info})
	}
	w.Do(Processor("p", 1, "f"))
	want("on the first node", false, "")
	w.Set("p", &messages.Processor{Needs: []string{"gpu=a100"}}, "processor.needs")
	want("before a node fits", true, "")
	start("x", 1)
	start("y", 1)
	w.Do(&messages.NodeDown{Node: "node-x", Boot: 1, Reason: "gone"})
	want("with one of two nodes", false, "")
	w.Do(&messages.NodeDown{Node: "node-y", Boot: 1, Reason: "gone"})
	want("after the loss of both", true, "y")
	start("y", 2)
	w.Do(&messages.NodeDown{Node: "node-y", Boot: 2, Reason: servers.ReasonLeaving})
	want("after a clean stop", true, "")
}
