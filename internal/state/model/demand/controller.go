// Package demand computes how many slots each processor needs. From that it derives the targets of the
// processors with automatic concurrency, and the resources that each scheduler needs.
//
// The meta group's leader calls a Controller every Interval. The package does no I/O and reads no clock.
package demand

import (
	"math"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/messages"
)

const (
	// Interval is the time between two steps of the controller.
	Interval = 2 * time.Second
	// Hold is how long demand stays at a peak.
	Hold = time.Minute
	// horizon is the time in which the wanted slots would complete the runnable calls.
	horizon = 10 * time.Second
)

// Wanted returns the slots that a backlog needs: one for each running call, and enough to complete
// the runnable calls in ten seconds.
func Wanted(b *messages.Backlog) int64 {
	each := max(b.GetMeanRunTime(), b.GetOldestRunning(), 1)
	more := math.Ceil(float64(b.GetRunnable()) * float64(each) / float64(horizon.Microseconds()))
	return b.GetRunning() + int64(min(float64(b.GetRunnable()), more))
}

// Controller remembers the recent demand of each processor. The zero value is ready to use.
type Controller struct {
	peaks map[string]peaks // by processor ID, or by that and a queue's name

	toSample []messages.NodeID
	samples  map[messages.NodeID]nodeSample
	usage    map[string]*usage // by processor ID
}

// peaks has the samples that can still become the maximum of the last Hold, highest first.
type peaks []sample

type sample struct {
	at    time.Duration
	slots int32
}

func (p peaks) add(now time.Duration, slots int32) peaks {
	p = slices.DeleteFunc(p, func(s sample) bool { return s.slots <= slots || now-s.at >= Hold })
	return append(p, sample{now, slots})
}

// state is one processor during a step.
type state struct {
	*messages.Object
	backlog *messages.Backlog   // of all shards; nil if none has the processor yet
	shards  []*messages.Backlog // in the order of shard.Open
	silent  bool                // a shard did not respond
	wanted  int32
	claimed int32 // of its quotas; at least wanted
	runs    bool  // the processor may start calls

	lendsSlots    bool // as in Snapshot
	underCPUQuota bool
	usage         *usage // nil if it was not measured
	nodes         int    // on which its slots are placed

	queues []state // the processor as each of its Celery queues uses it
}

// Step returns the current demand, and the targets to propose, or nil if none changes. backlogs has
// an entry for each partition that responded. now is from a monotonic clock.
func (c *Controller) Step(s *Snapshot, backlogs map[messages.GroupID][]*messages.Backlog, now time.Duration) (*messages.DemandReport, *messages.SetTargets) {
	byShard := map[shardKey]*messages.Backlog{}
	for _, group := range s.Partitions {
		for _, b := range backlogs[group] {
			byShard[shardKey{b.Processor, group}] = b
		}
	}
	states, wanted := make([]state, len(s.ledger.Processors)), make([]int32, len(s.ledger.Processors))
	remembered := make(map[string]peaks, len(states))
	for i, o := range s.ledger.Processors {
		states[i] = state{Object: o, lendsSlots: s.lendsSlots, underCPUQuota: s.ledger.LimitsCPUs(i), usage: c.usage[o.Id], nodes: len(s.placed[o.Id])}
		states[i].gather(byShard, backlogs)
		remembered[o.Id] = states[i].measure(c.peaks[o.Id], s.paused, now)
		states[i].measureQueues(c.peaks, remembered, s.paused, now)
		if states[i].claimed = states[i].wanted; !s.lendsSlots && len(states[i].shards) > 1 && s.ledger.Limits(i) {
			states[i].claimed = states[i].evenClaim(c.peaks, remembered, s.paused, now)
		}
		wanted[i] = states[i].claimed
	}
	c.peaks, c.toSample = remembered, s.chooseNodes(states)
	shares := s.ledger.Share(wanted)
	return s.report(states, shares), s.targets(states, shares)
}

// measure sets wanted, and returns the processor's updated peaks.
func (p *state) measure(recent peaks, paused bool, now time.Duration) peaks {
	spec := p.GetProcessor()
	if recent == nil { // after an election, only the target tells what was needed
		recent = peaks{{now, 0}}
		if spec.Target > capacity.MinTarget(spec) {
			recent[0].slots = spec.Target
		}
	}
	need, least := p.need(true), int32(0)
	switch {
	case paused || !p.Enabled || p.RequestedStatus != model.Running || spec.GivenUp:
	case !spec.Proven: // broken code must not start a fleet of machines
		least = 1
	default:
		if need, least, p.runs = p.need(false), spec.MinSlots, true; spec.Serving != nil {
			least = max(least, 1) // the new code needs a node on which to start
		}
	}
	if p.silent {
		need = int64(recent[0].slots)
	}
	recent = recent.add(now, int32(min(need, int64(spec.Concurrency))))
	p.wanted = min(max(recent[0].slots, least), spec.Concurrency)
	return recent
}

// targets moves the targets toward the processors' shares. A target falls immediately. It rises only
// into quota that no other processor can still be using.
func (s *Snapshot) targets(states []state, shares []int32) *messages.SetTargets {
	occupied, goals := s.ledger.Requested(), slices.Clone(shares)
	unknown := make([]bool, len(states))
	for i, p := range states {
		// A partition that has not received a lower limit yet may start more calls than it reported.
		unknown[i] = p.silent || s.isUndelivered(p.Object)
		if plant.On(plant.QuotaRaisedEarly) {
			occupied[i] = min(occupied[i], shares[i])
		} else {
			occupied[i] = max(occupied[i], p.occupied())
		}
		if !p.GetProcessor().Auto {
			goals[i] = 0
		}
	}
	allowed, blocked := s.ledger.Grow(occupied, goals), s.ledger.SharingWith(unknown)
	var changed []*messages.SlotTarget
	for i, p := range states {
		spec := p.GetProcessor()
		if !spec.Auto || p.silent || p.Status == model.Deleting {
			continue
		}
		slots := max(min(shares[i], allowed[i], p.claimed), capacity.MinTarget(spec))
		if blocked[i] {
			slots = min(slots, spec.Target)
		}
		if calls := p.callTarget(slots); slots != spec.Target || calls != spec.CallTarget {
			changed = append(changed, &messages.SlotTarget{Processor: p.Id, Slots: slots, Calls: calls})
		}
	}
	if changed == nil {
		return nil
	}
	return &messages.SetTargets{Targets: changed}
}
