package slots

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/actors/agent/outcomes"
	"github.com/elasticcode/flow/actors/agent/scheduler"
	"github.com/elasticcode/flow/actors/agent/stagetest"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// TestScenarios runs the files in testdata. Each folder tests one kind of actor, and its help.txt lists
// the commands. docs/internals/scenarios.md describes the format.
func TestScenarios(t *testing.T) {
	t.Run("slot", func(t *testing.T) {
		commands := slices.Concat(nodeCommands, assignCommands, peerCommands, partitionCommands, workerCommands)
		stagetest.RunScenarios(t, "testdata/slot", newOrdinarySlotScene, commands)
	})
	t.Run("wide", func(t *testing.T) {
		commands := slices.Concat(nodeCommands, assignCommands, partitionCommands, laneCommands)
		stagetest.RunScenarios(t, "testdata/wide", newWideSlotScene, commands)
	})
	t.Run("lane", func(t *testing.T) {
		commands := slices.Concat(nodeCommands, startLaneCommands, partitionCommands, workerCommands)
		stagetest.RunScenarios(t, "testdata/lane", newLaneScene, commands)
	})
}

// slotScene is a slot, a wide slot or a lane of the processor p, on a node with one CPU.
type slotScene struct {
	*slotStage
	produce    actor.Producer
	cancel     func() // ends the actor's proposals, even if the test has failed
	seat       *seat
	executor   *executor // nil for a wide slot
	wide       *wideSlot // nil for the others
	lane       *lane
	restarting bool

	group       *WideGroup
	lanes       map[string]*laneRef // including the stopped ones
	computing   int                 // shared processes
	lending     int64               // calls in the lanes that the scenario acts as
	peerWorker  scheduler.Warm
	rival, peer *scheduler.Claim  // a slot of another processor, and one of the same
	reads       map[string]func() // cancels each read that has not returned; guarded by mu
}

func newSlotScene(base *stagetest.Stage) *slotScene {
	s := &slotScene{slotStage: newSlotStage(base), reads: map[string]func(){}, lanes: map[string]*laneRef{}}
	s.seat = &seat{Crew: s.crew, ledger: newLedger(), reads: &slotReads{pid: s.Self()}, streams: map[attempt]*itemStream{}}
	s.group = &WideGroup{cpus: sharedCPUs{scheduler: s.crew.cpus, agent: s.Self(), processes: func(string) []contract.SharedProcess {
		return slices.Repeat([]contract.SharedProcess{{Computing: true}}, s.computing)
	}}}
	s.group.Slots.Store(1)
	s.crew.readers.Store("self", s.seat.reads)
	s.crew.system.Generation.Store(1)
	s.rival = s.crew.cpus.Join(stagetest.PID("rival"), "q", usual)
	return s
}

func newOrdinarySlotScene(base *stagetest.Stage) *slotScene {
	return newSlotScene(base).startSlot(func(s *seat, grants *grantState) actor.Actor { return newSlot(s, grants) })
}

func newWideSlotScene(base *stagetest.Stage) *slotScene {
	base.Kind = messages.SlotKind_SLOT_WIDE
	return newSlotScene(base).startSlot(func(s *seat, grants *grantState) actor.Actor { return newWideSlot(s, grants) })
}

// newLaneScene returns a scene without an actor. The command start-lane starts it.
func newLaneScene(base *stagetest.Stage) *slotScene {
	s := newSlotScene(base)
	s.ParentName = "wide slot"
	s.seat.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

func (s *slotScene) startSlot(newActor func(*seat, *grantState) actor.Actor) *slotScene {
	grants := &grantState{cancel: func() {}}
	s.cancel = func() { grants.cancel() }
	s.produce = func() actor.Actor { return newActor(s.seat, grants) }
	s.start()
	return s
}

// start starts an incarnation of the actor.
func (s *slotScene) start() {
	s.Subject, s.restarting = s.produce(), false
	switch a := s.Subject.(type) {
	case *slot:
		s.executor = a.executor
	case *wideSlot:
		s.wide = a
	case *lane:
		s.lane, s.seat, s.executor = a, a.seat, a.executor
	}
	s.Deliver(&actor.Started{})
}

func (s *slotScene) Close() { s.cancel() }

// Check runs after each command. The invariants must hold, obsolete messages must have no effect, and
// the actor must be able to stop without leaving anything behind.
func (s *slotScene) Check() {
	if s.Subject == nil { // a lane has yet to start
		return
	}
	if !s.Exited && !s.restarting {
		s.checkInvariants()
		s.checkObsoleteMessages()
	}
	s.checkStop()
}

func checkRules(rules map[string]bool) {
	for _, rule := range slices.Sorted(maps.Keys(rules)) {
		if !rules[rule] {
			script.Fatalf("broken rule: %s", rule)
		}
	}
}

// checkInvariants compares the actor's records with those of the scheduler, the ledger and the group.
func (s *slotScene) checkInvariants() {
	if e := s.executor; e != nil && s.seat.claim != nil {
		calls := slices.DeleteFunc(slices.Clone(e.queue.leases), func(l *lease) bool { return l.read != nil })
		c := s.probe().Claim(s.seat.claim)
		settled := !s.IsHeld("outcome") && (outcomes.Probe{Stream: e.outcomes.To(1)}).Queued() == 0 && s.lane == nil
		checkRules(map[string]bool{
			"a held CPU is busy":                   e.cpu.state.isHeld() == c.Busy,
			"a lent CPU is known as lent":          (e.cpu.state == cpuLent) == c.Lent,
			"a lent CPU has a running call":        !e.cpu.state.isLent() || e.queue.fed > 0,
			"a lane's loan is counted":             s.lane == nil || s.group.lent.Load() == int64(e.cpus.Lent("wide/p")),
			"an idle slot holds no CPU":            e.queue.len() > 0 || !e.cpu.state.isHeld() || e.cpu.state.isExpecting() || e.worker.state.isLeaving(),
			"a slow call is in the queue":          e.queue.overrun == nil || e.queue.holds(e.queue.overrun),
			"only a live worker has calls":         e.queue.fed == 0 || e.worker.state.isUp(),
			"only a live worker has a generation":  (e.worker.generation != 0) == e.worker.state.isUp(),
			"the owner matches the state":          (e.worker.owner != nil) == e.worker.state.hasOwner(),
			"the scheduler knows the worker":       c.Worker == (e.worker.owner != nil && c.Lacks == "") || e.worker.state.isDismissed() || e.worker.failures > 0 || s.lane != nil,
			"the scheduler knows the missing unit": c.Lacks == e.worker.lacks,
			"the ledger has only queued calls":     !settled || e.ledger.size() == len(calls),
			"only held calls have records":         max(len(e.streams), len(e.ledger.claims), len(e.ledger.restarts)) <= e.ledger.size(),
		})
	}
	if w := s.wide; w != nil {
		busy, reading, homes, listed := 0, 0, 0, 0
		for _, ref := range w.lanes {
			busy, reading, homes = busy+stagetest.OneIf(ref.busy), reading+stagetest.OneIf(ref.busy && ref.reading), homes+stagetest.OneIf(ref.busy && w.byActor[ref.actor] == ref)
			own := s.group.Own.all[ref.pid]
			listed += stagetest.OneIf(own != nil && !ref.stopped && own.busy == ref.busy)
			checkRules(map[string]bool{"a lane has one state": stagetest.OneIf(ref.busy || ref == w.failing)+stagetest.OneIf(ref.stopped || slices.Contains(w.idle, ref)) == 1})
		}
		checkRules(map[string]bool{
			"busy lanes are counted":     w.busy == busy && w.reading == reading,
			"only busy lanes are homes":  len(w.byActor) == homes,
			"listed processes are exact": len(s.group.Own.all) == listed,
			"a narrow window is counted": int(s.group.cpus.narrowed.Load()) == stagetest.OneIf(w.throttle.narrowed),
		})
	}
}

// checkObsoleteMessages sends messages about an earlier session, worker or call.
func (s *slotScene) checkObsoleteMessages() {
	a, old, stream := named("a"), uint64(1), &itemStream{attempt: named("a"), session: s.seat.session}
	state := func() string {
		text := stagetest.Words(s.seat.granted, s.seat.fenced, s.seat.stowing, s.seat.fence)
		if e := s.executor; e != nil {
			text += stagetest.Words(e.queue.len(), e.queue.fed, e.queue.settled, e.cpu.state, e.worker.state, e.worker.wanting, e.worker.lacks)
		}
		return text
	}
	if e := s.executor; e != nil && !e.worker.state.hasOwner() && e.worker.recalling == 0 {
		old = s.crew.system.Generation.Load()
	}
	before := state()
	for _, m := range []any{
		&granted{session: "old", window: 7}, &answered{"old"}, &crashAnswered{session: "old"}, &WindowClosed{"old"}, &stowed{"old"},
		&Confirmed{Session: "old", Sent: time.Now()}, &messages.Abort{Session: "old", Call: named("z").call.Bytes()},
		&ready{generation: old}, &gone{generation: old}, &recalled{old, 1}, &lends{old}, &wantsCPU{old}, &workerAwaitsUnits{old, "old"},
		&done{generation: old, some: []*contract.Done{{Call: a.call, Attempt: 1}}}, &appends{old, []contract.Append{{Call: a.call, Attempt: 1}}},
		&itemsBlocked{stream}, &itemsCommitted{stream}, &itemsRejected{stream}, &olderReady{lease: new(lease)},
		&actor.Terminated{Who: stagetest.PID("old")}, &Status{Slot: "old", Failures: 1}, &workerTaken{}, &workerEvicted{},
	} {
		s.Deliver(m)
		if state() != before {
			script.Fatalf("an obsolete %T changed %s to %s", m, before, state())
		}
	}
	s.Settle()
	effects := s.TakeEffects()
	if len(effects) > 0 {
		script.Fatalf("obsolete messages had the effects %q", effects)
	}
}

// checkStop stops the actor, which must release all that it holds.
func (s *slotScene) checkStop() {
	s.Deliver(&actor.Stopping{})
	s.Deliver(&actor.Stopped{})
	s.TakeInbox()
	s.Update(func() { checkRules(map[string]bool{"a stop returns all reads": len(s.reads) == 0}) })
	time.Sleep(50 * time.Second)
	for _, m := range s.TakeInbox() {
		switch m.(type) {
		case *answered, *refreshed: // from background tasks
		default:
			script.Fatalf("a timer sent %T after the stop", m)
		}
	}
	_, listed := s.crew.readers.Load("self")
	l := s.seat.ledger
	checkRules(map[string]bool{
		"a stop leaves the scheduler": s.probe().Slots() == 1+stagetest.OneIf(s.peer != nil) && s.probe().Asking() <= stagetest.OneIf(s.peer != nil),
		"a stop leaves the group":     s.group.lent.Load() == s.lending && s.group.cpus.narrowed.Load() == 0 && len(s.group.Own.all) == 0,
		"no read counts as waiting":   s.seat.reads.waiting.Load() == 0,
		"a stop ends the streams":     s.lane == nil || len(s.seat.streams) == 0,
		"a stop ends the session":     s.lane != nil || l.size()+len(l.claims)+len(l.lanes)+len(l.restarts) == 0 && (s.seat.ctx == nil || s.seat.ctx.Err() != nil),
		"a stopped slot gets no read": s.lane != nil || !listed && s.seat.reads.interruption() == nil,
	})
}
