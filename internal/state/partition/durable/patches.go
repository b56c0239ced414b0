package durable

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A replay cannot notice that its code lacks a patch, because both branches can make the same requests.
// Newer code without the patch has removed it, and older code has only its old branch. So the partition
// compares the branches when a call moves to older code.

// A move is a replay of a journal on other code than the code that ran it.
type move struct {
	view     kv.View
	head     *journal.Head
	sources  processor.Sources
	from, to string
}

// moveOf returns the move that the leased turn makes, if it makes one.
func moveOf(ctx *apply.Context, k *socket.Socket, h *journal.Head) (move, bool) {
	if ctx.Partition.Level < messages.LevelJournalChecks || h.Turns == 0 || h.Trial == "" && !isNewRerun(h) {
		return move{}, false
	}
	m := move{ctx.Tx, h, ctx.Processor(k.Config.Processor).Sources(ctx.Tx, ctx.Now), h.Pin, h.Commit()}
	if isNewRerun(h) {
		m.from = h.Decisions(ctx.Tx, h.Turns).Commit
	}
	return m, true
}

// isNewRerun reports whether all turns of a journal were copied from another call.
func isNewRerun(h *journal.Head) bool {
	return h.Tag == 0 && h.Turns > 0 && !h.RerunOf.IsZero() && h.Rewind.Count == 0
}

// crossedPatch returns a patch on which a rollback changes the branch within the first turns, or "".
// oldBranches and newBranches are those of the older code.
func (m move) crossedPatch(turns uint32, oldBranches, newBranches []string) string {
	if turns == 0 || !m.sources.Older(m.to, m.from) {
		return ""
	}
	for n := uint32(1); n <= turns; n++ {
		t := m.head.Decisions(m.view, n)
		for _, name := range t.Patches {
			if !slices.Contains(newBranches, name) && m.predates(t) {
				return name
			}
		}
	}
	// The newer code may have removed a patch, so that the call took the new branch without recording it.
	last := m.head.Decisions(m.view, m.head.Turns)
	if m.listsBranches(last) || m.head.Decisions(m.view, 1).Time >= m.sources.Find(m.from).Arrived {
		if changed := without(oldBranches, last.OldBranches); len(changed) > 0 {
			return changed[0]
		}
	}
	return ""
}

// predates reports whether the target is older than the code that ran a turn with patches.
func (m move) predates(t *messages.Turn) bool {
	if t.Commit == "" { // an earlier release recorded the turn
		return m.sources.Find(m.to).Arrived <= t.Time
	}
	return m.sources.Older(m.to, t.Commit)
}

// listsBranches reports whether a turn is known to be from LevelJournalChecks or later.
func (m move) listsBranches(t *messages.Turn) bool {
	return t.Time >= m.sources.Since || len(t.OldBranches)+len(t.NewBranches) > 0
}

// usedPatches returns the patches that the call has used on the code that it leaves.
func (m move) usedPatches() (names []string) {
	if last := m.head.Decisions(m.view, m.head.Turns); m.listsBranches(last) {
		return slices.Concat(last.OldBranches, last.NewBranches)
	}
	for n := uint32(1); n <= m.head.Turns; n++ {
		names = append(names, m.head.Decisions(m.view, n).Patches...)
	}
	return names
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}

// crossing returns why the leased turn must not continue after the first turns of the journal, or "".
func crossing(ctx *apply.Context, k *socket.Socket, h *journal.Head, turns uint32, c *messages.Changes) string {
	if m, moves := moveOf(ctx, k, h); moves {
		if name := m.crossedPatch(turns, c.GetOldBranches(), c.GetNewBranches()); name != "" {
			return fmt.Sprintf("the call took the new branch of patch %s, but the older %s takes the old branch", name, calls.CodeName(m.to))
		}
	}
	return ""
}

// stallOnCrossing stalls a call whose turn has changed a branch, and reports whether it has. If the call
// had stalled for that before, only a user's upgrade can have started the turn, and that releases it.
func stallOnCrossing(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, c *messages.Changes) bool {
	reason := crossing(ctx, k, h, h.Turns, c)
	if reason == "" {
		return false
	}
	if h.Crossed && rec.Stalled != "" && !h.Rewinding() {
		rec.Note(ctx.Now, call.Upgraded, "released: "+reason)
		return false
	}
	reason += "; deploy the newer code again, or if both branches do the same, release the stalled call with `flowcli workflow upgrade " + rec.ID().String() + "`"
	p := ctx.Processor(k.Config.Processor)
	if h.Trial != "" && p.CanRun(h.Pin) { // stall would only fail the upgrade, and then nothing could release the call
		calls.SetStalled(ctx, k, rec, reason+"; to keep it on its own code, run `flowcli workflow resume "+rec.ID().String()+"`")
		rec.TriedVersion = h.Trial
		rec.Note(ctx.Now, call.Stalled, reason)
		reason = rec.Stalled
	}
	stall(ctx, k, rec, h, reason)
	h = journal.MustLoad(ctx.Tx, h.Seq)
	h.Crossed = rec.Stalled != ""
	h.Save(ctx.Tx)
	return true
}

// stepMayCross reports whether a step must wait until its parent has moved to the code that a slot serves.
// The step's closure could otherwise capture the values of another branch.
func stepMayCross(view kv.View, processorID string, h *journal.Head, served string) bool {
	if messages.CanPrepare(served, h.Pin) || h.Turns == 0 {
		return false
	}
	m := move{view, h, processor.LoadSources(view, processorID), h.Pin, served}
	known := m.sources.Find(served).GetPatches()
	return m.sources.Older(served, h.Pin) && m.crossedPatch(h.Turns, without(known, m.usedPatches()), known) != ""
}

// noteDroppedPatches records the patches that a call stops using as it moves to newer code. That code has
// kept one branch of each, and only its author knows which.
func noteDroppedPatches(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, c *messages.Changes) {
	m, moves := moveOf(ctx, k, h)
	if !moves || !m.sources.Older(m.from, m.to) {
		return
	}
	dropped := without(m.usedPatches(), slices.Concat(c.OldBranches, c.NewBranches))
	if isNewRerun(h) { // these include the patches of turns that were not copied
		dropped = without(dropped, h.Decisions(ctx.Tx, h.Turns).OldBranches)
	}
	if len(dropped) > 0 {
		rec.Note(ctx.Now, call.Upgraded, "the new code does not use patch "+strings.Join(dropped, ", "))
		if addPatches(&m.sources.Find(m.to).Dropped, dropped) {
			m.sources.Save(ctx.Tx)
		}
	}
}

// recordBranches adds the branches to a new turn, and its new patches to their source.
func recordBranches(ctx *apply.Context, k *socket.Socket, h *journal.Head, t *messages.Turn, c *messages.Changes) {
	addPatches(&t.OldBranches, c.OldBranches)
	addPatches(&t.NewBranches, c.NewBranches)
	if len(c.Patches) == 0 {
		return
	}
	t.Commit = h.Pin
	sources := ctx.Processor(k.Config.Processor).Sources(ctx.Tx, t.Time)
	if source := sources.Find(h.Pin); source != nil && addPatches(&source.Patches, c.Patches) {
		sources.Save(ctx.Tx)
	}
}

// addPatches adds names to a sorted set of at most MaxPatches, and reports whether it has grown.
func addPatches(set *[]string, names []string) bool {
	before := len(*set)
	for _, name := range names {
		if i, found := slices.BinarySearch(*set, name); !found && len(*set) < messages.MaxPatches && len(name) <= messages.MaxName {
			*set = slices.Insert(*set, i, name)
		}
	}
	return len(*set) > before
}
