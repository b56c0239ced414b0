package scenario

import (
	"time"

	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

const (
	defaultPartitions = 1
	defaultCPUs       = 16
)

var networkCommands = []command{
	{Usage: "network [partitions=N] [level=N] [nodes=NAMES] [cpus=N]", Run: createNetwork,
		Help: "Creates the network. The default has 1 partition, the latest feature level, and the node n1 with 16 CPUs."},
	{Usage: "raise-level N", Help: "Raises the feature level.", Run: func(w *world, l *script.Line) {
		w.request(w.meta(), &messages.RaiseFeatureLevel{Level: uint32(l.ParseInt(l.Words[0]))})
	}},
	{Usage: "advance TIME", Help: "Moves the clock, and fires each timer at its time.", Run: advance},
	{Usage: "downtime TIME", Help: "Moves the clock while no leader runs. Timers fire only afterwards.", Run: downtime},
	{Usage: "restart [GROUP...]", Help: "Restarts the model, or partitions such as p1, from a snapshot. The default is all of them.", Run: restart},
	{Usage: "skip-conditions CONDITION... reason=TEXT", Help: "Exempts the file or case from conditions that must change its outcome.", Run: skipConditions},
}

func createNetwork(w *world, l *script.Line) {
	if len(w.groups) > 0 {
		l.Fatalf("the network already exists; this must be the first command of a file, a setup or a case")
	}
	nodes := l.List("nodes")
	if len(nodes) == 0 {
		nodes = []string{"n1"}
	}
	w.found(l.Int("partitions", defaultPartitions), l.Int("level", messages.FeatureLevel), nodes, l.Int("cpus", defaultCPUs))
}

func (w *world) found(partitions, level int, nodes []string, cpus int) {
	if w.twin != nil {
		partitions = max(partitions, twinShards)
	}
	for id := range partitions + 1 {
		w.groups = append(w.groups, newGroup(messages.GroupID(id), w.workCap))
	}
	for _, name := range nodes {
		w.addNode(name, cpus)
	}
	w.must(w.meta(), &messages.Found{NetworkId: "net", Name: "net", Partitions: uint32(partitions), Founder: w.nodes[0].info})
	w.must(w.meta(), &messages.RaiseFeatureLevel{Level: uint32(level)})
	for _, n := range w.nodes[1:] {
		w.must(w.meta(), &messages.NodeUp{Node: n.info})
	}
	w.settle()
}

func restart(w *world, l *script.Line) {
	for _, name := range l.Words {
		w.group(name).restart()
	}
	if len(l.Words) == 0 {
		for _, g := range w.groups {
			g.restart()
		}
	}
}

// advance stops at each timer on the way, and prints when the state has changed.
func advance(w *world, l *script.Line) {
	start := w.now
	end := start + l.ParseDuration(l.Words[0]).Microseconds()
	for next := w.nextTimer(end); next < end; next = w.nextTimer(end) {
		w.setClock(next)
		w.settle()
		for _, line := range w.changedFacts() {
			w.printf("[+%v] %s", time.Duration(next-start)*time.Microsecond, line)
		}
	}
	w.setClock(end)
}

// setClock moves the clock. No state has changed since the last output, so it discards the changes in
// the facts. They are only countdowns, such as "retry in 5 s".
func (w *world) setClock(now int64) {
	w.now = now
	w.changedFacts()
}

// nextTimer returns the time of the earliest timer or tick, or limit if that is earlier.
func (w *world) nextTimer(limit int64) int64 {
	for _, g := range w.partitions() {
		if at, ok := partition.NextTimer(g.state); ok {
			limit = min(limit, at)
		}
	}
	return w.nextScheduled(limit)
}

// fireTimers gives a tick to each partition that has a due timer, and reports whether there was one.
func (w *world) fireTimers() (fired bool) {
	for _, g := range w.partitions() {
		if at, ok := partition.NextTimer(g.state); ok && at <= w.now && !w.isStopped(g) {
			w.must(g, &messages.Tick{})
			fired = true
		}
	}
	return fired
}

func downtime(w *world, l *script.Line) {
	gap := &messages.ClockGap{Since: w.now, Length: l.ParseDuration(l.Words[0]).Microseconds()}
	recorded := model.RecordsGaps(w.model())
	w.setClock(w.now + gap.Length)
	w.upSince = w.now
	if recorded {
		w.must(w.meta(), gap)
	}
	for _, g := range w.partitions() {
		if partition.RecordsGaps(g.state) {
			w.must(g, gap)
		}
	}
}

// leadModel proposes what the model's leader would, and reports whether there was anything.
func (w *world) leadModel() bool {
	if due := apps.DueReviews(w.model()); len(due) > 0 && due[0].Values != nil {
		w.must(w.meta(), w.verdictOnValues(due[0]))
		return true
	} else if len(due) > 0 {
		// The API's checks for lost state and pinned calls are not part of the state machines.
		w.must(w.meta(), &messages.ReviewManifest{Processor: due[0].Processor.Id, Revision: due[0].Staged.Revision})
		return true
	}
	if scheduling.RebalanceDue(w.model()) {
		w.must(w.meta(), &messages.Rebalance{})
		return true
	}
	return false
}
