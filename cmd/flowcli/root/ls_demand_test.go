package root

import (
	"context"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

func (f *fakeMetrics) GetDemand(context.Context, *connect.Request[messages.GetDemandRequest]) (*connect.Response[messages.DemandReport], error) {
	return connect.NewResponse(&messages.DemandReport{
		Processors: []*messages.ProcessorDemand{
			{Processor: "mail", Scheduler: "default", Wanted: 2, Placed: 2, Silent: true},
			{Processor: "train", Scheduler: "gpu", Runnable: 96, Running: 4, Wanted: 100, Placed: 4, Limit: messages.LimitQuota, Quota: "shop"},
		},
		Schedulers: []*messages.SchedulerDemand{{Scheduler: "gpu", Demand: map[string]float64{"cpu": 37.5}, Capacity: map[string]float64{"cpu": 8}}},
	}), nil
}

func TestLsDemandNamesTheLimit(t *testing.T) {
	s, _ := metricsShell(t)
	wants(t, s.run("ls", "demand", "-o", "tsv"), 0, "mail\tdefault\t?\t?\t2\t2\tpartition not responding\ntrain\tgpu\t96\t4\t100\t4\tquota shop\n")
	wants(t, s.run("ls", "demand", "--schedulers", "-o", "tsv"), 0, "gpu\tcpu\t37.5\t8\n")
}

func TestInvalidAutoIsRejectedWithItsForms(t *testing.T) {
	s, _ := metricsShell(t)
	for _, value := range []string{"auto:", "auto:0", "auto:4097", "auto=5", "many"} {
		complains(t, s.run("update", "processor", "proc1", "-w", value), 2, "auto:MAX")
	}
}
