package sim

import (
	"embed"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/sim/checkers"
)

//go:embed workloads/*.yaml
var workloadFlows embed.FS

const (
	focusedOneIn = 5 // seeds of a swarm
	focusedNodes = 3
	// focusedFrom is when the faults of a focused run begin. By then, each group has its voters.
	focusedFrom = 2 * time.Second
)

// A workload is the load and the faults of a focused run. Random mixtures hide some bugs, because the
// next call or crash repairs their effect.
type workload struct {
	name    string // of its flow in the folder workloads
	callers int
	length  time.Duration // of the load
	script  func(*rand.Rand) []Event
	shards  int // that its processors get
}

func workloads() []workload {
	return []workload{
		{"deployments", 2, 8 * time.Second, oneFailover, 0},
		{"gates", 1, 6 * time.Second, oneFailover, 0},
		{"queues", 2, 6 * time.Second, oneFailover, 0},
		{"leases", 1, 8 * time.Second, killAfterCommit, 0},
		{"timers", 1, 12 * time.Second, transfers, 0},
		{"model", 1, 7 * time.Second, laggingReplicas, 0},
		{"reads", 1, 10 * time.Second, slowCommits, 0},
		{"shards", 2, 8 * time.Second, killAndBackUp, swarmShards},
		{"moves", 1, 8 * time.Second, interruptMoves, swarmShards},
		{"matches", 1, 6 * time.Second, oneFailover, swarmShards},
		{"costs", 1, 6 * time.Second, oneFailover, 0},
		{"places", 1, 8 * time.Second, interruptMoves, swarmShards},
		{"topics", 1, 9 * time.Second, interruptMail, swarmShards},
		{"visits", 1, 7 * time.Second, killVisitedServer, swarmShards},
	}
}

// Workloads returns the names of the focused workloads.
func Workloads() (names []string) {
	for _, w := range workloads() {
		names = append(names, w.name)
	}
	return names
}

// FocusedSeed returns the nth seed, from 0, for which a swarm runs the named workload.
func FocusedSeed(name string, n uint64) (uint64, error) {
	all := workloads()
	i := slices.IndexFunc(all, func(w workload) bool { return w.name == name })
	if i < 0 {
		return 0, fmt.Errorf("unknown workload %q: choose from %s", name, strings.Join(Workloads(), ", "))
	}
	return (n*uint64(len(all))+uint64(i)+1)*focusedOneIn - 1, nil
}

// workloadOf returns the workload of a seed. It returns false if the seed has none.
func workloadOf(seed uint64) (workload, bool) {
	all := workloads()
	return all[seed/focusedOneIn%uint64(len(all))], seed%focusedOneIn == focusedOneIn-1
}

// focused returns the focused run of a seed. It returns false if the seed has none, or if the run
// contradicts the swarm's options.
func (o Options) focused(seed uint64) (Options, bool) {
	otherCluster := o.Nodes != 0 && o.Nodes != focusedNodes || o.Workers+o.External+o.Shards > 0 || o.Embedded
	w, isFocused := workloadOf(seed)
	if !isFocused || otherCluster || o.hasOwnLoad() || o.Blobs || o.Script != nil {
		return o, false
	}
	rng := stream(seed, "workload")
	text, err := workloadFlows.ReadFile("workloads/" + w.name + ".yaml")
	if err != nil {
		panic(err) // a test reads the embedded files
	}
	o.Seed, o.Nodes, o.Callers, o.For = seed, focusedNodes, w.callers, min(o.For, Settle+w.length)
	o.Flow, o.Script, o.Shards, o.Buggify = builtinFlow(text), w.script(rng), w.shards, nil
	if o.Flow.Stateful > 0 && seed%2 == 1 {
		o.Flow = widened(o.Flow, 2+rng.IntN(swarmConcurrency))
	}
	allowed := !slices.ContainsFunc(o.Script, func(e Event) bool { return !slices.Contains(o.Faults, e.Kind) })
	o.Faults = nil
	return o, allowed
}

// oneFailover interrupts one server briefly.
func oneFailover(rng *rand.Rand) []Event {
	names := []string{faultKill, faultPartition, faultPause, operationTransfer}
	e := Event{At: focusedFrom + some(rng, time.Second), Kind: names[rng.IntN(len(names))], Node: rng.IntN(focusedNodes)}
	find(e.Kind).draw(rng, focusedNodes, &e)
	e.For = min(e.For, 2*time.Second)
	return []Event{e}
}

// killAndBackUp crashes a server while processors get their shards, and then takes a backup.
func killAndBackUp(rng *rand.Rand) []Event {
	kill := Event{At: focusedFrom/2 + some(rng, focusedFrom), Kind: faultKill, Node: rng.IntN(focusedNodes)}
	find(faultKill).draw(rng, focusedNodes, &kill)
	kill.For = min(kill.For, time.Second)
	return []Event{kill, {At: kill.At + time.Second + some(rng, time.Second), Kind: operationBackup}}
}

// interruptMoves stalls each link between servers in turn, so that later messages between partitions can
// overtake earlier ones. It then crashes a server and takes a backup.
func interruptMoves(rng *rand.Rand) (script []Event) {
	const clogs, clogFor = 6, 500 * time.Millisecond
	for i := range clogs {
		script = append(script, Event{At: time.Second + time.Duration(i)*clogFor, Kind: faultClog, Node: i % focusedNodes, Peer: (i + 1) % focusedNodes, For: clogFor})
	}
	for _, e := range killAndBackUp(rng) {
		e.At += clogs * clogFor
		script = append(script, e)
	}
	return script
}

// interruptMail is like interruptMoves, but first lets other servers lead. Mail between groups then crosses the
// stalled links.
func interruptMail(rng *rand.Rand) []Event {
	return append([]Event{{At: 600 * time.Millisecond, Kind: operationTransfer}}, interruptMoves(rng)...)
}

// killVisitedServer interrupts one server, and later crashes one for long enough that its visitors' actors move
// meanwhile.
func killVisitedServer(rng *rand.Rand) []Event {
	kill := Event{At: focusedFrom + time.Second + some(rng, time.Second), Kind: faultKill, Node: rng.IntN(focusedNodes)}
	find(faultKill).draw(rng, focusedNodes, &kill)
	kill.For = time.Second + some(rng, 2*time.Second)
	first := oneFailover(rng)[0]
	first.At -= focusedFrom / 2
	return []Event{first, kill}
}

// killAfterCommit has only one crash, because another could end the sessions whose leases were lost.
func killAfterCommit(rng *rand.Rand) []Event {
	return []Event{{At: focusedFrom + some(rng, time.Second), Kind: faultCommitKill, For: some(rng, faultDown)}}
}

// transfers replaces every leader without ending a session, which would add an entry to the log.
func transfers(rng *rand.Rand) (script []Event) {
	for i := range 3 * focusedNodes {
		script = append(script, Event{At: focusedFrom + time.Duration(i)*time.Second + some(rng, time.Second/2), Kind: operationTransfer, Node: i % focusedNodes})
	}
	return script
}

// lagFor is how long laggingReplicas delays each server.
const lagFor = 1200 * time.Millisecond

// laggingReplicas slows the disk of each server in turn. Unlike an isolated server, it still has a
// leader and clients while it is behind.
func laggingReplicas(rng *rand.Rand) (script []Event) {
	for i, node := range rng.Perm(focusedNodes) {
		script = append(script, Event{At: focusedFrom + time.Duration(i)*lagFor, Kind: checkers.FaultSlowSync, Node: node, For: lagFor, Share: 0.3 + 0.4*rng.Float64()})
	}
	return script
}

// slowCommits is like laggingReplicas, and then slows all disks. A read can then complete between a
// write and its commit.
func slowCommits(rng *rand.Rand) []Event {
	script := laggingReplicas(rng)
	for node := range focusedNodes {
		script = append(script, Event{At: focusedFrom + focusedNodes*lagFor + time.Millisecond, Kind: checkers.FaultSlowSync, Node: node, For: faultDiskFor, Share: 0.1 + 0.1*rng.Float64()})
	}
	return script
}
