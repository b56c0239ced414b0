package invariants

import (
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/exempt"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

type runSet = map[messages.CallID]bool

// exemptions checks that each target has exempted exactly the runs that it needs, that its local
// sources know them, and that no queued call of an exempt run can be overlooked.
func (c *check) exemptions() {
	keys := 0
	for _, k := range c.sockets {
		missing, stored := c.pendingRuns(k)
		keys += stored
		for _, shards := range apply.BySocket(apply.Throttled(k, k.Config)) {
			from := apply.Source{Socket: shards[0].Socket, Partition: c.group()}
			granted := exempt.Granted(k.Number, from.Socket).Runs(c.view)
			keys += len(granted)
			want := c.neededRuns(k, from.Socket, missing)
			c.that(len(granted) == len(want) && !slices.ContainsFunc(granted, func(run messages.CallID) bool { return !want[run] }),
				"socket %s exempts runs %v at %s, want %v", k.ID, granted, from.Socket, want)
			if source, ok := socket.Load(c.view, from.Socket, nil); ok && slices.Contains(shards, from) {
				received := exempt.Received(source.Number, k.ID).Runs(c.view)
				c.that(slices.Equal(granted, received), "socket %s exempts runs %v at %s, but that source has recorded %v", k.ID, granted, source.ID, received)
			}
		}
	}
	c.that(keys == exempt.Count(c.view), "%d keys are stored for exemptions, and %d are in use", exempt.Count(c.view), keys)
}

// pendingRuns checks a source. It returns the exempt runs that are not pending, and the number of keys.
func (c *check) pendingRuns(k *socket.Socket) (missing runSet, keys int) {
	all := runSet{}
	missing = runSet{}
	for _, target := range k.Blocked {
		for _, run := range exempt.Received(k.Number, target).Runs(c.view) {
			keys++
			all[run] = true
			if _, pending := exempt.Cursor(c.view, k.Number, run); !pending {
				missing[run] = true
			}
		}
	}
	pending := len(all) - len(missing)
	c.that(uint64(pending) == k.Pending, "socket %s has a wrong count of pending runs: recorded %d, found %d", k.ID, k.Pending, pending)
	if len(all) == 0 {
		return nil, 0
	}
	for _, e := range k.Box.Entries(c.view) {
		for seq := e.First; seq <= e.Last && c.calls[seq] != nil; seq++ {
			if run := messages.CallIDFrom(c.calls[seq].Tracking); all[run] {
				cursor, pending := exempt.Cursor(c.view, k.Number, run)
				c.that(pending && (cursor <= seq || run == c.calls[seq].ID()), "socket %s would overlook call %d of exempt run %s", k.ID, seq, run)
			}
		}
	}
	return missing, keys + pending
}

// neededRuns recomputes from the arrivals which runs a target must exempt at a source.
func (c *check) neededRuns(k *socket.Socket, source string, missing runSet) runSet {
	needed := runSet{}
	if c.partition.Level < messages.LevelExemptRuns {
		return needed
	}
	inputs := gate.Inputs(k.Config)
	for _, p := range k.Config.GetIncoming() {
		in, gated := gate.ForPlug(k.Config, inputs, p.Plug, p.Argument)
		if p.Source != source || !gated && len(inputs) > 0 {
			continue
		}
		runs := runSet{}
		maps.Copy(runs, missing)
		for _, other := range inputs {
			if in.Run != 0 && other.Run == in.Run && slices.Contains(k.Stuffed, in.Key) {
				maps.Copy(runs, c.runsAt(k, other))
			}
		}
		if gated {
			present := c.runsAt(k, in)
			maps.DeleteFunc(runs, func(run messages.CallID, _ bool) bool { return present[run] })
		}
		maps.Copy(needed, runs)
		if gated && slices.Contains(k.Stuffed, in.Key) {
			if p := c.oldestPlaceholder(k, in); p != nil && !p.Items {
				needed[messages.CallIDFrom(p.Run)] = true
			}
		}
	}
	return needed
}

func (c *check) runsAt(k *socket.Socket, in gate.Input) runSet {
	runs := runSet{}
	for seq := range k.Gate.Waiting(c.view, k.Number, in.Key) {
		runs[messages.CallIDFrom(gate.Get(c.view, seq).Tracking)] = true
	}
	return runs
}

func (c *check) oldestPlaceholder(k *socket.Socket, in gate.Input) *messages.Placeholder {
	for seq := range k.Gate.Waiting(c.view, k.Number, in.Key) {
		if p := gate.Get(c.view, seq).Placeholder; p != nil {
			return p
		}
	}
	return nil
}
