package checkers

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	walkedWorkflows = 20_000
	workflowsAtOnce = 10
)

// walkFlow has steps in both partitions. A socket's last digit is its partition.
var walkFlow = &twin.Flow{
	Functions: []twin.Function{{Name: "step", Takes: []string{"value", "mark"}}, {Name: "one", Takes: []string{"value"}}, {Name: "doubt", Takes: []string{"value", "mark"}},
		{Name: "again", Takes: []string{"value", "mark"}}},
	Sockets: []twin.Socket{{Name: "step0", Function: "step"}, {Name: "step1", Function: "step"}, {Name: "one0", Function: "one"}, {Name: "one1", Function: "one"},
		{Name: "doubt0", Function: "doubt"}, {Name: "doubt1", Function: "doubt"}, {Name: "again0", Function: "again"}, {Name: "again1", Function: "again"}},
}

// plainFlow is walkFlow without the functions that return workflows.
var plainFlow = &twin.Flow{Functions: walkFlow.Functions, Sockets: walkFlow.Sockets[:6]}

// The test runs random trees on the state machines of two partitions. Sessions end, workers die,
// steps are cancelled, completions arrive late and messages are duplicated. Workflows are paused,
// answered and rerun. Some functions return workflows or loop.
func TestWorkflowResultsMatchTheirSteps(t *testing.T) {
	n := walkedWorkflows
	if testing.Short() {
		n /= 40
	}
	ends, rounds := map[messages.CallState]int{}, 0
	for seed := range uint64(n / workflowsAtOnce) {
		w := newWorkflowWalk(t, seed)
		w.run()
		for _, v := range w.judge(ends) {
			t.Fatalf("seed %d: %s", seed, v)
		}
		rounds += w.laterRounds()
		again := w.rerun()
		w.run()
		for _, v := range audit.Workflows(again, w.recordsWithReused()) {
			t.Fatalf("seed %d, run again: %s", seed, v)
		}
	}
	t.Logf("%d workflows ended: %v; %d rounds took the place of another", n, ends, rounds)
	if rounds < n/4 {
		t.Errorf("of %d workflows only %d rounds took the place of another", n, rounds)
	}
	for _, state := range []messages.CallState{messages.CallState_FINISHED, messages.CallState_FAILED, messages.CallState_CANCELLED} {
		if ends[state] < n/50 {
			t.Errorf("of %d workflows only %d are %s", n, ends[state], state)
		}
	}
}

type workflowWalk struct {
	t       *testing.T
	rng     *rand.Rand
	now     int64
	sides   [2]*walkedPartition
	running []*messages.Start
	sent    []messages.CallID
	trees   map[messages.CallID]*messages.StartWorkflow
	paused  []messages.CallID
	told    History
	model   uint64 // model log index at which the current code was deployed, which also names that code

	flow    *twin.Flow
	between func() // runs before each action, if it is set
}

type walkedPartition struct {
	*replayed
	index uint64
	boot  int
	heard uint64 // model log index of the latest deployment that this partition knows
}

func newWorkflowWalk(t *testing.T, seed uint64) *workflowWalk {
	w := &workflowWalk{t: t, rng: rand.New(rand.NewPCG(seed, 17)), now: Epoch / 1000, model: 1, flow: walkFlow, trees: map[messages.CallID]*messages.StartWorkflow{}}
	for i := range w.sides {
		p := &walkedPartition{replayed: &replayed{group: messages.GroupID(i + 1), state: kv.NewMap()}}
		w.sides[i] = p
		w.do(p, &messages.SetFeatureLevel{Level: messages.FeatureLevel})
		w.notifyCode(p)
		for _, s := range walkFlow.Sockets {
			if sideOf(s.Name) == i {
				w.do(p, &messages.ConfigureSocket{Socket: s.Name, Name: s.Name, Processor: "P", Function: s.Function})
			}
		}
		w.grant(p)
	}
	return w
}

// notifyCode notifies a partition of the current code. The partition may already have received newer
// workflows.
func (w *workflowWalk) notifyCode(p *walkedPartition) {
	p.heard = w.model
	code := &messages.Code{Commit: p.commit()}
	w.do(p, &messages.ConfigureProcessor{Processor: "P", Name: "P", Commit: code.Commit, Code: code, Since: w.model, Status: "running", Retries: 1, Retrydelay: 100})
}

func (p *walkedPartition) commit() string { return fmt.Sprint("c", p.heard) }

func sideOf(socket string) int { return int(socket[len(socket)-1] - '0') }

func (w *workflowWalk) do(p *walkedPartition, m proto.Message) {
	w.t.Helper()
	c, err := messages.NewCommand(m)
	if err != nil {
		w.t.Fatal(err)
	}
	p.index++
	w.now++
	over := kv.NewOverlay(p.state)
	r, err := (&partition.Machine{Group: p.group, Supports: messages.FeatureLevel}).Apply(over, p.index, w.now, c)
	if err != nil {
		w.t.Fatalf("%T: %v", m, err)
	}
	p.state.Commit(over)
	p.done = append(p.done, done{w.now*1000 - Epoch, w.now, m, r, nil})
	for _, e := range r.Effects {
		if s, ok := e.(*messages.Start); ok {
			w.running = append(w.running, s)
		}
	}
}

// session returns the session of the current boot.
func (p *walkedPartition) session() string { return fmt.Sprintf("n/%d", p.boot) }

func (w *workflowWalk) grant(p *walkedPartition) {
	p.boot++
	w.serve(p)
}

// serve opens slots that run the current code.
func (w *workflowWalk) serve(p *walkedPartition) {
	for slot := range 3 {
		w.do(p, &messages.Grant{Session: p.session(), Slot: fmt.Sprint(slot), Processor: "P", Commit: p.commit(), Window: 1 + uint32(w.rng.IntN(2)), Node: "n"})
	}
}

// start sends a random tree.
func (w *workflowWalk) start() {
	document := twin.Random.Document(w.flow, w.rng)
	if w.rng.IntN(8) == 0 {
		document = `{"parallel":[` + document + `,{"pipeline":[{"event":"go"},"one0"]}]}`
	}
	home, key := w.sides[w.rng.IntN(2)], fmt.Sprint("w", len(w.sent))
	id, m := messages.NewCallID(key, home.group, 0), w.startOf(document, strconv.Quote(key))
	m.Call.Id = id.Bytes()
	w.do(home, m)
	w.sent, w.trees[id] = append(w.sent, id), m
	w.told = append(w.told, Entry{Line: "planned " + key + " " + document}, Entry{Line: fmt.Sprintf("accepted %s %s", key, id)})
}

func (w *workflowWalk) startOf(document, input string) *messages.StartWorkflow {
	root, err := tree.Read([]byte(document))
	if err != nil {
		w.t.Fatal(err)
	}
	m := &messages.StartWorkflow{Name: "w", Pinned: w.model, Call: &messages.Enqueue{Socket: messages.WorkflowSocket, Content: []byte(input),
		Arguments: &messages.Arguments{Positional: [][]byte{[]byte(document), []byte(input)}}}}
	m.Parts, m.OnError = root.Numbered()
	for _, p := range m.Parts {
		if p.Kind == messages.PartKind_PART_STEP {
			p.Socket, p.Partition = p.Name, uint32(w.sides[sideOf(p.Name)].group)
		}
	}
	return m
}

// again returns the tree that a looping function returns for an argument hash. The tree calls the
// function again, usually as its last step.
func (w *workflowWalk) again(s *messages.Start, hash uint32) []byte {
	r := rand.New(rand.NewPCG(uint64(hash), 3))
	first, step := `"one0"`, fmt.Sprintf(`{"run":"again%d","args":["%d"]}`, r.IntN(2), r.Uint32())
	if r.IntN(4) == 0 {
		first = twin.Random.Document(plainFlow, r)
	}
	forms := []string{`{"pipeline":[%s,%s]}`, `{"pipeline":[%s,{"sleep":0.1},%s],"timeout":"1d"}`, `{"pipeline":[%s,%s,"one1"]}`, `{"parallel":[%s,%s]}`}
	m := w.startOf(fmt.Sprintf(forms[r.IntN(10)%len(forms)], first, step), fmt.Sprint(hash))
	if sent := w.trees[messages.CallIDFrom(s.Tracking)]; sent != nil {
		m.Pinned = sent.Pinned // so that the whole run has one commit
	}
	text, err := proto.Marshal(m)
	if err != nil {
		w.t.Fatal(err)
	}
	return text
}

// roundOf returns the loop round whose last step is the given call.
func (w *workflowWalk) roundOf(s *messages.Start) (messages.CallID, bool) {
	id := messages.CallIDFrom(s.Call)
	c, _ := partition.GetEnded(w.home(id).state, id)
	return messages.CallIDFrom(c.Flowparent), c.Step.GetLoop() != nil
}

func (w *workflowWalk) laterRounds() (n int) {
	for _, c := range append(recordsOf(w.sides[0].state), recordsOf(w.sides[1].state)...) {
		if c.Step.GetAnswers() && c.Step.Loop.Round > 1 {
			n++
		}
	}
	return n
}

func (w *workflowWalk) home(id messages.CallID) *walkedPartition { return w.sides[id.Partition()-1] }

// steer pauses a workflow that has never been paused, or else resumes some.
func (w *workflowWalk) steer() {
	id, loops := w.roundOf(w.running[w.rng.IntN(len(w.running))])
	if !loops {
		id = w.sent[w.rng.IntN(len(w.sent))]
	}
	c, _ := partition.GetCall(w.home(id).state, id, false, w.now)
	if slices.ContainsFunc(c.Events, func(e *messages.Event) bool { return e.Name == "paused" }) {
		w.release()
		return
	}
	w.do(w.home(id), &messages.Steer{Workflow: id.Bytes(), Pause: true})
	w.paused = append(w.paused, id)
}

// release answers an event or resumes a workflow. It reports whether any workflow was waiting.
func (w *workflowWalk) release() bool {
	for _, id := range w.sent {
		if c, _ := partition.GetCall(w.home(id).state, id, false, w.now); len(c.Awaits) > 0 {
			w.do(w.home(id), &messages.Answer{Workflow: id.Bytes(), Event: c.Awaits[0].Event})
			return true
		}
	}
	if len(w.paused) == 0 {
		return false
	}
	w.do(w.home(w.paused[0]), &messages.Steer{Workflow: w.paused[0].Bytes()})
	w.paused = w.paused[1:]
	return true
}

// rerun reruns each failed workflow as a separate run, and returns the new workflows for the
// auditor.
func (w *workflowWalk) rerun() (again []audit.Workflow) {
	for _, old := range w.sent {
		m := proto.CloneOf(w.trees[old])
		given := m.Call.Arguments.Positional
		// A reused answer appears in no record of the new workflow.
		if c, _ := partition.GetEnded(w.home(old).state, old); c.State != messages.CallState_FAILED || bytes.Contains(given[0], []byte(`"event"`)) {
			continue
		}
		id := rerunOf(old)
		m.Call.Id, m.Rerun, m.Pinned = id.Bytes(), &messages.Rerun{Of: old.Bytes()}, w.model
		w.do(w.home(old), m)
		root, _ := tree.Read(given[0])
		again = append(again, audit.Workflow{ID: id, Tree: root, Input: given[1]})
	}
	return again
}

func rerunOf(old messages.CallID) messages.CallID {
	return messages.NewCallID("again "+old.String(), old.Partition(), 0)
}

// recordsWithReused returns all calls. A rerun creates no calls for reused map members or handled
// failures, so the original calls count for the rerun.
func (w *workflowWalk) recordsWithReused() []*messages.Call {
	all := append(recordsOf(w.sides[0].state), recordsOf(w.sides[1].state)...)
	noteReusedWorkflows(all)
	for _, member := range all {
		if member.Socket != messages.WorkflowSocket || !slices.ContainsFunc(member.Events, func(e *messages.Event) bool { return strings.HasPrefix(e.Note, "from call ") }) {
			continue
		}
		for _, c := range all {
			if c.Socket != messages.WorkflowSocket && strings.HasPrefix(c.Step.Path+".", member.Step.Path+".") && rerunOf(messages.CallIDFrom(c.Tracking)) == messages.CallIDFrom(member.Tracking) {
				c.Tracking = member.Tracking
			}
		}
	}
	made, inAnswers := map[string]bool{}, audit.InAnswers(all)
	for _, c := range all {
		if c.Socket != messages.WorkflowSocket && inAnswers[messages.CallIDFrom(c.Id)].IsZero() {
			made[string(c.Tracking)+c.Step.Path] = true
		}
	}
	for _, c := range all {
		run := messages.CallIDFrom(c.Tracking)
		if again := rerunOf(run).Bytes(); w.trees[run] != nil && c.Socket != messages.WorkflowSocket && c.State != messages.CallState_FINISHED && !made[string(again)+c.Step.Path] {
			c.Tracking = again
		}
	}
	return all
}

// noteReusedWorkflows gives each reused step the workflow that its original returned. Two such steps
// can have the same arguments but different results, because their workflows can handle different failures.
func noteReusedWorkflows(all []*messages.Call) {
	returned := map[string][]byte{}
	for _, c := range all {
		if len(c.Workflow) > 0 {
			returned["from call "+messages.CallIDFrom(c.Id).String()] = c.Workflow
		}
	}
	for _, c := range all {
		for _, e := range c.Events {
			if workflow := returned[e.Note]; workflow != nil {
				c.Workflow = workflow
			}
		}
	}
}

// run performs actions in random order until none remain.
func (w *workflowWalk) run() {
	for {
		if w.between != nil {
			w.between()
		}
		p := w.sides[w.rng.IntN(2)]
		switch n := w.rng.IntN(100); {
		case len(w.sent) < workflowsAtOnce && n < 20:
			w.start()
		case n < 22 && len(w.running) > 0: // a node dies
			w.do(p, &messages.EndSession{Session: p.session()})
			w.grant(p)
		case n < 23: // deploy new code, or notify one more partition of it
			if w.sides[0].heard == w.model && w.sides[1].heard == w.model && len(w.sent) < workflowsAtOnce {
				w.model++
			}
			if p.heard < w.model {
				w.notifyCode(p)
				w.serve(p)
			}
		case n < 25 && len(w.sent) > 0 && len(w.running) > 0:
			s := w.running[w.rng.IntN(len(w.running))]
			id := s.Call
			if round, loops := w.roundOf(s); n == 24 && loops {
				id = round.Bytes()
			} else if n == 24 {
				id = w.sent[w.rng.IntN(len(w.sent))].Bytes()
			}
			w.do(w.sides[messages.CallIDFrom(id).Partition()-1], &messages.Cancel{Call: id})
		case n < 28 && len(w.sent) > 0 && len(w.running) > 0:
			w.steer()
		case n < 50 && w.carry(p):
		case len(w.running) > 0:
			w.answer()
		case !w.carry(w.sides[0]) && !w.carry(w.sides[1]) && !w.tick() && !w.release() && len(w.sent) == workflowsAtOnce:
			return
		}
	}
}

// answer completes an attempt, which may have been superseded.
func (w *workflowWalk) answer() {
	i := w.rng.IntN(len(w.running))
	s := w.running[i]
	if w.rng.IntN(10) > 0 { // otherwise it is reported twice
		w.running = slices.Delete(w.running, i, i+1)
	}
	c := &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_OK}
	h := fnv.New32()
	fmt.Fprint(h, s.SocketName, s.Arguments.GetPositional())
	switch n := w.rng.IntN(100); {
	case n < 2:
		c.Outcome = messages.Outcome_CRASH
	case s.SocketName[0] == 'd' && n < 60:
		c.Outcome, c.Failure = messages.Outcome_EXCEPTION, &messages.Failure{Type: "Error", Message: "doubt"}
	case s.SocketName[0] == 'a' && h.Sum32()%4 > 0:
		c.Workflow = w.again(s, h.Sum32())
	default:
		c.Result = strconv.AppendQuote(nil, fmt.Sprint(h.Sum32()))
	}
	p := w.sides[messages.CallIDFrom(s.Call).Partition()-1]
	w.do(p, c)
	if c.Outcome == messages.Outcome_CRASH && s.Session == p.session() {
		w.do(p, &messages.Grant{Session: s.Session, Slot: s.Slot, Processor: "P", Commit: p.commit(), Window: 1, Node: "n"})
	}
}

// carry delivers some pending messages to the other partition, occasionally twice.
func (w *workflowWalk) carry(from *walkedPartition) bool {
	to := w.sides[2-from.group]
	pending := slices.Collect(outbox.PendingTo(from.state, to.group))
	if len(pending) == 0 {
		return false
	}
	d, last := outbox.Pack(from.group, pending[:1+w.rng.IntN(len(pending))])
	w.do(to, d)
	if w.rng.IntN(4) > 0 {
		w.do(from, &messages.Delivered{To: uint32(to.group), Seq: last})
	}
	return true
}

// maxTimerWait is the furthest timer that a workflow waits for. Later timers only enforce retention.
const maxTimerWait = 60_000_000

// tick advances time to the next timer.
func (w *workflowWalk) tick() (rang bool) {
	for _, p := range w.sides {
		if next, ok := partition.NextTimer(p.state); ok && next < w.now+maxTimerWait {
			w.now = max(w.now, next)
			w.do(p, &messages.Tick{})
			rang = true
		}
	}
	return rang
}

// judge runs the simulator's checkers on the current state.
func (w *workflowWalk) judge(ends map[messages.CallState]int) (broken []Violation) {
	var all []*replayed
	for _, p := range w.sides {
		all = append(all, p.replayed)
		if err := invariants.Check(p.state); err != nil {
			broken = append(broken, Violation{Promise: promiseInvariants, Detail: err.Error()})
		}
		broken = append(broken, checkLeases(p.done)...)
		for _, c := range recordsOf(p.state) {
			if c.Socket == messages.WorkflowSocket && c.Step == nil {
				ends[c.State]++
			}
		}
	}
	return append(append(broken, w.mixedCode()...), checkRecords(all, w.told)...)
}

// mixedCode finds workflows whose steps ran more than one commit of a processor.
func (w *workflowWalk) mixedCode() (broken []Violation) {
	for _, p := range w.sides {
		ran := map[string]string{}
		for _, c := range recordsOf(p.state) {
			if c.Step == nil || c.Commit == "" {
				continue
			}
			run := messages.CallIDFrom(c.Tracking).String()
			if other, ok := ran[run]; ok && other != c.Commit {
				broken = append(broken, Violation{Promise: "a workflow goes on with the code it began with", Detail: fmt.Sprintf("%s ran %s and %s", run, other, c.Commit)})
			}
			ran[run] = c.Commit
		}
	}
	return broken
}
