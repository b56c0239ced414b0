package check

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestPatchIsRemovableOnlyIfNoOpenCallCanNeedIt(t *testing.T) {
	type replay struct {
		state, commit string
		recorded      []string
		changes       *messages.Changes
	}
	fraud := []string{"fraud"}
	onNew, onOld := &messages.Changes{NewBranches: fraud}, &messages.Changes{OldBranches: fraud}
	recorded := replay{"running", "current", fraud, onNew}
	for _, c := range []struct {
		name  string
		calls []replay
		want  string
	}{
		{"all on the new branch", []replay{recorded, {"running", "current", nil, &messages.Changes{}}}, "1 of 2: on the new branch of patch fraud, which can be removed"},
		{"recorded by a finished call", []replay{{"finished", "current", fraud, onNew}, {"finished", "older", nil, onOld}}, "0 of 0: on the new branch of patch fraud, which can be removed"},
		{"old branch", []replay{recorded, {"running", "current", nil, onOld}, {"running", "older", nil, onOld}}, "2 of 3: on the old branch of patch fraud"},
		{"other code", []replay{recorded, {"running", "older", nil, &messages.Changes{}}}, "1 of 2: on the new branch of patch fraud, but other code is pinned by 1 open call"},
		{"a failed replay", []replay{recorded, {"running", "current", nil, nil}}, "1 of 2: on the new branch of patch fraud, but not every open call was replayed"},
		{"not deployed", []replay{{"running", "current", nil, onNew}, {"finished", "older", fraud, onNew}}, "1 of 1: on the new branch of patch fraud, which no call"},
		{"already removed", []replay{{"running", "current", fraud, &messages.Changes{}}}, ""},
	} {
		var tally patchTally
		for _, call := range c.calls {
			tally.add(&messages.Recording{Call: &messages.CallInfo{Id: "id", State: call.state}, Code: &messages.Code{Commit: call.commit},
				Turns: []*messages.Turn{{Patches: call.recorded}}}, call.changes, "current")
		}
		var report checkReport
		tally.report(&report, "shop")
		got := ""
		for _, f := range report.findings() {
			got += fmt.Sprintf("%d of %d: %s", f.count, f.group.total, f.text)
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" || report.has(levelChange) || report.has(levelError) {
			t.Errorf("%s: got %q, want the note %q", c.name, got, c.want)
		}
	}
}

func TestOldOpenCallCountsOnlyIfItMovesAndPatchesAreUsed(t *testing.T) {
	for _, c := range []struct {
		name     string
		moves    bool
		recorded []string
		want     string
	}{
		{"external nodes with patches", true, []string{"fraud"}, "change 1, note 1"},
		{"external nodes without patches", true, nil, "note 1, note 1"},
		{"git with patches", false, []string{"fraud"}, "note 2"},
	} {
		var report checkReport
		var tally patchTally
		replays, mismatch := report.group("shop.order", "replay"), problem{level: levelChange, key: "turn", text: "mismatch"}
		replays.add(sample{moves: c.moves}.excuseOld(mismatch), "open")
		replays.add(sample{}.excuseOld(mismatch), "finished")
		tally.add(&messages.Recording{Call: &messages.CallInfo{State: "finished"}, Turns: []*messages.Turn{{Patches: c.recorded}}}, nil, "current")
		tally.enforce(&report)
		var got []string
		for _, f := range report.findings() {
			got = append(got, fmt.Sprint(f.level, " ", f.count))
		}
		if first := report.findings()[0]; strings.Join(got, ", ") != c.want || first.example != "open" || strings.Contains(first.text, "is open") != c.moves {
			t.Errorf("%s: got %q, starting with %+v; want %s", c.name, got, first, c.want)
		}
	}
}
