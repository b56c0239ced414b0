// Package sim runs the real node in a simulated world: the same seed gives the
// same run, to the last byte. docs/internals/simulation.md says how, and what is not
// modelled.
package sim

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/fault/buggify"
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/checkers"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

// Options say what to run.
type Options struct {
	Seed     uint64        `json:"seed"`
	Nodes    int           `json:"nodes"`
	Workers  int           `json:"workers,omitempty"`  // worker nodes, in addition to Nodes
	External int           `json:"external,omitempty"` // external nodes, which need a stateful flow
	Embedded bool          `json:"embedded,omitempty"` // the servers bring code like external nodes; the other code needs Workers
	Zones    int           `json:"zones,omitempty"`    // the servers are assigned to this many zones in turn; 0: no zones
	Shards   int           `json:"shards,omitempty"`   // the processors get this many during the run; 0: none
	Expect   bool          `json:"expect,omitempty"`   // the servers start together with --expect
	Blobs    bool          `json:"blobs,omitempty"`    // clients and functions send their values as blobs
	For      time.Duration `json:"for"`                // simulated; must be longer than Settle
	Callers  int           `json:"callers"`            // that call at the same time; 0: DefaultCallers
	Calls    int           `json:"calls"`              // of each caller; 0: as many as the time allows
	Snapshot int64         `json:"snapshot"`           // bytes of a log until a snapshot is taken; 0: the node's own default
	Faults   []string      `json:"faults"`             // kinds, of Kinds()
	Buggify  []string      `json:"buggify"`            // points of package buggify that are on
	Script   []Event       `json:"script"`             // what happens; nil: what the seed draws of the kinds
	Flow     *twin.Flow    `json:"flow"`               // what runs, and is called; nil: the usual
	Trace    io.Writer     `json:"-"`                  // takes each line of the trace; nil: nobody
	Log      io.Writer     `json:"-"`                  // takes the guests' logs; nil: nobody
	Level    string        `json:"-"`                  // of the nodes' logs; empty: none
}

// DefaultCallers is how many callers a run has that says nothing else.
const DefaultCallers = 4

// DefaultSnapshot is after how many bytes of a log bin/sim lets nodes take a
// snapshot: so few that a node that was away for a while needs one.
const DefaultSnapshot = 16 << 10

// Settle is how long the network has, after the last fault and the last call,
// until every call has ended.
const Settle = 20 * time.Second

// visitsSettle is how much longer a run with visitors lasts. A visit outlives its connection or its node by 15 s.
const visitsSettle = 20 * time.Second

// length returns the simulated time of a run.
func (o Options) length() time.Duration {
	if o.Flow != nil && o.Flow.Visitors > 0 {
		return o.For + visitsSettle
	}
	return o.For
}

// World is one run.
type World struct {
	events
	options   Options
	guest     *Guest
	machines  []*machine // the first nodes, the clients' machine, and then all others
	pool      []*machine // the worker nodes
	net       *network
	trace     *trace
	script    []Event
	added     int            // partitions
	release   int            // the newest version of the embedded servers
	joined    int            // nodes that came later
	until     int64          // no event after it
	awayUntil int64          // a node stays away so long
	leapUntil int64          // a node's clock is days wrong so long
	count     map[string]int // of events, by kind
	history   checkers.History
	taken     bool // a copy of the data was taken away, and not repaired since
	mayDecay  bool // only a replacement or decay took it
	decayed   int  // servers
	founded   bool // see disturbForming
	backups   []checkers.Backup
	survivors []survivors          // of nodes that were lost for good, as if they were
	logs      checkers.Logs        // of the groups, as their replicas applied them
	blobs     *blobChecker         // nil in a run without blobs
	lastEntry int64                // when a replica last applied an entry
	broken    []checkers.Violation // of promises that the world itself looks at
	over      bool                 // what dies now dies because the run is over

	superseded bool   // a recovered network has replaced this one; see oldServers
	commitKill *Event // the pending one, or nil
}

// Result is what a run gave.
type Result struct {
	Hash       string
	Lines      int
	History    checkers.History
	Violations []checkers.Violation
	Faults     map[string]int
	Script     []Event
	Simulated  time.Duration
	Took       time.Duration
	machines   []*machine
}

// Run runs a guest until the time is over.
func Run(ctx context.Context, g *Guest, o Options) (*Result, error) {
	if o.Nodes < 1 || o.For <= Settle {
		return nil, fmt.Errorf("cannot simulate %d nodes for %s: need at least 1 node and more than the settling time of %s", o.Nodes, o.For, Settle)
	}
	if o.Workers < 0 || o.Workers > maxWorkers {
		return nil, fmt.Errorf("cannot simulate %d worker nodes: the number must be from 0 to %d", o.Workers, maxWorkers)
	}
	if err := errors.Join(CheckScript(o.Nodes, o.Faults, o.Script), CheckPoints(o.Buggify)); err != nil {
		return nil, err
	}
	if o.Flow == nil {
		o.Flow = o.defaultFlow()
	}
	if o.Shards != 0 && (o.Shards < 2 || o.Shards > messages.MaxPartitions-maxAdded) {
		return nil, fmt.Errorf("cannot simulate %d shards: the number must be from 2 to %d", o.Shards, messages.MaxPartitions-maxAdded)
	}
	if o.Shards > 0 {
		o.Flow = withShards(*o.Flow, o.Shards)
	}
	if _, ok := o.witness(); ok {
		o.Flow = withProbes(*o.Flow)
	}
	if o.External < 0 || o.External+o.Workers > maxWorkers || o.External > 0 && o.Flow.Stateful == 0 {
		return nil, fmt.Errorf("cannot simulate %d external nodes: they need a stateful flow, and count toward the limit of %d worker nodes", o.External, maxWorkers)
	}
	if o.Embedded && (o.Workers == 0 || o.External > 0 || o.Flow.Stateful == 0) {
		return nil, errors.New("cannot simulate embedded servers: they need a stateful flow, worker nodes for its other code, and no external nodes")
	}
	if o.Flow.Visitors > 0 && o.Workers+o.External > 0 {
		return nil, errors.New("cannot simulate visitors with worker nodes or external nodes, which would need join tokens")
	}
	if o.Callers == 0 {
		o.Callers = DefaultCallers
	}
	began := time.Now()
	w := &World{options: o, guest: g, trace: newTrace(o.Trace), release: 1}
	w.now = checkers.Epoch
	w.net = &network{world: w, rng: w.stream("network"), conditions: map[link]*condition{}}
	w.logs = checkers.Logs{}
	w.script, w.until, w.count = o.Script, checkers.Epoch+int64(o.For-Settle), map[string]int{}
	if w.script == nil {
		w.script = draw(w.stream("faults"), o)
	}
	w.script = slices.DeleteFunc(slices.Clone(w.script), func(e Event) bool { return !allows(o.Flow, e.Kind) })
	if w.changesVersion() {
		w.options.Workers, w.options.External, w.options.Embedded = 0, 0, false // a version event upgrades only plain servers
	}
	if o.Blobs {
		w.blobs = newBlobChecker(w)
	}
	if len(o.Buggify) > 0 {
		w.record("world", 0, checkers.NoteLossy)
	}
	w.build()
	for i, m := range w.machines {
		w.at(checkers.Epoch+int64(i)*int64(50*time.Millisecond), m.boot)
	}
	end := checkers.Epoch + int64(o.length())
	for ctx.Err() == nil && w.step(end) {
	}
	w.now, w.over = end, true
	if w.blobs != nil {
		w.blobs.finish()
	}
	for _, m := range w.machines {
		m.kill()
		w.record(m.name, m.boots, fmt.Sprintf("memory %d", m.memory))
	}
	inLogs, notes := checkers.CheckLogs(w.logs, w.history)
	broken := checkers.InOrder(w.broken, checkers.Check(w.history), checkAvailability(o, w.history), checkStuckLeaders(w.script, w.history), checkCPUs(o, w.script, w.history), inLogs, checkers.CheckBackups(w.backups, w.history), checkRecovered(w.survivors, w.logs, w.history))
	w.history = append(w.history, notes...)
	slices.SortStableFunc(w.history, func(a, b checkers.Entry) int { return cmp.Compare(a.At, b.At) })
	return &Result{Hash: w.trace.String(), Lines: w.trace.lines, History: w.history, Violations: broken,
		Faults: w.count, Script: w.script, Simulated: o.length(), Took: time.Since(began), machines: w.machines}, ctx.Err()
}

func (w *World) stream(purpose string) *rand.Rand { return stream(w.options.Seed, purpose) }

// stream is a source of chance for one purpose: what one takes out of it does
// not change what another gets.
func stream(seed uint64, purpose string) *rand.Rand {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	copy(key[8:], purpose)
	return rand.New(rand.NewChaCha8(key))
}

// build makes the machines: nodes that join the first, and clients.
func (w *World) build() {
	var addresses []string
	for i := range w.options.Nodes {
		m := w.machine("n" + strconv.Itoa(i+1))
		m.env = append(m.env, w.serverEnv(i)...)
		if i > 0 {
			m.join(w.machines[0])
		}
		m.older = w.changesVersion()
		addresses = append(addresses, m.address().String()+":7460")
	}
	if w.options.Expect {
		w.startTogether()
	}
	clients := w.machine("clients")
	if index, ok := w.options.witness(); ok {
		clients.env = append(clients.env, [2]string{twin.WitnessVariable, w.machines[index].name + " " + addresses[index]})
	}
	for range w.options.Workers {
		w.addWorker()
	}
	for range w.options.External {
		w.addExternal()
	}
	clients.env = append(clients.env, [2]string{"SIM_WORKERS", strconv.Itoa(w.options.Workers)}, [2]string{"SIM_EXTERNAL", strconv.Itoa(w.options.External)})
	if w.options.Embedded {
		clients.env = append(clients.env, [2]string{"SIM_EMBEDDED", "1"})
	}
	if w.changesVersion() {
		clients.env = append(clients.env, [2]string{"SIM_UPGRADES", "1"})
	}
	clients.env = append(clients.env, [][2]string{{"SIM_ROLE", "clients"}, {"SIM_NODES", strings.Join(addresses, " ")},
		{"SIM_CALLERS", strconv.Itoa(w.options.Callers)}, {"SIM_CALLS", strconv.Itoa(w.options.Calls)},
		{"SIM_UNTIL", strconv.FormatInt(w.until, 10)}, {"SIM_END", strconv.FormatInt(checkers.Epoch+int64(w.options.length()), 10)}}...)
}

// leastCPUs is what each node has at least.
const leastCPUs = 2

// runners returns the number of nodes that run calls at the start of a run.
func (o Options) runners() int {
	if o.Workers > 0 {
		return 1 + o.Workers
	}
	return o.Nodes
}

// cpus returns the number of CPUs of a node with a role. If there are worker nodes, they have enough
// for all slots, and run most calls.
func (o Options) cpus(role string) int {
	switch {
	case role == messages.RoleServer:
		return 0
	case o.Flow.CPUs > 0:
		return o.Flow.CPUs
	case role == messages.RoleAll && o.Embedded:
		return max(leastCPUs, standin.Slots)
	case role == messages.RoleAll && o.Workers > 0:
		return 1
	}
	nodes := cmp.Or(o.Workers, o.Nodes)
	return max(leastCPUs, (o.Flow.Slots()+nodes-1)/nodes)
}

// serverEnv returns the environment of the server with an index.
func (w *World) serverEnv(index int) [][2]string {
	env := w.nodeEnv(w.serverRole(index))
	if delay := w.scrubDelay(index); delay > 0 {
		env = append(env, [2]string{"SIM_SCRUB", strconv.FormatInt(int64(delay), 10)})
	}
	if w.hasSecret() {
		env = append(env, [2]string{"SIM_SECRET", "1"})
	}
	if w.options.Embedded {
		env = append(env, versionEnv(w.release))
	}
	if zones := w.options.Zones; zones > 0 {
		env = append(env, [2]string{"SIM_ZONE", "z" + strconv.Itoa(1+index%zones)})
	}
	return env
}

// nodeEnv returns the environment of a node with a role.
func (w *World) nodeEnv(role string) [][2]string {
	env := [][2]string{{"SIM_ROLE", "node"}, {"SIM_NODE_ROLE", role}, {"SIM_CPUS", strconv.Itoa(w.options.cpus(role))}, {"SIM_LOG", w.options.Level}, {"SIM_SNAPSHOT", strconv.FormatInt(w.options.Snapshot, 10)},
		{buggify.Variable, strings.Join(w.options.Buggify, ",")}}
	if bug := plant.Planted(); bug != "" {
		env = append(env, [2]string{"PLANT", string(bug)})
	}
	return env
}

func (w *World) machine(name string) *machine {
	m := &machine{world: w, index: len(w.machines), name: name, rng: w.stream(name), disk: newDisk()}
	variable, value := w.options.Flow.Environment()
	m.env = [][2]string{{variable, value}}
	if w.blobs != nil {
		m.env = append(m.env, [2]string{twin.BlobsVariable, "1"})
	}
	m.disk.now = func() int64 { return w.now }
	m.disk.seen = func(payload []byte, format string, args ...any) {
		m.seen(payload, format, args...)
		m.inspect(payload, true)
		if m.dieInFlush && format == "sync %s" && strings.HasSuffix(args[0].(string), "state/batches") {
			m.dieIn = 1
		}
		m.interruptRepair(args)
		m.call()
		if format == "create %s" && path.Base(args[0].(string)) == "doubt" {
			w.record(m.name, m.boots, checkers.NoteDoubts+path.Dir(args[0].(string)))
		}
		if w.blobs != nil && format == "unlink %s" {
			w.blobs.unlinking(m, args[0].(string))
		}
	}
	w.machines = append(w.machines, m)
	return m
}

// note takes down what a guest tells.
func (w *World) note(m *machine, line string) {
	if strings.HasPrefix(line, noteBackup) {
		line = w.backedUp(line)
	}
	m.seen(nil, "note %s", line)
	if w.followForeign(m, line) {
		return
	}
	if m.removed && strings.HasPrefix(line, "leading ") && w.unheard(m) {
		w.record(m.name, m.boots, checkers.NoteUnheard)
	}
	w.record(m.name, m.boots, line)
	if w.blobs != nil {
		w.blobs.note(m, line)
	}
	w.followRepair(m, line)
	w.disturbForming(line)
	switch {
	case line == "prepared":
		w.perform()
	case m.onApplied != nil && strings.HasPrefix(line, "applied "):
		m.onApplied(strings.Fields(line)[1])
	case strings.HasPrefix(line, noteDeleted):
		w.deleted(line)
	case strings.HasPrefix(line, "failed ") && checkers.Says(line, checkers.SaysOutdated):
		m.refused = true
	}
}

// record takes down what the world itself knows, or was told.
func (w *World) record(machine string, boot int, line string) {
	w.history = append(w.history, checkers.Entry{At: w.now - checkers.Epoch, Machine: machine, Boot: boot, Line: line})
}

// killedAt is called when an instance was killed.
func (w *World) killedAt(m *machine) {
	w.net.died(m)
	w.again(m)
}

// again starts a machine that is down, when its time comes.
func (w *World) again(m *machine) {
	switch {
	case m.removed: // it was killed, or its disk failed, before it had said so
		w.returns(m, m.downFor)
		return
	case m.leaving:
		w.leaves(m)
		return
	}
	w.at(w.now+m.downFor, func() {
		if !m.running && !m.leaving && w.now < checkers.Epoch+int64(w.options.length()) {
			if m.discard {
				m.discard = false
				m.disk.wipe()
			}
			m.boot()
		}
	})
}

// ended is called when an instance ended by itself.
func (w *World) ended(m *machine, err error) {
	m.sleep++
	m.asleep = false
	if m.ends != nil {
		w.net.died(m)
	}
	if err == nil && m.stopping {
		w.note(m, "stopped")
		w.again(m)
		return
	}
	defer w.recover(m)
	text := "exited"
	if err != nil {
		text = "exited " + strings.SplitN(err.Error(), "\n", 2)[0]
	}
	w.note(m, text)
}
