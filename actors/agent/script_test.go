package agent

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// TestSlotsFollowTheirScripts checks everything that a slot, a wide slot or a lane does in response to
// its messages. The files in testdata have this form:
//
//	given busy from idle
//		lease a -> feed a
//	busy: the behaviour that the next lines show
//		lease b; done a -> a ok, feed b
//
// "given" names a state, from which later scripts start. A line has actions (see slotScript.act), and
// then all their effects (see stage.expect). After each line, the invariants must hold, obsolete messages
// must have no effect, and the actor must be able to stop without leaving anything behind.
func TestSlotsFollowTheirScripts(t *testing.T) {
	for _, kind := range []string{"slot", "wide", "lane"} {
		for _, script := range readScripts(t, "testdata/"+kind+".txt") {
			t.Run(kind+"/"+script.title, func(t *testing.T) {
				for end := script.inherited; end < len(script.lines); end++ {
					onStage(t, func(base *stage) {
						s := newSlotScript(base, kind)
						defer s.cancel()
						s.run(script.lines[:end+1], s.act)
						if at := script.lines[end].position; !s.exited && !s.restarting {
							s.checkInvariants(at)
							s.checkObsoleteMessages(at)
						}
						s.checkStop(script.lines[end].position)
					})
				}
			})
		}
	}
}

type scriptLine struct{ position, actions, effects string }

type scriptText struct {
	title     string
	lines     []scriptLine
	inherited int // lines that lead to the initial state
}

func readScripts(t *testing.T, path string) (all []*scriptText) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	states := map[string]*scriptText{"new": {}}
	for i, line := range strings.Split(string(text), "\n") {
		switch {
		case line == "" || line[0] == '#':
		case line[0] == '\t':
			actions, effects, _ := strings.Cut(line[1:], " -> ")
			last := all[len(all)-1]
			last.lines = append(last.lines, scriptLine{fmt.Sprintf("%s:%d: %s", path, i+1, actions), actions, effects})
		default:
			script := &scriptText{title: line}
			from, _, _ := strings.Cut(line, ":")
			if f := strings.Fields(line); f[0] == "given" {
				states[f[1]], from = script, f[3]
			}
			if states[from] == nil {
				t.Fatalf("%s:%d: unknown state %q", path, i+1, from)
			}
			script.lines, script.inherited = slices.Clone(states[from].lines), len(states[from].lines)
			all = append(all, script)
		}
	}
	return all
}

// slotScript is one run of a script.
type slotScript struct {
	*stage
	produce    actor.Producer
	cancel     func() // ends the actor's proposals, even if the test has failed
	seat       *seat
	executor   *executor // nil for a wide slot
	wide       *wideSlot // nil for the others
	lane       *lane
	restarting bool

	group       *wideGroup
	lanes       map[string]*laneRef // including the stopped ones
	computing   int                 // shared processes
	rival, peer *claim              // a slot of another processor, and one of the same
	reads       map[string]func()   // cancels each read that has not returned; guarded by mu
}

func newSlotScript(base *stage, kind string) *slotScript {
	s := &slotScript{stage: base, reads: map[string]func(){}, lanes: map[string]*laneRef{}}
	s.seat = &seat{crew: s.crew, ledger: newLedger(), reads: &slotReads{pid: s.Self()}, streams: map[attempt]*itemStream{}}
	s.group = &wideGroup{cpus: sharedCPUs{scheduler: s.crew.cpus, agent: s.Self(), processes: func(string) []SharedProcess {
		return slices.Repeat([]SharedProcess{{Computing: true}}, s.computing)
	}}}
	s.group.slots.Store(1)
	s.crew.readers.Store("self", s.seat.reads)
	s.crew.system.Generation.Store(1)
	s.rival = s.crew.cpus.join(stagePID("rival"), "q", usual)
	grants := &grantState{cancel: func() {}}
	s.cancel = func() { grants.cancel() }
	switch kind {
	case "slot":
		s.produce = func() actor.Actor { return newSlot(s.seat, grants) }
	case "wide":
		s.produce = func() actor.Actor { return newWideSlot(s.seat, grants) }
	case "lane": // the action "lane" starts it
		s.seat.ctx, s.cancel = context.WithCancel(context.Background())
		return s
	}
	s.start()
	return s
}

// start starts an incarnation of the actor.
func (s *slotScript) start() {
	s.actor, s.restarting = s.produce(), false
	switch a := s.actor.(type) {
	case *slot:
		s.executor = a.executor
	case *wideSlot:
		s.wide = a
	case *lane:
		s.lane, s.seat, s.executor = a, a.seat, a.executor
	}
	s.receive(&actor.Started{})
}

// run performs the actions of each line, and checks their effects.
func (s *stage) run(lines []scriptLine, act func(verb string, arguments []string)) {
	for _, line := range lines {
		for action := range strings.SplitSeq(line.actions, ";") {
			switch f := strings.Fields(action); f[0] {
			case "wait":
				s.pass(s.duration(f[1]))
			case "after": // nothing may happen sooner
				s.pass(s.duration(f[1]) - 1)
				s.expect(line.position+" (too early)", "")
				s.pass(1)
			case "level":
				s.set(func() { fmt.Sscan(f[1], &s.level) })
			default:
				act(f[0], f[1:])
				s.settle()
			}
		}
		s.expect(line.position, line.effects)
	}
}

func (s *slotScript) check(at string, rules map[string]bool) {
	for rule, holds := range rules {
		if !holds {
			s.t.Errorf("%s: broken rule: %s", at, rule)
		}
	}
}

// checkInvariants compares the actor's records with those of the scheduler, the ledger and the group.
func (s *slotScript) checkInvariants(at string) {
	if e, c := s.executor, s.seat.claim; e != nil && c != nil {
		calls := slices.DeleteFunc(slices.Clone(e.queue.leases), func(l *lease) bool { return l.read != nil })
		out := e.outcomes.to(1)
		out.mu.Lock()
		defer out.mu.Unlock()
		settled := !s.held["outcome"] && len(out.parked)+len(out.waiting) == 0 && s.lane == nil
		s.check(at, map[string]bool{
			"a held CPU is busy":                   e.cpu.state.isHeld() == (c.state == claimBusy),
			"a lent CPU is known as lent":          (e.cpu.state == cpuLent) == (c.state == claimLent),
			"a lent CPU has a running call":        !e.cpu.state.isLent() || e.queue.fed > 0,
			"a lane's loan is counted":             s.lane == nil || s.group.lent.Load() == int64(e.cpus.lent("wide/p")),
			"an idle slot holds no CPU":            e.queue.len() > 0 || !e.cpu.state.isHeld() || e.cpu.state.isExpecting() || e.worker.state.isLeaving(),
			"only a live worker has calls":         e.queue.fed == 0 || e.worker.state.isUp(),
			"only a live worker has a generation":  (e.worker.generation != 0) == e.worker.state.isUp(),
			"the owner matches the state":          (e.worker.owner != nil) == e.worker.state.hasOwner(),
			"the scheduler knows the worker":       c.worker == (e.worker.owner != nil && c.lacks == "") || e.worker.state.isDismissed() || e.worker.failures > 0 || s.lane != nil,
			"the scheduler knows the missing unit": c.lacks == e.worker.lacks,
			"the ledger has only queued calls":     !settled || e.ledger.size() == len(calls),
			"only held calls have records":         max(len(e.streams), len(e.ledger.claims), len(e.ledger.restarts)) <= e.ledger.size(),
		})
	}
	if w := s.wide; w != nil {
		busy, reading, homes, listed := 0, 0, 0, 0
		for _, ref := range w.lanes {
			busy, reading, homes = busy+oneIf(ref.busy), reading+oneIf(ref.busy && ref.reading), homes+oneIf(ref.busy && w.byActor[ref.actor] == ref)
			own := s.group.own.all[ref]
			listed += oneIf(own != nil && !ref.stopped && own.busy == ref.busy)
			s.check(at, map[string]bool{"a lane has one state": oneIf(ref.busy || ref == w.failing)+oneIf(ref.stopped || slices.Contains(w.idle, ref)) == 1})
		}
		s.check(at, map[string]bool{
			"busy lanes are counted":     w.busy == busy && w.reading == reading,
			"only busy lanes are homes":  len(w.byActor) == homes,
			"listed processes are exact": len(s.group.own.all) == listed,
			"a narrow window is counted": int(s.group.cpus.narrowed.Load()) == oneIf(w.throttle.narrowed),
		})
	}
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// checkObsoleteMessages sends messages about an earlier session, worker or call.
func (s *slotScript) checkObsoleteMessages(at string) {
	a, old, stream := named("a"), uint64(1), &itemStream{attempt: named("a"), session: s.seat.session}
	state := func() string {
		text := words(s.seat.granted, s.seat.fenced, s.seat.stowing, s.seat.fence)
		if e := s.executor; e != nil {
			text += words(e.queue.len(), e.queue.fed, e.queue.settled, e.cpu.state, e.worker.state, e.worker.wanting, e.worker.lacks)
		}
		return text
	}
	if e := s.executor; e != nil && !e.worker.state.hasOwner() && e.worker.recalling == 0 {
		old = s.crew.system.Generation.Load()
	}
	before := state()
	for _, m := range []any{
		&granted{session: "old", window: 7}, &answered{"old"}, &crashAnswered{session: "old"}, &windowClosed{"old"}, &stowed{"old"},
		&confirmed{session: "old", sent: time.Now()}, &messages.Abort{Session: "old", Call: named("z").call.Bytes()},
		&ready{generation: old}, &gone{generation: old}, &recalled{old, 1}, &lends{old}, &wantsCPU{old}, &workerAwaitsUnits{old, "old"},
		&done{generation: old, some: []*Done{{Call: a.call, Attempt: 1}}}, &appends{old, []Append{{Call: a.call, Attempt: 1}}},
		&itemsBlocked{stream}, &itemsCommitted{stream}, &itemsRejected{stream}, &olderReady{lease: new(lease)},
		&actor.Terminated{Who: stagePID("old")}, &slotStatus{slot: "old", failures: 1}, &workerTaken{}, &workerEvicted{},
	} {
		if s.receive(m); state() != before {
			s.t.Fatalf("%s: an obsolete %T changed %s to %s", at, m, before, state())
		}
	}
	s.settle()
	s.expect(at+" (obsolete messages)", "")
}

// checkStop stops the actor, which must release all that it holds.
func (s *slotScript) checkStop(at string) {
	s.receive(&actor.Stopping{})
	s.receive(&actor.Stopped{})
	s.takeInbox()
	s.set(func() { s.check(at, map[string]bool{"a stop returns all reads": len(s.reads) == 0}) })
	time.Sleep(50 * time.Second)
	for _, m := range s.takeInbox() {
		switch m.(type) {
		case *answered, *refreshed: // from background tasks
		default:
			s.t.Errorf("%s: a timer sent %T after the stop", at, m)
		}
	}
	_, listed := s.crew.readers.Load("self")
	l := s.seat.ledger
	s.check(at, map[string]bool{
		"a stop leaves the scheduler": len(s.crew.cpus.slots) == 1+oneIf(s.peer != nil) && len(s.crew.cpus.cold) <= oneIf(s.peer != nil),
		"a stop leaves the group":     s.group.lent.Load() == 0 && s.group.cpus.narrowed.Load() == 0 && len(s.group.own.all) == 0,
		"no read counts as waiting":   s.seat.reads.waiting.Load() == 0,
		"a stop ends the streams":     s.lane == nil || len(s.seat.streams) == 0,
		"a stop ends the session":     s.lane != nil || l.size()+len(l.claims)+len(l.lanes)+len(l.restarts) == 0 && (s.seat.ctx == nil || s.seat.ctx.Err() != nil),
		"a stopped slot gets no read": s.lane != nil || !listed && s.seat.reads.interruption() == nil,
	})
}
