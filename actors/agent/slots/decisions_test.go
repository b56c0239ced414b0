package slots

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/actors/agent/scheduler"
	"github.com/elasticcode/flow/actors/agent/stagetest"
	"github.com/elasticcode/flow/actors/agent/workerpool"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

func pooledJob(*slotStage) *Job {
	return &Job{Processor: "p", Commit: "c1", Kind: messages.SlotKind_SLOT_WIDE, processes: 2, Terms: usual, Environment: messages.Environment{Concurrency: 2}}
}

func TestDecisionsAboutJobs(t *testing.T) {
	checkSlotDecision(t, "the first worker joins a pool", pooledJob, func(j *Job) bool {
		j.Kind, j.Terms.Size = messages.SlotKind_SLOT_ALONE, 100
		return j.FirstSharing(2) != nil
	}, stagetest.Changes[*Job]{"no concurrency": func(j *Job) { j.Environment.Concurrency = 0 }})

	checkSlotDecision(t, "a slot need not learn of a new job", pooledJob, func(j *Job) bool { return pooledJob(nil).Equal(j) }, stagetest.Changes[*Job]{
		// In an agent's scenario, these change only together with other fields.
		"group":     func(j *Job) { j.Wide = new(WideGroup) },
		"spare":     func(j *Job) { j.Spare = true },
		"fractions": func(j *Job) { j.Watched = new(atomic.Bool) },
	})
	var on *slotStage
	tried := func(j *Job, sharing *messages.Sharing) {
		j.Warm = workerpool.Prestart(&stagetest.QuietWorkers{Stage: on.Stage}, messages.Environment{Sharing: sharing}, nil)
	}
	checkSlotDecision(t, "a slot gets the worker of the trial", func(s *slotStage) *Job {
		j := pooledJob(s)
		on = s
		tried(j, j.Sharing())
		return j
	}, func(j *Job) bool { return (&slotWorker{seat: &seat{Crew: new(Crew), job: j}}).nextSource() != nil }, stagetest.Changes[*Job]{
		"the trial shared nothing": func(j *Job) { tried(j, nil) },
		"the slot shares nothing":  func(j *Job) { j.Limits.Memory = 1 },
		"another pool":             func(j *Job) { j.processes = 3 },
		"despite another fraction": func(j *Job) {
			j.Environment.Concurrency, j.Terms.Size = 0, 100
			tried(j, &messages.Sharing{Calls: 2})
		},
	})
}

// workerExchange is a slot with an idle worker, and a slot whose call waits for a loading one.
type workerExchange struct {
	*slotWorker
	taker   *scheduler.Claim
	loading scheduler.Warm
}

func newWorkerExchange(s *slotStage) workerExchange {
	j, cpus := &Job{Processor: "p", Terms: usual}, s.crew.cpus
	w := &newExecutor(&seat{Crew: s.crew, job: j, claim: cpus.Join(s.Self(), "p", usual)}, nil, workerPolicy{}).worker
	w.state, w.held = workerReady, s.handle(true)
	x := workerExchange{w, cpus.Join(stagetest.PID("peer"), "p", usual), scheduler.Warm{Handle: s.handle(false), Job: j}}
	cpus.Ask(x.taker, x.loading, messages.CallID{})
	return x
}

// askFrom lets another slot ask for the worker instead.
func (x workerExchange) askFrom(taker *scheduler.Claim) {
	x.cpus.Withdraw(x.taker)
	x.cpus.Ask(taker, x.loading, messages.CallID{})
}

func TestDecisionsAboutExchanges(t *testing.T) {
	checkSlotDecision(t, "a worker is owed", newWorkerExchange, func(x workerExchange) bool { return x.isOwed() }, stagetest.Changes[workerExchange]{
		"no job":             func(x workerExchange) { x.job = nil },
		"it is being killed": func(x workerExchange) { x.state = workerEnding },
		"it has a successor": func(x workerExchange) { x.successor = new(workerpool.Prestarted) },
		"it is worn":         func(x workerExchange) { x.worn = true },
		"the slot stops":     func(x workerExchange) { x.stopping = true },
		"its own slot asks":  func(x workerExchange) { x.askFrom(x.claim) },
		"a beat slot asks":   func(x workerExchange) { x.askFrom(x.cpus.Join(nil, "p", scheduler.Terms{Beat: true})) },
	})
}

func TestDecisionsAboutWideSlots(t *testing.T) {
	checkSlotDecision(t, "a full wide slot has a lane for a read", func(s *slotStage) *wideSlot {
		w := &wideSlot{seat: &seat{job: &Job{Wide: new(WideGroup), Environment: messages.Environment{Concurrency: messages.MaxWindow}}}, busy: messages.MaxWindow}
		w.job.Wide.lent.Store(1)
		return w
	}, (*wideSlot).hasFreeLane, stagetest.Changes[*wideSlot]{
		"no lane waits":         func(w *wideSlot) { w.job.Wide.lent.Store(0) },
		"the extra one is busy": func(w *wideSlot) { w.busy++ },
	})
	checkSlotDecision(t, "a narrow window opens", func(*slotStage) *[3]int { return &[3]int{3, 5, 0} }, func(sample *[3]int) bool {
		window := throttle{window: 3, narrowed: true}
		window.adjust(sample[0], sample[1], sample[2])
		return !window.narrowed
	}, stagetest.Changes[*[3]int]{
		"a larger quota":             func(sample *[3]int) { sample[0]++ },
		"too many processes compute": func(sample *[3]int) { sample[2]-- },
	})
}

func TestDecisionsAboutMethods(t *testing.T) {
	checkSlotDecision(t, "an outdated method fails instead of restarting", func(*slotStage) *mapReads {
		return &mapReads{attempt: attempt{number: maxRestarts}, start: &messages.Start{Kind: messages.FunctionKind_FUNCTION_READONLY_METHOD}, outdated: stagetest.Errors["unknown"]}
	}, func(m *mapReads) bool {
		c := &messages.Complete{Outcome: messages.Outcome_EXCEPTION, Failure: &messages.Failure{Type: "KeyError"}, Snooze: new(messages.Snooze)}
		if m.amend(c); c.Failure.Type != failureOutdated || c.Snooze != nil {
			t.Errorf("the outcome still has the method's own result: %v", c)
		}
		return c.Outcome != messages.Outcome_RELEASED
	}, stagetest.Changes[*mapReads]{
		"an earlier attempt": func(m *mapReads) { m.attempt.number-- },
		"one was a retry":    func(m *mapReads) { m.start.Tries = 1 },
		"one was a snooze":   func(m *mapReads) { m.start.Snoozes = 1 },
		"it writes":          func(m *mapReads) { m.start.Kind = messages.FunctionKind_FUNCTION_METHOD },
	})
	checkSlotDecision(t, "a leased method reads its maps from the partition", func(s *slotStage) *mapReads {
		l := &lease{start: &messages.Start{Kind: messages.FunctionKind_FUNCTION_METHOD}}
		(&loader{seat: &seat{Crew: s.crew, ledger: newLedger()}}).addMaps(l, new(contract.Work))
		return l.reads
	}, func(m *mapReads) bool {
		result := make(chan error)
		m.read("tag", &messages.MapRange{Key: "1"}, func(_ *messages.MapPage, err error) { result <- err })
		return <-result == nil && len(m.seen) == 1
	}, stagetest.Changes[*mapReads]{"it has recorded too much": func(m *mapReads) { m.seenSize = messages.MaxSeenEntries }})
}

func TestDecisionsOfAnOwner(t *testing.T) {
	var on *slotStage
	newOwner := func(s *slotStage) *owner {
		on = s
		return &owner{system: s.crew.system, workers: s, slot: s.Self(), worker: s.handle(true), fed: []fedWork{{}}, begun: true}
	}
	checkSlotDecision(t, "its worker can be exchanged", newOwner, func(o *owner) bool {
		o.start(on)
		return slices.ContainsFunc(on.TakeInbox(), func(m any) bool { _, ok := m.(*loading); return ok })
	}, stagetest.Changes[*owner]{
		"a shared process":      func(o *owner) { o.env.Sharing = new(messages.Sharing) },
		"it has loaded":         func(o *owner) { o.moved = on.handle(true).Move() },
		"despite a loading one": func(o *owner) { o.moved = on.handle(false).Move() },
	})
	checkSlotDecision(t, "it measures a new worker", newOwner, func(o *owner) bool {
		o.worker.Stats = nil
		o.ready(on)
		return o.base > 0
	}, stagetest.Changes[*owner]{
		"a pooled process":   func(o *owner) { o.env.Sharing = &messages.Sharing{Processes: 1} },
		"despite a fraction": func(o *owner) { o.env.Sharing = new(messages.Sharing) },
	})
	checkSlotDecision(t, "a call has a time limit", func(s *slotStage) *work { on = s; return &work{limit: 1} }, func(w *work) bool {
		o := newOwner(on)
		o.fed = nil
		o.feed(on, &feed{works: []work{*w}})
		return o.disarm != nil || strings.HasSuffix(on.TakeEffects()[0], "running")
	}, stagetest.Changes[*work]{"no limit": func(w *work) { w.limit = 0 }})
	checkSlotDecision(t, "an exit has interrupted a call", newOwner, func(o *owner) (interrupted bool) {
		defer func() {
			if _, exited := recover().(workerGone); exited {
				interrupted = on.TakeInbox()[0].(*gone).interrupted
			}
		}()
		o.fail(on, contract.Exited{})
		return false
	}, stagetest.Changes[*owner]{
		"it has not started":  func(o *owner) { o.begun = false },
		"it was recalled":     func(o *owner) { o.fed = nil },
		"it may have expired": func(o *owner) { o.fence = time.Now() },
	})
}

func TestDecisionsAboutRateLimits(t *testing.T) {
	reserve := func(s *spacer, id uint64) bool {
		_, ok := s.reserve(&messages.Spacing{Id: id, Interval: 1, PerLease: true}, &lease{start: new(messages.Start), received: time.Now()}, time.Now())
		return ok
	}
	checkSlotDecision(t, "unused limits are deleted", func(*slotStage) *spacer {
		s := newSpacer()
		for id := range uint64(minSpacerSweep) {
			reserve(s, id+2)
		}
		return s
	}, func(s *spacer) bool {
		time.Sleep(time.Second)
		return reserve(s, 0) && len(s.limits) == 1
	}, stagetest.Changes[*spacer]{
		"one fewer":                func(s *spacer) { delete(s.limits, 2) },
		"all were recently in use": func(s *spacer) { reserve(s, 1) },
	})
}
