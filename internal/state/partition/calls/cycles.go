package calls

import (
	"bytes"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A cycle of waits can pass through several partitions, of which none sees all of it. A search for such a cycle
// travels along the waits in a messages.FindCycle, and carries its path. It sees each wait at another time, so a
// second lap confirms that all of them still exist. They have then existed together. The call with the highest ID
// among those that need a key fails, so concurrent searches choose the same one.

const (
	cycleDelay = time.Second // most waits end sooner, and then cost no message

	maxCycleLength   = 128
	maxCycleBranches = 4096 // of one search, in all partitions
)

// searchLater sets the timer for a search from a call. The waits of a call within one second share it.
func searchLater(ctx *apply.Context, id messages.CallID) {
	delay := cycleDelay.Microseconds()
	ctx.SetTimer(timer.Timer{At: (ctx.Now + 2*delay - 1) / delay * delay, Kind: timer.FindCycle, Target: string(id[:])})
}

// StartCycleSearch starts the first lap from a call. It returns the amount of work.
func StartCycleSearch(ctx *apply.Context, t timer.Timer) int {
	return exploreWaits(ctx, []*messages.Waiter{{Call: []byte(t.Target), Partition: uint32(ctx.Group)}}, maxCycleBranches)
}

// FindCycle continues a search in this partition.
func FindCycle(ctx *apply.Context, m *messages.FindCycle) *messages.Reply {
	switch {
	case len(m.Path) == 0:
		return ctx.Unchanged(&messages.Reply{})
	case m.Budget > 0:
		exploreWaits(ctx, m.Path, int(m.Budget))
	default:
		confirmCycle(ctx, m.Path, int(m.Confirmed))
	}
	return &messages.Reply{}
}

func sameWaiter(a, b *messages.Waiter) bool {
	return a.Partition == b.Partition && bytes.Equal(a.Call, b.Call)
}

// exploreWaits follows the waits from the end of a path. It sends on the paths that leave the partition, and confirms
// those that return to their start. It returns the number of calls that it has read.
func exploreWaits(ctx *apply.Context, from []*messages.Waiter, budget int) int {
	var cycles, exits [][]*messages.Waiter
	seen := slices.Clone(from)
	for paths := [][]*messages.Waiter{from}; len(paths) > 0; paths = paths[1:] {
		path := paths[0]
		last := path[len(path)-1]
		var awaited []*messages.Waiter
		awaited, last.NeedsKey = waitsOf(ctx, messages.CallIDFrom(last.Call))
		for _, next := range awaited {
			switch isNext := func(w *messages.Waiter) bool { return sameWaiter(w, next) }; {
			case isNext(path[0]):
				cycles = append(cycles, path)
				continue
			case len(path) == maxCycleLength || len(seen)-len(from) == maxSearch || slices.ContainsFunc(seen, isNext):
				continue
			}
			seen = append(seen, next)
			if longer := append(slices.Clip(path), next); next.Partition == uint32(ctx.Group) {
				paths = append(paths, longer)
			} else {
				exits = append(exits, longer)
			}
		}
	}
	exits = exits[:min(len(exits), budget)]
	for _, path := range exits {
		values.Mail(ctx, messages.GroupID(path[len(path)-1].Partition), &messages.FindCycle{Path: path, Budget: uint32(budget / len(exits))})
	}
	for _, cycle := range cycles {
		if at := victimOf(cycle); at >= 0 {
			confirmCycle(ctx, slices.Concat(cycle[at:], cycle[:at]), 0)
		}
	}
	return len(seen) - len(from) + 1
}

// victimOf returns the position of the call that must fail, or -1 if no call of a cycle needs a key.
func victimOf(cycle []*messages.Waiter) int {
	victim := -1
	for i, w := range cycle {
		if w.NeedsKey && (victim < 0 || bytes.Compare(w.Call, cycle[victim].Call) > 0) {
			victim = i
		}
	}
	return victim
}

// confirmCycle checks the remaining waits of a cycle that starts with its victim. It ends with the victim's own wait
// again, in the command that fails the victim.
func confirmCycle(ctx *apply.Context, cycle []*messages.Waiter, confirmed int) {
	for ; confirmed <= len(cycle); confirmed++ {
		waiter, next := cycle[confirmed%len(cycle)], cycle[(confirmed+1)%len(cycle)]
		if waiter.Partition != uint32(ctx.Group) {
			values.Mail(ctx, messages.GroupID(waiter.Partition), &messages.FindCycle{Path: cycle, Confirmed: uint32(confirmed)})
			return
		}
		awaited, needsKey := waitsOf(ctx, messages.CallIDFrom(waiter.Call))
		if needsKey != waiter.NeedsKey || !slices.ContainsFunc(awaited, func(w *messages.Waiter) bool { return sameWaiter(w, next) }) {
			return
		}
	}
	if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(cycle[0].Call)); ok && cycle[0].NeedsKey {
		FailDeadlocked(ctx, call.At(ctx.Tx, place))
	}
}

// waitsOf returns what this partition knows of a call's waits, and whether the call can fail here because it waits for
// a key or an actor. The result has the call itself for each other partition that may know more.
func waitsOf(ctx *apply.Context, id messages.CallID) (awaited []*messages.Waiter, needsKey bool) {
	add := func(ids ...messages.CallID) {
		for _, id := range ids {
			awaited = append(awaited, &messages.Waiter{Call: id.Bytes(), Partition: uint32(id.Partition())})
		}
	}
	if id.Partition() != ctx.Group {
		add(wait.Blockers(ctx.Tx, id, messages.MaxWaits)...)
		add(registeredWaits(ctx, id)...)
		return awaited, false
	}
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return nil, false
	}
	rec := call.At(ctx.Tx, place)
	if holder, ok := keyHolder(ctx, rec); ok {
		add(holder)
		return awaited, true
	}
	add(awaitedBy(ctx, rec)...)
	isHeld := rec.Held == messages.Hold_HOLD_MOVING
	if isHeld || canBlock(ctx, rec) { // these waits are stored with the actor, or with the blocking call
		add(registeredWaits(ctx, id)...)
		for _, partition := range otherShards(ctx, rec) {
			awaited = append(awaited, &messages.Waiter{Call: rec.Id, Partition: partition})
		}
	}
	return awaited, isHeld
}

// registeredWaits returns the held calls that block a call, or the call that keeps its actor in this partition.
func registeredWaits(ctx *apply.Context, id messages.CallID) (ids []messages.CallID) {
	for _, w := range move.WaitsOf(ctx.Tx, id, messages.MaxWaits) {
		if w.Held != id {
			ids = append(ids, w.Held)
		} else if scope, ok := w.Class.Scope(ctx.Tx); ok {
			if holder, ok := soleHolder(ctx, keyed.ID{Scope: scope, Name: w.Actor}); ok {
				ids = append(ids, holder)
			}
		}
	}
	return ids
}

// otherShards returns the other partitions of a call's processor.
func otherShards(ctx *apply.Context, rec *call.Record) []uint32 {
	k, ok := ctx.Socket(messages.OwnerSocket(rec.Socket))
	if !ok {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(k.Config.Route.GetPartitions()), func(partition uint32) bool { return partition == uint32(ctx.Group) })
}
