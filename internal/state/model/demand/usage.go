package demand

import (
	"maps"
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// maxSampledNodes limits the nodes on which one processor's CPU use is measured.
	maxSampledNodes = 32
	// adviceDelay is how long a call must have been queued before its processor gets advice.
	adviceDelay = 8 * time.Second
	// waitingCPUs is the CPU use below which a process counts as mostly waiting.
	waitingCPUs = 0.1
)

// usage is the measured CPU use of a processor's workers between two samples.
type usage struct {
	cpus    float64
	nodes   int  // that were measured
	busy    int  // processes that run calls
	started bool // a process is new, so the use includes its import
}

// mostlyWaits reports whether the running calls use almost no CPU.
func (u *usage) mostlyWaits() bool {
	return u != nil && u.busy > 0 && !u.started && u.cpus < waitingCPUs*float64(u.busy)
}

// nodeSample has the CPU time of each worker process of a node, in milliseconds.
type nodeSample struct {
	at      time.Duration
	cputime map[int32]int64
}

// NodesToSample returns the nodes whose slots the next call of Observe should receive. An idle network
// has none, and neither has one that keeps up with its calls without sharing processes.
func (c *Controller) NodesToSample() []messages.NodeID { return c.toSample }

// Observe measures CPU use for the next Step. slots has an entry for each node that responded.
func (c *Controller) Observe(slots map[messages.NodeID]*messages.NodeSlots, now time.Duration) {
	samples := make(map[messages.NodeID]nodeSample, len(slots))
	c.usage = map[string]*usage{}
	for _, node := range slices.Sorted(maps.Keys(slots)) {
		before, known := c.samples[node]
		samples[node] = nodeSample{now, map[int32]int64{}}
		counted := map[string]bool{} // by processor
		for _, slot := range slots[node].GetSlots() {
			if _, seen := samples[node].cputime[slot.Process]; seen || slot.Process == 0 {
				continue // several slots can share a process
			}
			if samples[node].cputime[slot.Process] = slot.Cputime; !known || now <= before.at {
				continue
			}
			if c.usage[slot.ProcessorId] == nil {
				c.usage[slot.ProcessorId] = &usage{}
			}
			u := c.usage[slot.ProcessorId]
			earlier, existed := before.cputime[slot.Process]
			u.cpus += float64(max(slot.Cputime-earlier, 0)) / 1000 / (now - before.at).Seconds()
			u.started = u.started || !existed
			if slot.State == "busy" {
				u.busy++
			}
			if !counted[slot.ProcessorId] {
				counted[slot.ProcessorId] = true
				u.nodes++
			}
		}
	}
	c.samples = samples
}

// chooseNodes returns the nodes of the processors that share processes, or that may need advice.
func (s *Snapshot) chooseNodes(states []state) (nodes []messages.NodeID) {
	for _, p := range states {
		if p.backlog.GetShared() > 0 && p.GetProcessor().SharesProcesses() || s.knowsConcurrency && p.isStuck() {
			all := s.nodesOf(p.Object)
			nodes = append(nodes, all[:min(len(all), maxSampledNodes)]...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
