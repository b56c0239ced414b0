package demand

import (
	"cmp"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Snapshot is what the controller needs of the model. Read it before measuring the backlogs.
type Snapshot struct {
	// Partitions lists the partitions that have processors.
	Partitions []messages.GroupID

	ledger     *capacity.Ledger
	paused     bool
	schedulers []string                      // names, sorted
	capacity   map[string]map[string]float64 // by scheduler name and resource

	knowsConcurrency bool                         // the network is at LevelConcurrency
	lendsSlots       bool                         // shards lend each other their unused slots
	placed           map[string][]messages.NodeID // the nodes with a processor's slots, by processor ID
	pools            map[string][]messages.NodeID // the nodes that are up, by scheduler name or external processor ID

	// undelivered has the partitions that may not have received their processors' latest limits.
	undelivered map[messages.GroupID]bool
}

// Read takes a snapshot of the model.
func Read(view kv.View) *Snapshot {
	s := &Snapshot{ledger: capacity.NewLedger(view), paused: model.IsPaused(view),
		capacity: map[string]map[string]float64{}, undelivered: map[messages.GroupID]bool{}}
	for _, o := range s.ledger.Processors {
		for _, group := range shard.Open(o.GetProcessor()) {
			if !slices.Contains(s.Partitions, group) {
				s.Partitions = append(s.Partitions, group)
				s.undelivered[group] = !outbox.Acknowledged(view, group, outbox.Last(view, group))
			}
		}
	}
	s.knowsConcurrency = model.FeatureLevel(view) >= messages.LevelConcurrency
	s.lendsSlots = shards.LendSlots(view)
	s.placed, s.pools = map[string][]messages.NodeID{}, map[string][]messages.NodeID{}
	for _, o := range list(view, messages.Kind_KIND_DEPLOYMENT) {
		d := o.GetDeployment()
		s.placed[d.Processor] = append(s.placed[d.Processor], messages.NodeID(d.Node))
	}
	names := map[string]string{} // of schedulers, by ID
	byID := map[string]map[string]float64{}
	for _, o := range list(view, messages.Kind_KIND_SCHEDULER) {
		s.schedulers = append(s.schedulers, o.Name)
		byID[o.Id] = map[string]float64{messages.DemandCPU: 0, messages.DemandMemory: 0}
		s.capacity[o.Name], names[o.Id] = byID[o.Id], o.Name
	}
	for _, o := range list(view, messages.Kind_KIND_NODE) {
		n := o.GetNode()
		if o.Status == model.Up && n.Role != messages.RoleServer {
			pool := cmp.Or(n.GetExternal().GetProcessor(), names[n.Scheduler])
			s.pools[pool] = append(s.pools[pool], messages.NodeID(o.Id))
		}
		if sum := byID[n.Scheduler]; sum != nil && o.Status == model.Up && o.Enabled && n.Role != messages.RoleServer && n.External == nil {
			sum[messages.DemandCPU] += float64(n.Cpus)
			sum[messages.DemandMemory] += float64(n.Memsize)
			for _, name := range slices.Sorted(maps.Keys(n.Resources)) {
				sum[name] += float64(n.Resources[name])
			}
		}
	}
	return s
}

// nodesOf returns the nodes that can run a processor's calls, starting with those that have its slots.
func (s *Snapshot) nodesOf(o *messages.Object) []messages.NodeID {
	p, placed := o.GetProcessor(), s.placed[o.Id]
	pool := cmp.Or(p.Scheduler, model.DefaultScheduler)
	if p.RunsExternally() {
		pool = o.Id
	}
	if !p.SharesProcesses() || p.Hostname != "" || len(placed) >= maxSampledNodes {
		return placed
	}
	return slices.Concat(placed, slices.DeleteFunc(slices.Clone(s.pools[pool]), func(node messages.NodeID) bool { return slices.Contains(placed, node) }))
}

// isUndelivered reports whether a shard of a processor may not have received its latest limits.
func (s *Snapshot) isUndelivered(o *messages.Object) bool {
	return slices.ContainsFunc(shard.Open(o.GetProcessor()), func(group messages.GroupID) bool { return s.undelivered[group] })
}

func list(view kv.View, kind messages.Kind) (all []*messages.Object) {
	for after := ""; ; after = all[len(all)-1].Name {
		page, _ := model.List(view, kind, model.Filter{}, after, messages.MaxPageRows)
		if all = append(all, page...); len(page) < messages.MaxPageRows {
			return all
		}
	}
}
