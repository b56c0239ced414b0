package metrics

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/modeltest"
	"github.com/elasticcode/flow/messages"
)

func TestCallsAreUnservedAMinuteAfterTheirWorkerNodeIsLost(t *testing.T) {
	w := modeltest.Founded(t, 8)
	worker := modeltest.NodeInfo("x", 1, 4)
	worker.Role, worker.Labels = messages.RoleWorker, []string{"gpu=a100"}
	w.Do(&messages.NodeUp{Node: worker})
	w.Do(modeltest.Processor("p", 1, "f"))
	w.Set("p", &messages.Processor{Needs: worker.Labels}, "processor.needs")
	report := func(now int64) []*messages.UnservedQueue {
		return unservedQueues{{processor: w.Processor("p").Id}: {Queued: 1, Wait: 10 * backlogWait}}.report(w.State, now)
	}
	if got := report(1 << 60); len(got) > 0 {
		t.Errorf("with a busy node: %v", got)
	}
	w.Do(&messages.NodeDown{Node: worker.Id, Boot: 1, Reason: "gone"})
	v, _ := model.VacancyOf(w.State, w.Processor("p"), "")
	if got := report(v.Since + backlogWait); len(got) > 0 {
		t.Errorf("within a minute: %v", got)
	}
	if got := report(v.Since + backlogWait + 1); len(got) != 1 || got[0].Processor != "p" || got[0].LostNode != "x" {
		t.Errorf("after a minute: %v", got)
	}
}
