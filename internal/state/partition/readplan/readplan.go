// Package readplan finds the states and slots for read-only methods that run without the log. It
// changes nothing.
package readplan

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/messages"
)

const (
	maxSlots = 32      // in a plan, apart from the actors' own
	maxBytes = 2 << 20 // of states, after which a plan omits the remaining actors
)

// Plan returns the plan for reads of one socket in a partition.
func Plan(view kv.View, here messages.GroupID, q *messages.ReadQuery) *messages.ReadPlan {
	noWorker := &messages.ReadPlan{Fallback: messages.ReadFallback_FALLBACK_NO_WORKER}
	k, ok := socket.Load(view, q.Socket, nil)
	if !ok {
		return noWorker
	}
	p := processor.Load(view, k.Config.Processor, nil)
	if reason := fallbackOf(k, p); reason != messages.ReadFallback_FALLBACK_NONE {
		return &messages.ReadPlan{Fallback: reason}
	}
	class, ok := actor.LoadClass(view, k.Class)
	if !ok {
		return noWorker
	}
	p.Credits.Restrict(p.Route(k.Config))
	b := builder{view: view, processor: p, class: class, states: processor.StatesOf(k.Config.Function), alone: k.Config.Alone, positions: map[uint16]uint32{}}
	b.addSlots(q.Offset)
	plan := &messages.ReadPlan{Start: &messages.Start{Socket: k.ID, SocketName: k.Config.Name, Processor: p.ID, Function: k.Config.Function,
		Commit: p.Config.Commit, Timelimit: p.Config.Timelimit, HomeWait: class.LoadTime}}
	if k.Config.Timelimit != nil {
		plan.Start.Timelimit = *k.Config.Timelimit
	}
	for i, size := 0, 0; i < len(q.ActorIds) && size < maxBytes; i++ {
		state := &messages.ReadState{Fallback: messages.ReadFallback_FALLBACK_PAUSED} // the log finds an actor that is moving
		if move.HasActor(view, here, k, q.ActorIds[i]) {
			state = b.stateOf(q.ActorIds[i])
		}
		plan.Actors, size = append(plan.Actors, state), size+len(state.State)
	}
	plan.Slots = b.slots
	return plan
}

// fallbackOf returns why all reads of a socket need the log, if they do.
func fallbackOf(k *socket.Socket, p *processor.Processor) messages.ReadFallback {
	switch {
	case k.Paused() || p.Config.GetStatus() == "paused":
		return messages.ReadFallback_FALLBACK_PAUSED
	case !k.Limit.None() || !p.Limit.None() || k.Config.SharedLimit != "" || k.Config.Ordered:
		return messages.ReadFallback_FALLBACK_LIMIT
	case k.Stage != socket.Open || k.Config.Kind != messages.FunctionKind_FUNCTION_READONLY_METHOD ||
		p.Config.GetStatus() != processor.Running || p.Lacks(k.Config.Function):
		return messages.ReadFallback_FALLBACK_NO_WORKER
	}
	return messages.ReadFallback_FALLBACK_NONE
}

// builder collects the slots of a plan.
type builder struct {
	view      kv.View
	processor *processor.Processor
	class     *actor.Class
	states    string // the subject of the class's periods
	alone     bool

	slots     []*messages.ReadSlot
	positions map[uint16]uint32 // the results of add
}

// addSlots adds up to maxSlots slots, and marks those beyond the processor's concurrency.
func (b *builder) addSlots(offset uint32) {
	indexes, limit := b.processor.Credits.Indexes(), int(b.processor.Config.Concurrency)
	if len(indexes) > maxSlots && (limit == 0 || limit > maxSlots) {
		at := offset % uint32(len(indexes))
		indexes = slices.Concat(indexes[at:], indexes[:at])
	}
	for i := 0; i < len(indexes) && len(b.slots) < maxSlots; i++ {
		b.add(indexes[i])
	}
	if limit == 0 {
		return
	}
	for _, s := range slices.SortedStableFunc(slices.Values(b.slots), func(x, y *messages.ReadSlot) int { return rank(x) - rank(y) }) {
		if s.Width == 0 {
			s.Surplus = limit <= 0
			limit--
		}
	}
}

// rank orders the slots that count toward a processor's concurrency.
func rank(s *messages.ReadSlot) int {
	switch {
	case s.Leases > 0:
		return 0
	case s.Closed:
		return 3
	case s.Spare:
		return 2
	}
	return 1
}

// add returns a slot's position in the plan plus 1, or 0 if the slot cannot run the reads.
func (b *builder) add(index uint16) uint32 {
	if position, known := b.positions[index]; known {
		return position
	}
	b.positions[index] = 0
	p := b.processor
	if !p.Credits.Suits(index, b.alone) {
		return 0
	}
	name, _ := slot.Named(b.view, p.ID, index)
	l, ok := slot.Load(b.view, name)
	if !ok || l.Beat || l.Commit != p.Config.Commit {
		return 0
	}
	s := &messages.ReadSlot{Session: name.Session, Slot: name.Slot, Node: l.Node, Leases: uint32(len(l.Leases)), Spare: l.Spare, Closed: l.Window == 0}
	if l.IsWide() {
		s.Width = max(l.Window, 1)
	}
	b.slots = append(b.slots, s)
	b.positions[index] = uint32(len(b.slots))
	return uint32(len(b.slots))
}

// stateOf returns an actor's state, and adds the slot to which its calls go.
func (b *builder) stateOf(name string) *messages.ReadState {
	id := keyed.ID{Scope: b.class.Scope, Name: name}
	key, stored := keyed.Load(b.view, id), actor.Load(b.view, id)
	switch {
	case key.Paused:
		return &messages.ReadState{Fallback: messages.ReadFallback_FALLBACK_PAUSED}
	case key.Rate != nil && !key.RateLimit(nil).None():
		return &messages.ReadState{Fallback: messages.ReadFallback_FALLBACK_LIMIT}
	case stored.Updated != 0 && len(b.processor.PeriodAt(b.states, stored.Updated).GetChanges()) > 0: // only a logged call can stall
		return &messages.ReadState{Fallback: messages.ReadFallback_FALLBACK_OUTDATED}
	case messages.HasBlobs(stored.JSON):
		return &messages.ReadState{Fallback: messages.ReadFallback_FALLBACK_BLOBS}
	}
	state := &messages.ReadState{State: stored.JSON, Tag: stored.Tag, Visits: b.class.ShownVisits(b.view, name)}
	if b.class.HasMaps {
		state.Maps = storedmap.Load(b.view, id).Info()
	}
	if stored.Affinity > 0 {
		state.Home = b.add(uint16(stored.Affinity - 1))
	}
	if state.Home == 0 {
		state.Home = b.add(b.processor.Credits.ByHash(xxhash.Sum64String(name), b.alone))
	}
	return state
}
