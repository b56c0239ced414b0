package durable

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/messages"
)

const (
	minHashPrefix = 7    // characters that select a git commit
	maxUnresolved = 1000 // children that the API is asked to look up for one call
)

// isCode reports whether a label, a version or a prefix of a hash selects a commit.
func isCode(commit, code string) bool {
	if messages.IsVersion(commit) {
		label, _, _ := strings.Cut(commit, "~")
		return commit == code || label == strings.ReplaceAll(code, "+", "_")
	}
	return len(code) >= minHashPrefix && strings.HasPrefix(commit, code)
}

// codesOf returns those codes of a repair that select one of the commits.
func codesOf(m *messages.RepairCall, commits ...string) []string {
	return slices.DeleteFunc(append([]string{m.Code}, m.MoreCodes...), func(code string) bool {
		return !slices.ContainsFunc(commits, func(commit string) bool { return isCode(commit, code) })
	})
}

func selects(m *messages.RepairCall, commit string) bool { return len(codesOf(m, commit)) > 0 }

// stepRun says where in a journal a step ran on some code.
type stepRun struct {
	turn       uint32   // of the first request that did, or 0
	unknown    uint32   // of the first request before it whose code is unknown, or 0
	unresolved [][]byte // the children of such requests that are in other partitions
	codes      []string // as in RepairedCall
}

func findRun(ctx *apply.Context, h *journal.Head, m *messages.RepairCall) (run stepRun) {
	outcomes := map[uint32]*messages.TurnInput{}
	for n := uint32(1); n <= h.Inputs; n++ {
		in, _ := h.Input(ctx.Tx, n)
		in.Value, outcomes[in.Request] = nil, in
	}
	commits := []string{h.Pin}
	for n := uint32(1); n <= h.Turns; n++ {
		for _, r := range h.Decisions(ctx.Tx, n).Requests {
			if !isRequestOf(r, m.Step) || len(r.Call) == 0 {
				continue
			}
			switch commit, known := commitOf(ctx, r, outcomes[r.Number], m.Children); {
			case m.Failed || selects(m, commit) || plant.On(plant.RepairIgnoresCode):
				run.turn, commits = cmp.Or(run.turn, n), append(commits, commit)
			case !known && run.turn == 0:
				run.unknown = cmp.Or(run.unknown, n)
				if messages.CallIDFrom(r.Call).Partition() != ctx.Group && len(run.unresolved) < maxUnresolved {
					run.unresolved = append(run.unresolved, r.Call)
				}
			}
		}
	}
	run.codes = codesOf(m, commits...)
	return run
}

// commitOf returns the code that ran a request's child, or that an open child is pinned to. It is empty
// if the child never ran. Journals record it from LevelBulkRepair on, and the child's record has it until
// retention drops that. outcome is nil for an open child.
func commitOf(ctx *apply.Context, r *messages.Request, outcome *messages.TurnInput, far []*messages.ChildCommit) (commit string, known bool) {
	id := messages.CallIDFrom(r.Call)
	if commit = outcome.GetCommit(); commit != "" {
		return commit, true
	}
	if place, ok := call.Find(ctx.Tx, id); ok {
		child := call.At(ctx.Tx, place)
		if commit, known = child.Commit, true; outcome == nil {
			commit = cmp.Or(commit, child.Step.GetCommit())
		}
	} else if i := slices.IndexFunc(far, func(c *messages.ChildCommit) bool { return bytes.Equal(c.Call, r.Call) }); i >= 0 {
		commit, known = far[i].Commit, true
	} else if f := outcome.GetError(); f != nil {
		if known = outcome.State != messages.CallState_FAILED; f.Call == id.String() {
			commit = f.Commit
		}
	}
	// A child can finish without an attempt, with the result of a call that it joined.
	return commit, commit != "" || known && outcome.GetState() != messages.CallState_FINISHED
}
