package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/node/diskwatch"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/raftstore"
)

// A node's exit error reaches the simulator as text, possibly from a guest of an earlier release.
// These are the parts that identify its cause, shared with the code that writes them.
var (
	saysSick     = []string{"I/O error"} // Go's text for EIO on wasip1, which differs from the host's
	saysDamaged  = []string{raftstore.ErrCorrupt.Error(), raftstore.LostStateText, identity.DamagedText, trust.ReadKeysText}
	saysRemoved  = []string{model.RemovedText}
	saysOutdated = []string{model.OutdatedText, partition.OutdatedText}
)

// checkExits wants no node to end by itself, but for one whose disk fails or was
// damaged, one that was removed, and one that is an older release than its network
// takes; those must name it. It also reports the panics and invalid state transitions of actors.
func checkExits(h History) (out []Violation) {
	type state struct {
		sick, hung, damaged, removed, older bool
		named                               bool // this instance has said why it ends
	}
	states := map[string]*state{}
	for _, e := range h {
		s := states[e.Machine]
		if s == nil {
			s = &state{}
			states[e.Machine] = s
		}
		word, _, _ := strings.Cut(e.Line, " ")
		switch {
		case e.Machine == "clients":
		case word == "booted":
			s.sick, s.older, s.named = false, false, false
		case e.Line == noteOlder:
			s.older = true
		case e.Line == "disk fails":
			s.sick = true
		case e.Line == noteHangs || e.Line == noteResponds:
			s.hung = e.Line == noteHangs
		case word == "failed" && s.hung && strings.Contains(e.Line, diskwatch.StalledText):
			s.named = true
		case word == "rotten":
			s.damaged = true
		case e.Line == "removed":
			s.removed = true
		case word == "replaced":
			s.damaged = false
		case word == "failed" && (s.sick && says(e.Line, saysSick) || s.damaged && says(e.Line, saysDamaged) ||
			s.removed && says(e.Line, saysRemoved) || s.older && says(e.Line, saysOutdated)):
			s.named = true
		case word == "exited" && s.named:
		case word == "exited" || word == "failed" || word == "panicked" || word == "invalid-transition":
			out = append(out, Violation{promiseRuns, e.At, fmt.Sprintf("%s, boot %d: %s", e.Machine, e.Boot, e.Line)})
		}
	}
	return out
}

func says(line string, any []string) bool {
	return slices.ContainsFunc(any, func(text string) bool { return strings.Contains(line, text) })
}
