package demand

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/messages"
)

// report describes the processors, and sums their demand by scheduler.
func (s *Snapshot) report(states []state, shares []int32) *messages.DemandReport {
	r, pools := &messages.DemandReport{}, map[string]*messages.SchedulerDemand{}
	for _, name := range s.schedulers {
		pool := &messages.SchedulerDemand{Scheduler: name, Demand: map[string]float64{}, Capacity: maps.Clone(s.capacity[name])}
		for _, resource := range slices.Sorted(maps.Keys(pool.Capacity)) {
			pool.Demand[resource] = 0
		}
		r.Schedulers, pools[name] = append(r.Schedulers, pool), pool
	}
	occupied := s.ledger.Requested()
	for i, p := range states {
		occupied[i] = max(occupied[i], p.occupied())
	}
	fullNow, fullLater := s.ledger.Full(occupied), s.ledger.Full(shares)
	for i, p := range states {
		if p.Status == model.Deleting {
			continue
		}
		spec := p.GetProcessor()
		d := &messages.ProcessorDemand{Processor: p.Name, Scheduler: cmp.Or(spec.Scheduler, model.DefaultScheduler),
			Runnable: p.backlog.GetRunnable(), Running: p.backlog.GetRunning(), Wanted: p.wanted, Placed: capacity.PlacedSlots(p.Object), Target: spec.Target, Silent: p.silent,
			SlotsExhausted: p.backlog.GetSlotsExhausted()}
		if spec.SharesProcesses() {
			d.Shared = p.backlog.GetShared()
		}
		quota := ""
		switch {
		case !spec.Auto:
		case shares[i] < p.claimed:
			quota = fullLater[i]
		case spec.Target < p.claimed:
			quota = fullNow[i] // its share is still used by another processor's calls
		}
		if d.Limit = s.limitOf(p, quota != ""); d.Limit == messages.LimitQuota {
			d.Quota = quota
		}
		d.Advice = p.advice(d.Limit)
		r.Processors = append(r.Processors, d)
		slots := p.machineSlots(shares[i])
		own := &messages.SchedulerDemand{Demand: map[string]float64{}, Capacity: map[string]float64{}}
		addSlots(own, spec, slots)
		d.Demand, d.Queues = own.Demand, p.queueDemands(shares[i])
		// More machines in the pool do not help a pinned or an external processor.
		if pool := pools[d.Scheduler]; pool != nil && spec.Hostname == "" && !spec.RunsExternally() {
			pool.Silent = pool.Silent || p.silent
			addSlots(pool, spec, slots)
		}
	}
	for _, d := range r.Processors { // slots can be placed and still wait for CPUs that other processors use
		pool := pools[d.Scheduler]
		if d.Limit == "" && d.Runnable > 0 && pool.GetDemand()[messages.DemandCPU] > pool.GetCapacity()[messages.DemandCPU] {
			d.Limit = messages.LimitNodes
		}
	}
	return r
}

// limitOf returns what keeps more of a processor's calls from running, or "".
func (s *Snapshot) limitOf(p state, byQuota bool) string {
	spec := p.GetProcessor()
	switch {
	case s.paused:
		return model.Paused
	case p.Status == model.Paused || p.Status == model.Stopped || p.Status == model.Failed:
		return p.Status
	case spec.SharesProcesses() && p.backlog.GetRunning() > 0:
		return p.sharedLimit(byQuota)
	case spec.Shortfall > 0 && p.wanted > capacity.PlacedSlots(p.Object):
		return messages.LimitNodes
	case p.Status == model.Starting && p.wanted > 0:
		return model.Starting
	case p.backlog.GetRunnable() == 0:
		return ""
	case byQuota:
		return messages.LimitQuota
	case p.reachesConcurrency():
		return messages.LimitConcurrency
	}
	return ""
}

// sharedLimit is limitOf for a processor whose calls are running in shared processes.
func (p *state) sharedLimit(byQuota bool) string {
	switch {
	case p.backlog.GetRunnable() == 0:
		return ""
	case p.reachesConcurrency():
		return messages.LimitConcurrency
	case byQuota:
		return messages.LimitQuota
	case p.fillsNodes():
		return messages.LimitNodeConcurrency
	case p.GetProcessor().Shortfall > 0:
		return messages.LimitNodes
	}
	return ""
}

// reachesConcurrency reports whether a processor runs as many calls as its -w allows, in all or in a shard that
// cannot borrow slots.
func (p *state) reachesConcurrency() bool {
	limit := p.GetProcessor().Concurrency
	return p.GetProcessor().LimitsCalls() && (p.backlog.GetRunning() >= int64(limit) || !p.lendsSlots && p.fillsShard(limit))
}

// addSlots adds the resources of a processor's slots to a scheduler's demand.
func addSlots(pool *messages.SchedulerDemand, p *messages.Processor, slots int32) {
	// Without rounding, 30 slots of 0.1 CPUs could exceed 3 CPUs and start another machine.
	add := func(resource string, each float64) {
		pool.Demand[resource] = math.Round((pool.Demand[resource]+each*float64(slots))*1000) / 1000
		if _, offered := pool.Capacity[resource]; !offered {
			pool.Capacity[resource] = 0
		}
	}
	add(messages.DemandCPU, float64(cmp.Or(p.CallCpus, 1000))/1000)
	pool.Demand[messages.DemandMemory] += float64(p.Memory) * float64(slots)
	for _, name := range slices.Sorted(maps.Keys(p.Resources)) {
		add(name, p.Resources[name])
	}
}
