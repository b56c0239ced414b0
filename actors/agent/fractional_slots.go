package agent

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// With a --call-cpus below 1, a processor can have hundreds of slots on a node. Each costs log entries,
// and short calls are faster on a few slots that prefetch them. A node therefore opens only some at
// first, and more while slow calls occupy them.

const (
	// minOpenSlots is how many such slots are always open, or one for each CPU if that is more.
	minOpenSlots = 16
	// openFactor is the factor by which their number grows and shrinks.
	openFactor = 4
	// occupancyInterval is how often the agent counts the occupied slots while it could open more.
	occupancyInterval = 25 * time.Millisecond
	// A slot is occupied if its calls take slowAverage, or its running call is slow. On a busy machine, even
	// an empty call can take tens of milliseconds, especially on a slot whose other calls were short.
	slowAverage   = 3 * time.Millisecond
	firstCallSlow = 100 * time.Millisecond
	shortCallSlow = 400 * time.Millisecond
	// closeAfter is how long most slots must have been unoccupied before some are closed.
	closeAfter = 30 * time.Second
)

// openSlots is the number of a processor's slots that are open on this node.
type openSlots struct {
	// watched is false if a slot must send occupancyDue when it receives a call.
	watched atomic.Bool

	// Only the agent uses the remaining fields.
	open, least, wanted int
	needed              time.Time // when the open slots were last needed
}

// occupancyDue asks the agent to count the occupied slots.
type occupancyDue struct{}

// occupancy is the time from which a slot counts as occupied, in Unix nanoseconds. It is 0 while the
// slot has no call, or its worker is starting.
type occupancy struct{ atomic.Int64 }

// publishOccupancy runs after each message.
func (s *slot) publishOccupancy(c actor.Context) {
	if s.job == nil || s.job.opened == nil {
		return
	}
	switch {
	case s.executor.queue.len() == 0 || s.executor.worker.isStarting():
		s.occupied.Store(0)
		return
	case s.executor.queue.fed == 0 && s.executor.cpu.state.isQueued() || s.executor.measured.average >= slowAverage:
		s.occupied.Store(1)
	case s.executor.queue.fed == 0:
		s.occupied.Store(0)
	case s.executor.measured.average == 0 && s.key.number < minOpenSlots:
		s.occupied.Store(s.executor.queue.since.Add(firstCallSlow).UnixNano())
	case s.executor.measured.average == 0: // slow calls have opened this slot
		s.occupied.Store(s.executor.queue.since.Add(tooLong).UnixNano())
	default:
		s.occupied.Store(s.executor.queue.since.Add(shortCallSlow).UnixNano())
	}
	if s.job.opened.watched.CompareAndSwap(false, true) {
		c.Send(c.Parent(), &occupancyDue{})
	}
}

// limitFractionalSlots reduces the wanted slots of such processors to the open ones.
func (a *agent) limitFractionalSlots(now *Assignments, wants []want, jobs map[string]*job) {
	owners, opened := now.owners(), map[string]*openSlots{}
	for i := range wants { // placed slots come first
		w, j, processor := &wants[i], jobs[wants[i].deployment], owners[wants[i].deployment]
		o := opened[processor]
		if o == nil {
			if o = a.opened[processor]; j != nil && j.terms.size >= wholeCPU || j == nil && o == nil {
				continue
			} else if o == nil {
				o = &openSlots{}
			}
			opened[processor], o.wanted, o.least = o, 0, max(minOpenSlots, a.config.CPUs)
		}
		if j != nil {
			j.opened, o.least = o, max(o.least, j.kept)
		}
		o.open = max(o.open, o.least)
		slots := min(w.slots, max(o.open-o.wanted, 0))
		o.wanted, w.slots = o.wanted+w.slots, slots
	}
	a.opened = opened
}

// unopened returns how many of a deployment's slots are closed until calls need them.
func (a *agent) unopened(d *Assignment) int {
	if o := a.opened[d.Processor.Id]; o != nil {
		return max(d.slots()-o.open, 0)
	}
	return 0
}

// countOccupied opens more slots of the processors whose open ones are half occupied, and closes
// slots that have not been needed for some time.
func (a *agent) countOccupied(c actor.Context) {
	if len(a.opened) == 0 {
		return
	}
	for _, o := range a.opened { // first, so that no slot's signal is lost
		o.watched.Store(o.open >= o.wanted)
	}
	now, busy, occupied := time.Now(), map[*openSlots]bool{}, map[*openSlots]int{}
	for _, p := range a.slots {
		if from := p.occupied.Load(); from != 0 && p.job != nil && !p.stopping {
			if busy[p.job.opened] = true; from <= now.UnixNano() {
				occupied[p.job.opened]++
			}
		}
	}
	changed := false
	for _, o := range a.opened {
		was := min(o.open, o.wanted)
		o.resize(occupied[o], now)
		changed = changed || min(o.open, o.wanted) != was
		if busy[o] && o.open < o.wanted {
			o.watched.Store(true)
			a.occupancyCheck.Arm(a.system, c.Self(), now.Add(occupancyInterval), &occupancyDue{})
		}
	}
	if changed {
		a.reconcile(c)
	}
}

func (o *openSlots) resize(occupied int, now time.Time) {
	switch {
	case 2*occupied >= o.open && o.open < o.wanted:
		o.open, o.needed = o.open*openFactor, now
	case 2*openFactor*occupied >= o.open:
		o.needed = now
	case now.Sub(o.needed) >= closeAfter:
		o.open = max(o.open/openFactor, o.least)
	}
}
