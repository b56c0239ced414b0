package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/demand"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// demandFigures exports the backlogs of the partitions that this node leads, and the demand if it
// leads the meta group.
type demandFigures struct {
	node *ServerParts

	calls, oldest, unserved, slots, demand, capacity figure
}

func newDemandFigures(n *ServerParts) *demandFigures {
	return &demandFigures{
		node:     n,
		calls:    gaugeOf("flow_processor_calls", "Calls of a processor that are running, or runnable (waiting only for a slot). Reported by the leader of each shard.", "processor", "state"),
		oldest:   gaugeOf("flow_processor_oldest_runnable_seconds", "Longest wait of a runnable call that is next in its socket. Reported by the leader of each shard.", "processor"),
		unserved: gaugeOf("flow_unserved_calls", "Runnable calls for which no node is ready. Reported by the meta group's leader.", "processor", "queue"),
		slots:    gaugeOf("flow_processor_slots", "Slots that a processor wants, and slots that are placed for it. Reported by the meta group's leader.", "processor", "kind"),
		demand:   gaugeOf("flow_scheduler_demand", "Resources that a scheduler's processors need. Reported by the meta group's leader, and absent while the value is unknown.", "scheduler", "resource"),
		capacity: gaugeOf("flow_scheduler_capacity", "Resources that a scheduler's nodes offer. Reported by the meta group's leader.", "scheduler", "resource"),
	}
}

func (f *demandFigures) Describe(to chan<- *prometheus.Desc) {
	for _, one := range []figure{f.calls, f.oldest, f.unserved, f.slots, f.demand, f.capacity} {
		to <- one.desc
	}
}

func (f *demandFigures) Collect(to chan<- prometheus.Metric) {
	f.ofPartitions(to)
	if f.node.Replicas.LeadsMeta() {
		f.ofController(to)
	}
}

func (f *demandFigures) ofPartitions(to scrape) {
	shards := map[string][]*messages.Backlog{} // by processor name, because a node can lead several
	for _, r := range f.node.Replicas.All() {
		if r.Partition == nil || !r.IsLeader() {
			continue
		}
		_ = r.View(func(view kv.View, _ uint64) error { // a replica that cannot be read reports nothing
			for _, b := range partition.Backlogs(view, f.node.Boundary.Now().UnixMicro()) {
				shards[b.Name] = append(shards[b.Name], b)
			}
			return nil
		})
	}
	for name, backlogs := range shards {
		b := demand.Sum(backlogs)
		to.put(f.calls, float64(b.Runnable), name, "runnable")
		to.put(f.calls, float64(b.Running), name, "running")
		to.put(f.oldest, float64(b.OldestRunnable)/1e6, name)
	}
}

func (f *demandFigures) ofController(to scrape) {
	report := f.node.Demand.Latest()
	for _, p := range report.GetProcessors() {
		to.put(f.slots, float64(p.Wanted), p.Processor, "wanted")
		to.put(f.slots, float64(p.Placed), p.Processor, "placed")
		f.ofUnserved(to, p)
	}
	for _, s := range report.GetSchedulers() {
		for resource, amount := range s.Capacity {
			to.put(f.capacity, amount, s.Scheduler, resource)
			if !s.Silent {
				to.put(f.demand, s.Demand[resource], s.Scheduler, resource)
			}
		}
	}
}

// ofUnserved exports the calls of a processor that have no node, by Celery queue if it has any.
// A series is 0 while its calls are served, so that it exists before an alert needs it.
func (f *demandFigures) ofUnserved(to scrape, p *messages.ProcessorDemand) {
	put := func(queue string, runnable float64, noNode bool) {
		if !noNode {
			runnable = 0
		}
		to.put(f.unserved, runnable, p.Processor, queue)
	}
	for _, q := range p.Queues {
		put(q.Queue, float64(q.Runnable), q.NoNode)
	}
	if len(p.Queues) == 0 {
		put("", float64(p.Runnable), p.Runnable > 0 && f.isVacant(p.Processor))
	}
}

func (f *demandFigures) isVacant(processor string) bool {
	vacant, _ := replica.Read(f.node.Model, func(view kv.View) bool { // a replica that cannot be read reports nothing
		o, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, processor)
		_, vacant := model.VacancyOf(view, o, "")
		return vacant
	})
	return vacant
}
