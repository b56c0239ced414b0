package scenario

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// epoch is when every scenario starts. It is a Monday.
var epoch = time.Date(2030, time.January, 7, 0, 0, 0, 0, time.UTC)

// owner is the user who sends every request.
const owner = "ada"

// world is a network in memory.
type world struct {
	t      *testing.T
	now    int64    // Unix microseconds
	groups []*group // by ID, so the model is first; empty until the network is created
	ids    int      // how many IDs it has generated

	workCap int   // see partition.Machine
	twin    *twin // nil unless the world repeats another one to compare shards

	visited       []visitedActor // those that a command has named
	visitCommands uint64         // the number of the last ChangeVisits

	upSince   int64 // when the latest downtime ended
	ticksHeld bool  // the leaders propose no ticks of schedules

	nodes   []*node
	code    map[codeKey]*code
	delayed map[stream]bool
	names   callNames
	starts  map[messages.CallID][]*messages.Start // of each call, oldest first
	watched map[messages.CallID][]string          // the fields that the command watch has selected

	facts  []fact // as last printed
	output []string
	played []played
}

func newWorld(t *testing.T) *world {
	return &world{t: t, now: epoch.UnixMicro(), code: map[codeKey]*code{}, delayed: map[stream]bool{}, names: newCallNames(),
		starts: map[messages.CallID][]*messages.Start{}, watched: map[messages.CallID][]string{}}
}

// meta returns the model's group. It creates the default network if the scenario has not created one.
func (w *world) meta() *group {
	if len(w.groups) == 0 {
		w.found(defaultPartitions, messages.FeatureLevel, []string{"n1"}, defaultCPUs)
	}
	return w.groups[messages.Meta]
}

// model returns the model's state for queries.
func (w *world) model() kv.View { return w.meta().state }

func (w *world) partitions() []*group {
	w.meta()
	return w.groups[messages.Meta+1:]
}

// printf adds a line to the running command's output. Changes replaces its IDs with names.
func (w *world) printf(format string, args ...any) {
	w.output = append(w.output, fmt.Sprintf(format, args...))
}

// maxRounds limits the rounds of settle, so that an endless exchange fails the test.
const maxRounds = 2000

// settle does what the leaders and agents would do now, until nothing is left.
func (w *world) settle() {
	w.stopShard()
	for range maxRounds {
		busy := w.deliverAll() || w.leadModel() || w.runAgents() || w.fireTimers() || w.fireSchedules() || w.deliverSlow() || w.resumeShard()
		if !busy {
			return
		}
	}
	script.Fatalf("the network is still busy after %d rounds of deliveries, reports and timers", maxRounds)
}

// Changes lets the network settle, and returns the output of the latest command.
func (w *world) Changes() []string {
	if len(w.groups) == 0 {
		return nil
	}
	w.settle()
	w.output = append(w.output, w.changedFacts()...)
	var lines []string
	for _, line := range w.output {
		lines = append(lines, strings.TrimSpace(strings.ReplaceAll(w.withNames(line), "\n", `\n`)))
	}
	w.output = nil
	if n := len(w.played); n > 0 {
		w.played[n-1].output = lines
	}
	return lines
}
