package checkers

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/invariants"
	"github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/offer"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

var firstSeed = flag.Uint64("first", 0, "seed of the first episode")

const (
	statefulEpisodes = 500
	walkClients      = 4
	walkScenarios    = 5 // of each client
	maxWalkSteps     = 100_000
)

// The test runs the scenarios of package standin on the state machines of two partitions. Workers
// crash, sessions end, attempts complete late or twice, and messages are duplicated.
func TestStatefulCallsKeepTheirGuarantees(t *testing.T) {
	episodes := uint64(statefulEpisodes)
	if testing.Short() {
		episodes /= 14
	}
	counts := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+episodes; seed++ {
		w := newStatefulWalk(t, seed, counts)
		ended := w.run()
		for _, v := range w.judge() {
			t.Fatalf("seed %d: %s", seed, v)
		}
		if !ended {
			t.Fatalf("seed %d: the calls have not ended after %d steps", seed, maxWalkSteps)
		}
	}
	t.Logf("%d episodes: %v", episodes, counts)
	for _, what := range []string{"miss", "partial replay", "stall", "continue", "upgrade", "pinned start", "protected tag", "follower", "reply", "failed ask", "append", "step", "replayed step", "blob", "promotion", "rejection", "method ahead", "home", "batch", "read of an earlier version", "notification ahead", "TURN_CANCELLED", NoteSharedEntry, NoteClaimRefused} {
		if counts[what] == 0 {
			t.Errorf("no episode had a %s", what)
		}
	}
}

type statefulWalk struct {
	t       *testing.T
	seed    uint64
	rng     *rand.Rand
	now     int64
	crashes int // the percentage of attempts whose worker dies
	outages bool
	batches bool
	costs   bool // see addCosts
	sides   []*walkSide
	clients []*walkClient
	calls   int
	told    History
	counts  map[string]int
}

// walkSide is a partition with one processor.
type walkSide struct {
	*replayed
	processor string
	machine   *partition.Machine
	index     uint64
	boot      int
	deployed  int
	commit    string
	canary    *messages.CanaryRoute
	slots     []*walkSlot
}

// walkSlot runs its attempts in order.
type walkSlot struct {
	runner  *standin.Runner
	starts  []*messages.Start
	pending []proto.Message // the commands of the first attempt that have not been proposed
}

type walkClient struct {
	scenarios int
	actions   []standin.Action
	ids       []messages.CallID // by action
	due       int64
}

func newStatefulWalk(t *testing.T, seed uint64, counts map[string]int) *statefulWalk {
	return newWalk(t, seed, counts, standin.Sockets())
}

func newWalk(t *testing.T, seed uint64, counts map[string]int, sockets []standin.Socket) *statefulWalk {
	w := &statefulWalk{t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 36)), now: Epoch / 1000, counts: counts}
	w.crashes = []int{0, 3, 25}[w.rng.IntN(3)]
	for range walkClients {
		w.clients = append(w.clients, &walkClient{scenarios: walkScenarios})
	}
	for i, name := range standin.Processors {
		p := &walkSide{replayed: &replayed{group: messages.GroupID(i + 1), state: kv.NewMap()}, processor: name}
		for range standin.Slots {
			p.slots = append(p.slots, &walkSlot{runner: standin.NewRunner(w.rng)})
		}
		w.sides = append(w.sides, p)
		w.do(p, &messages.SetFeatureLevel{Level: messages.FeatureLevel})
		w.deploy(p)
	}
	for _, s := range sockets {
		w.configure(s)
	}
	return w
}

func (w *statefulWalk) side(socket string) *walkSide {
	return w.sides[slices.Index(standin.Processors, standin.Socket{Name: socket}.Processor())]
}

func (w *statefulWalk) configure(s standin.Socket) {
	f, _ := standin.Find(s.Function)
	m := &messages.ConfigureSocket{Socket: s.Name, Name: s.Name, Processor: s.Processor(), Function: s.Function, Kind: f.Kind, Keys: s.Keys, RunAhead: s.RunsAhead(), SharedLimit: s.Limit}
	if s.Keys.GetPer() != "" {
		m.Keys.Position = 1
	}
	if s.Keys.GetBatch() > 0 {
		m.Kind = messages.FunctionKind_FUNCTION_BATCH_MEMBER
	}
	if s.Plug != "" {
		m.Plugs = []*messages.PlugTo{{Plug: "from " + s.Name, Name: "from " + s.Name, Type: s.Plug, Target: standin.Sink, Partition: uint32(w.side(standin.Sink).group)}}
	}
	w.do(w.side(s.Name), m)
}

func (w *statefulWalk) deploy(p *walkSide) {
	w.serve(p, standin.Commit(p.deployed+1), nil)
}

// startCanary replaces a processor's canary. run decides it later.
func (w *statefulWalk) startCanary(p *walkSide, broken bool) {
	w.serve(p, p.commit, &messages.CanaryRoute{Id: p.index, Share: 50, Code: &messages.Code{Commit: standin.CanaryCommit(w.rng.Uint64(), broken)}})
}

func hasOutcomes(f *messages.CanaryFunction) bool { return f.NewCalls+f.OldCalls > 0 }

func (w *statefulWalk) decideCanary(p *walkSide) {
	if code := p.canary.Code; standin.IsBroken(code.Commit) {
		w.counts["rejection"]++
		w.serve(p, p.commit, &messages.CanaryRoute{Id: p.canary.Id, Code: code})
	} else {
		w.counts["promotion"]++
		w.serve(p, code.Commit, nil)
	}
}

func (w *statefulWalk) serve(p *walkSide, commit string, canary *messages.CanaryRoute) {
	p.deployed++
	p.commit, p.canary = commit, canary
	code := &messages.Code{Commit: commit}
	w.do(p, &messages.ConfigureProcessor{Processor: p.processor, Name: p.processor, Commit: code.Commit, Code: code, Since: uint64(p.deployed),
		Status: "running", Retries: 1, Retrydelay: 20, Canary: canary})
	for i := range p.slots {
		w.grant(p, strconv.Itoa(i))
	}
}

func (p *walkSide) session() string { return fmt.Sprint("n/", p.boot+1) }

func (w *statefulWalk) grant(p *walkSide, slot string) {
	w.do(p, &messages.Grant{Session: p.session(), Slot: slot, Processor: p.processor, Commit: p.commit, Window: 1 + w.rng.Uint32N(4), Node: "n"})
}

// do applies a command, sometimes on a replica whose caches are empty.
func (w *statefulWalk) do(p *walkSide, m proto.Message) *messages.Reply {
	w.t.Helper()
	if w.costs {
		w.addCosts(m)
		m = proto.Clone(m) // the log must not show a cost that is added when m is proposed again
	}
	c, err := messages.NewCommand(m)
	if err != nil {
		w.t.Fatal(err)
	}
	if p.machine == nil || w.rng.IntN(20) == 0 {
		p.machine = &partition.Machine{Group: p.group, Supports: messages.FeatureLevel}
	}
	p.index++
	w.now++
	over := kv.NewOverlay(p.state)
	results, err := p.machine.ApplyEntry(over, p.index, w.now, []messages.Command{c})
	if err != nil {
		w.t.Fatalf("seed %d: %T: %v", w.seed, m, err)
	}
	uncached := kv.NewOverlay(p.state)
	expected, err := MachineOf(p.group).ApplyEntry(uncached, p.index, w.now, []messages.Command{c})
	if err != nil || !sameWrites(over, uncached) || !bytes.Equal(twin.EncodeResults(results), twin.EncodeResults(expected)) {
		w.t.Fatalf("seed %d: %s", w.seed, &Violation{promiseReplay, w.now*1000 - Epoch, fmt.Sprintf("%T differs on a replica without the cache (error: %v)", m, err)})
	}
	p.state.Commit(over)
	p.done = append(p.done, done{w.now*1000 - Epoch, w.now, m, results[0], nil})
	if v := p.sound(p.index, w.now*1000-Epoch); v != nil {
		w.t.Fatalf("seed %d: %s", w.seed, v)
	}
	for _, e := range results[0].Effects {
		switch e := e.(type) {
		case *messages.Start:
			i, _ := strconv.Atoi(e.Slot)
			if !e.Claimed {
				p.slots[i].starts = append(p.slots[i].starts, e)
			}
			w.count("upgrade", e.Turn.GetUpgrade())
			w.count("method ahead", e.After != "")
			w.count("home", e.HomeWait > 0)
			w.count("step", e.Kind.IsStep())
			w.count("replayed step", e.Kind.IsStep() && len(e.Turn.GetHistory()) > 0)
			w.count("protected tag", e.RunTags.GetProtected() != 0)
			w.count("pinned start", e.Code != nil)
		case *messages.Ended:
			w.count("follower", len(e.Call.Leader) > 0)
			w.count("reply", len(e.Call.Asked) > 0 && e.Call.State == messages.CallState_FINISHED)
			w.count("failed ask", len(e.Call.Asked) > 0 && e.Call.State == messages.CallState_FAILED)
		}
	}
	return results[0].Reply
}

func sameWrites(a, b *kv.Overlay) bool {
	return slices.EqualFunc(slices.Collect(a.Writes()), slices.Collect(b.Writes()), func(x, y kv.Write) bool {
		return x.Delete == y.Delete && bytes.Equal(x.Key, y.Key) && bytes.Equal(x.Value, y.Value)
	})
}

func (w *statefulWalk) count(what string, happened bool) {
	if happened {
		w.counts[what]++
	}
}

// run performs random steps until nothing is left to do. It reports whether that happened.
func (w *statefulWalk) run() bool {
	for range maxWalkSteps {
		if w.step() {
			return true
		}
	}
	return false
}

// step performs a random step, and reports whether nothing is left to do.
func (w *statefulWalk) step() bool {
	w.now += w.rng.Int64N(1000)
	p := w.sides[w.rng.IntN(len(w.sides))]
	switch n := w.rng.IntN(1000); {
	case n < 3 && w.crashes > 0: // the workers survive, and still report their attempts
		w.do(p, &messages.EndSession{Session: p.session()})
		p.boot++
		for i := range p.slots {
			w.grant(p, strconv.Itoa(i))
		}
	case n < 250:
		w.act(w.clients[w.rng.IntN(len(w.clients))])
	case n < 350:
		w.carry(p)
	case n < 450:
		if at, ok := partition.NextTimer(p.state); ok && at <= w.now {
			w.do(p, &messages.Tick{})
		}
	case n < 750:
		w.work(p, p.slots[w.rng.IntN(len(p.slots))])
	case n < 752 && p.canary.GetShare() > 0 && slices.ContainsFunc(partition.CanaryCounts(p.state, p.processor, 0).Functions, hasOutcomes):
		w.decideCanary(p)
	case n < 950:
	case w.idle() && !w.resumeStalled() && !w.skipAhead():
		return true
	}
	return false
}

// idle reports whether no attempt or message is in flight.
func (w *statefulWalk) idle() bool {
	for _, p := range w.sides {
		if slices.ContainsFunc(p.slots, func(s *walkSlot) bool { return len(s.starts) > 0 }) {
			return false
		}
		for range outbox.Pending(p.state) {
			return false
		}
	}
	return true
}

// skipAhead advances the time to the next timer or action, and reports whether there is one.
func (w *statefulWalk) skipAhead() bool {
	next := w.now + maxTimerWait
	for _, p := range w.sides {
		if at, ok := partition.NextTimer(p.state); ok {
			next = min(next, at)
		}
	}
	for _, c := range w.clients {
		if c.scenarios > 0 || len(c.ids) < len(c.actions) {
			next = min(next, c.due)
		}
	}
	if next == w.now+maxTimerWait {
		return false
	}
	w.now = max(w.now, next)
	return true
}

func (w *statefulWalk) resumeStalled() (resumed bool) {
	for _, p := range w.sides {
		for _, c := range partition.ListCalls(p.state, &messages.ListCallsRequest{Stalled: true, Rows: messages.MaxPageRows}, nil, 0, w.now).Calls {
			w.do(p, w.remedy(c))
			w.counts["stall"]++
			resumed = true
		}
	}
	return resumed
}

// act performs a client's next action if it is due.
func (w *statefulWalk) act(c *walkClient) {
	if len(c.ids) == len(c.actions) && c.scenarios > 0 {
		c.actions, c.ids = w.nextScenario(), nil
		c.scenarios--
	}
	if len(c.ids) == len(c.actions) || c.due > w.now {
		return
	}
	a, id := c.actions[len(c.ids)], messages.CallID{}
	switch a.Verb {
	case standin.Submit, standin.SubmitBatch:
		id = w.submit(a)
	case standin.Deploy:
		w.deploy(w.side(a.Target))
	case standin.Canary:
		w.startCanary(w.side(a.Target), a.Broken)
	case standin.Rollback:
		p := w.side(a.Target)
		w.serve(p, p.commit, nil)
	default:
		w.steer(a, c.ids[a.Call])
	}
	if c.ids = append(c.ids, id); len(c.ids) < len(c.actions) {
		c.due = w.now + c.actions[len(c.ids)].After.Microseconds()
	}
}

func (w *statefulWalk) submit(a standin.Action) messages.CallID {
	w.calls++
	p, key := w.side(a.Target), fmt.Sprint("s", w.calls)
	id := messages.NewCallID(key, p.group, 0)
	var m proto.Message = &messages.Enqueue{Id: id.Bytes(), Socket: a.Target, Arguments: a.Calls[0], Delay: a.Delay, Tags: a.Tags, Policy: a.Policy, RunTags: standin.RunTags(key)}
	if a.Verb == standin.SubmitBatch {
		m = &messages.EnqueueBatch{First: id.Bytes(), Socket: a.Target, Arguments: a.Calls[:min(len(a.Calls), 10)], Policy: a.Policy, RunTags: standin.RunTags(key)} // the walk's verdicts need few calls
	}
	if refusal := w.do(p, m).GetError(); refusal != nil {
		w.t.Fatalf("seed %d: %v", w.seed, refusal)
	}
	w.told = append(w.told, Entry{Line: fmt.Sprintf("accepted %s %s", key, id)})
	return id
}

func (w *statefulWalk) steer(a standin.Action, id messages.CallID) {
	answer := &messages.Answer{Workflow: id.Bytes(), Event: a.Target, Id: a.Answer, Value: strconv.AppendQuote(nil, a.Answer)}
	switch p := w.sides[id.Partition()-1]; a.Verb {
	case standin.Cancel, standin.ForceCancel:
		w.do(p, &messages.Cancel{Call: id.Bytes(), Force: a.Verb == standin.ForceCancel})
	case standin.Answer:
		w.do(p, answer)
	case standin.Ask:
		w.do(p, &messages.Ask{Answer: answer, Call: &messages.Enqueue{Id: messages.DeriveCallID(id.String(), a.Answer, 0, p.group).Bytes()}})
	case standin.AnswerAll:
		w.do(p, &messages.AnswerSocket{Socket: a.Socket, Tags: a.Tags, Answer: answer})
	default:
		w.do(p, &messages.Steer{Workflow: id.Bytes(), Pause: a.Verb == standin.Pause, Upgrade: a.Verb == standin.Upgrade})
	}
}

// carry delivers some pending messages to the other partition, occasionally twice.
func (w *statefulWalk) carry(from *walkSide) {
	to := w.sides[2-from.group]
	if pending := slices.Collect(outbox.PendingTo(from.state, to.group)); len(pending) > 0 {
		d, last := outbox.Pack(from.group, pending[:1+w.rng.IntN(len(pending))])
		if w.do(to, d); w.rng.IntN(4) > 0 {
			w.do(from, &messages.Delivered{To: uint32(to.group), Seq: last})
		}
	}
}

// work runs a slot's first attempt, or proposes that attempt's next command.
func (w *statefulWalk) work(p *walkSide, slot *walkSlot) {
	if len(slot.starts) == 0 {
		return
	}
	s := slot.starts[0]
	if len(slot.pending) == 0 {
		slot.pending = w.attempt(p, slot, s)
		return
	}
	m := slot.pending[0]
	if c, ok := m.(*messages.Complete); ok && c.Outcome == messages.Outcome_CRASH {
		slot.starts, slot.pending, slot.runner = slot.starts[1:], nil, standin.NewRunner(w.rng)
		w.do(p, m)
		w.grant(p, s.Slot)
		return
	}
	if c, ok := m.(*messages.Complete); ok && len(slot.starts) > 1 && w.rng.IntN(3) == 0 {
		slot.starts = slot.starts[1:] // the next attempt runs before this outcome is proposed
		slot.pending = w.attempt(p, slot, slot.starts[0])
		w.do(p, w.batch(p, c))
		return
	} else if ok && w.rng.IntN(2) == 0 {
		m = w.batch(p)
	}
	if w.do(p, m); w.rng.IntN(10) == 0 {
		return // it is proposed again
	}
	if slot.pending = slot.pending[1:]; len(slot.pending) == 0 {
		slot.starts = slot.starts[1:]
	}
}

// batch appends the outcomes that slots have ready to the given ones. The slots may propose theirs again.
func (w *statefulWalk) batch(p *walkSide, first ...*messages.Complete) *messages.CompleteBatch {
	batch := &messages.CompleteBatch{Completes: first}
	for _, slot := range p.slots {
		if len(slot.pending) == 0 {
			continue
		}
		if c, ok := slot.pending[0].(*messages.Complete); ok && c.Outcome != messages.Outcome_CRASH {
			batch.Completes = append(batch.Completes, proto.CloneOf(c))
		}
	}
	w.count("batch", len(batch.Completes) > 1)
	return batch
}

// attempt returns the commands that a slot proposes for an attempt.
func (w *statefulWalk) attempt(p *walkSide, slot *walkSlot, s *messages.Start) (commands []proto.Message) {
	slot.runner.ReadMap = func(tag string, r *messages.MapRange) (*messages.MapPage, error) {
		page, err := partition.ReadMap(p.state, &messages.MapQuery{Call: s.Call, Session: s.Session, Tag: tag, Range: r})
		latest, _ := partition.ReadMap(p.state, &messages.MapQuery{Processor: p.processor, Class: standin.Class, ActorId: s.ActorId, Range: r})
		w.count("read of an earlier version", err == nil && !proto.Equal(page, latest))
		return page, err
	}
	a := slot.runner.Run(s)
	w.count("notification ahead", s.After != "" && s.ActorId == standin.Notifying)
	if a.Miss > 0 && s.After != "" || a.End.GetFailure().GetType() == standin.Unreadable {
		a = standin.Attempt{End: &messages.Complete{Outcome: messages.Outcome_RELEASED}}
	}
	for a.Miss > 0 {
		w.counts["miss"]++
		w.count("partial replay", a.Miss > 1)
		a = w.afterMiss(p, slot, s, a.Miss)
	}
	if w.seed%2 == 0 {
		a.AddCopies(s.Kind, func(value []byte) []byte {
			handle := partitiontest.BlobOf(string(value)).Stored()
			partitiontest.StoreBlobs(func(m proto.Message) *messages.Reply { return w.do(p, m) }, messages.BlobsIn(handle))
			w.counts["blob"]++
			return handle
		})
	}
	for batch := range slices.Chunk(a.Appends, 1+w.rng.IntN(3)) {
		m := &messages.AppendItems{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Number: uint64(len(commands) + 1)}
		for _, one := range batch {
			m.Items, m.Checkpoint = append(m.Items, one.Item), one.Checkpoint
		}
		commands = append(commands, m)
		w.counts["append"]++
	}
	end := standin.WithTags(s, a.End)
	switch n := w.rng.IntN(100); {
	case n < w.crashes:
		commands, end = commands[:w.rng.IntN(len(commands)+1)], &messages.Complete{Outcome: messages.Outcome_CRASH}
	case n == 98 && w.crashes > 0:
		end = &messages.Complete{Outcome: messages.Outcome_TIMEOUT}
	case n == 99:
		end = &messages.Complete{Outcome: messages.Outcome_RELEASED, Started: w.now}
	}
	end.Session, end.Slot, end.Call, end.Attempt = s.Session, s.Slot, s.Call, s.Attempt
	for _, r := range end.Changes.GetRequests() {
		if r.Target == standin.Missing {
			r.Rejected = &messages.Failure{Type: messages.FailureNoSocket}
		} else if r.Kind == messages.RequestKind_REQUEST_CALL {
			r.Socket, r.Name, r.Partition = r.Target, r.Target, uint32(w.side(r.Target).group)
		} else if r.Kind.Answers() {
			r.Partition = uint32(p.group)
		}
	}
	if offer.Of(s) != nil && end.Outcome == messages.Outcome_OK && len(commands) == 0 && w.rng.IntN(8) > 0 {
		if w.rng.IntN(6) == 0 { // a client rarely cancels at exactly this time
			w.do(p, &messages.Cancel{Call: s.Turn.Step.Parent})
		}
		end.Claim = w.now
		slot.starts = slices.Insert(slot.starts, 1, offer.Turn(s, end))
	}
	w.counts[end.Outcome.String()]++
	w.count("continue", end.Changes.GetContinueAsNew() != nil)
	return append(commands, end)
}

// afterMiss sends a turn again with a short page of its journal.
func (w *statefulWalk) afterMiss(p *walkSide, slot *walkSlot, s *messages.Start, from uint32) standin.Attempt {
	journal, _, err := partition.Journal(p.state, &messages.GetJournalRequest{Id: s.JournalCall().String(), FromTurn: from, Rows: 1 + w.rng.Int32N(3)}, w.now)
	if err != nil {
		w.t.Fatalf("seed %d: %v", w.seed, err)
	}
	if journal.Round != s.Turn.Round { // the attempt is stale
		return standin.Attempt{End: &messages.Complete{Outcome: messages.Outcome_RELEASED}}
	}
	again := proto.CloneOf(s)
	again.Turn.History = slices.DeleteFunc(journal.Turns, func(t *messages.Turn) bool { return t.Number >= s.Turn.Turn.Number })
	return slot.runner.Run(again)
}

// judge runs the simulator's checkers on the final state.
func (w *statefulWalk) judge() (broken []Violation) {
	var all []*replayed
	var backup restored
	for _, p := range w.sides {
		all = append(all, p.replayed)
		broken = append(broken, checkLeases(p.done)...)
		for _, note := range claimNotes(p.done) {
			w.counts[note.Line]++
		}
		if err := errors.Join(invariants.Check(p.state), backup.add(p.group, p.state)); err != nil {
			broken = append(broken, Violation{promiseInvariants, lastAt(p.done), err.Error()})
		}
	}
	broken = InOrder(checkRecords(all, w.told), broken)
	for _, detail := range backup.problems() {
		broken = append(broken, Violation{Promise: promiseRestored, Detail: detail})
	}
	return broken
}
