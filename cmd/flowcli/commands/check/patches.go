package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/recording"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// patchTally finds out which patches the open calls of a processor still need. Functions can share a patch,
// so it covers all of them.
type patchTally struct {
	patches    map[string]*patchUse
	dropped    map[string]branchUse // the open calls whose patch the working files lack, by the text of the note
	open       int                  // durable calls
	elsewhere  int                  // open calls that are pinned to other code than the current one
	upgradable string               // the socket of one of those
	partial    bool                 // an open call was not replayed
	recorded   bool                 // a journal has the name of a patch
}

// patchUse describes a name that the working files give to patched.
type patchUse struct {
	old, fresh branchUse // the open calls on each branch
	recordedBy string    // a call on the current code whose journal has the name
}

type branchUse struct {
	calls   int
	example string
}

func (b *branchUse) add(id string) { b.calls, b.example = b.calls+1, cmp.Or(b.example, id) }

func (t *patchTally) use(name string) *patchUse {
	if t.patches[name] == nil {
		if t.patches == nil {
			t.patches = map[string]*patchUse{}
		}
		t.patches[name] = new(patchUse)
	}
	return t.patches[name]
}

// add counts a durable call. replayed is the outcome of its replay on the working files, or nil.
func (t *patchTally) add(r *messages.Recording, replayed *messages.Changes, current string) {
	id, open, isCurrent := r.Call.Id, !recording.HasEnded(r), r.Code.GetCommit() == current
	t.recorded = t.recorded || slices.ContainsFunc(r.Turns, func(turn *messages.Turn) bool { return len(turn.Patches) > 0 })
	if open {
		t.open++
		t.addDropped(r, replayed)
		t.partial = t.partial || replayed == nil && len(r.Turns) > 0
		if !isCurrent {
			t.elsewhere, t.upgradable = t.elsewhere+1, r.Call.Socket
		}
		for _, name := range replayed.GetOldBranches() {
			t.use(name).old.add(id)
		}
	}
	for _, name := range replayed.GetNewBranches() {
		use := t.use(name)
		if open {
			use.fresh.add(id)
		}
		if isCurrent && slices.ContainsFunc(r.Turns, func(turn *messages.Turn) bool { return slices.Contains(turn.Patches, name) }) {
			use.recordedBy = cmp.Or(use.recordedBy, id)
		}
	}
}

// addDropped counts the patches that an open call uses on its own code, but not in its replay.
func (t *patchTally) addDropped(r *messages.Recording, replayed *messages.Changes) {
	if replayed == nil || len(r.Turns) == 0 {
		return
	}
	if t.dropped == nil {
		t.dropped = map[string]branchUse{}
	}
	last, used := r.Turns[len(r.Turns)-1], slices.Concat(replayed.OldBranches, replayed.NewBranches)
	for branch, names := range map[string][]string{"old": last.OldBranches, "new": last.NewBranches} {
		for _, name := range names {
			if !slices.Contains(used, name) {
				text := fmt.Sprintf("on the %s branch of patch %s, which the working files do not use; they must keep that branch's code", branch, name)
				use := t.dropped[text]
				use.add(r.Call.Id)
				t.dropped[text] = use
			}
		}
	}
}

// enforce makes the mismatches of old open calls count if the processor uses patches, because one build then
// serves all its calls. Other processors may keep a node for each old version, so theirs stay notes.
func (t *patchTally) enforce(r *checkReport) {
	for _, f := range r.findings() {
		if t.recorded && f.withPatches != "" {
			f.level, f.excuse = f.withPatches, ""
		}
	}
}

// report adds a note for each patch.
func (t *patchTally) report(r *checkReport, processor string) {
	g := r.group(processor, "open call")
	g.total = t.open
	for _, text := range slices.Sorted(maps.Keys(t.dropped)) {
		g.findings = append(g.findings, &checkFinding{problem{level: levelNote, key: text, text: text}, g, t.dropped[text].calls, t.dropped[text].example})
	}
	for _, name := range slices.Sorted(maps.Keys(t.patches)) {
		use := t.patches[name]
		branch, verdict := use.fresh, "which can be removed"
		switch {
		case use.recordedBy == "":
			verdict = "which no call on the current code has recorded yet"
		case t.partial:
			verdict = "but not every open call was replayed"
		case t.elsewhere > 0:
			verdict = fmt.Sprintf("but other code is pinned by %s; run `flowcli workflow upgrade -s %s`", view.Counted(int64(t.elsewhere), "open call"), t.upgradable)
		}
		text := fmt.Sprintf("on the new branch of patch %s, %s", name, verdict)
		if use.old.calls > 0 {
			branch, text = use.old, "on the old branch of patch "+name
		}
		g.findings = append(g.findings, &checkFinding{problem{level: levelNote, key: name, text: text}, g, branch.calls, cmp.Or(branch.example, use.recordedBy)})
	}
}
