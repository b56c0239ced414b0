package agent

import (
	"maps"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// These commands act in the role of a slot's worker, or of a wide slot's lanes.

var finishOptions = options[*Done]{
	{"not-started", "the worker returns it without running it", func(d *Done, _ argument) { d.Outcome = messages.Outcome_RELEASED }},
	{"took=TIME", "it has run for that long", func(d *Done, a argument) { d.Ended = d.Started + a.duration().Microseconds() }},
	{"failure=TYPE", "it has a failure", func(d *Done, a argument) { d.Failure = &messages.Failure{Type: a.text()} }},
	{"cache-miss", "the worker lacks the journal or the state", func(d *Done, _ argument) { d.Miss = 1 }},
	{"snoozes", "it asks to run again later", func(d *Done, _ argument) { d.Outcome, d.Snooze = messages.Outcome_EXCEPTION, new(messages.Snooze) }},
	{"writes", "it changes its actor's state", func(d *Done, _ argument) { d.Changes.State = []byte("{}") }},
	{"deletes-state", "it deletes its actor's state", func(d *Done, _ argument) { d.Changes.DeleteState = true }},
	{"load-time=TIME", "the time that its actor took to load", func(d *Done, a argument) { d.Changes.LoadTime = a.duration().Milliseconds() }},
	{"sets-tags", "it sets the tag a=1", func(d *Done, _ argument) { d.SetTags = []string{"a=1"} }},
	{"submits", "it submits a call", func(d *Done, _ argument) { d.Changes.Requests = []*messages.Request{{}} }},
	{"submits-run-tags", "it submits a call with run tags", func(d *Done, _ argument) { d.Changes.Requests = []*messages.Request{{RunTags: []string{"a=1"}}} }},
	{"asks", "it waits for the answer to a question", func(d *Done, _ argument) { d.Changes.Awaits = []*messages.Awaited{{QuestionHash: "1"}} }},
	{"notifies", "it sends a notification", func(d *Done, _ argument) { d.Changes.Notifications = []string{"1"} }},
	{"workflow", "it returns a workflow", func(d *Done, _ argument) { d.Tree = []byte("{}") }},
	{"result=KIND", "large (it must be uploaded), reference, largest-for-read or too-large-for-read", func(d *Done, a argument) {
		size := choose("result", a.text(), map[string]int{"large": messages.MaxInline + 1, "reference": 1, "largest-for-read": maxReadResult, "too-large-for-read": maxReadResult + 1})
		d.Result = make([]byte, size)
		if a.text() == "reference" {
			d.Result[0] = 0xff
		}
	}},
}

var exitOptions = options[*gone]{
	{"timed-out", "its call has reached the time limit", func(m *gone, _ argument) { m.cause, m.interrupted = timedOut, false }},
	{"replaced", "the node has stopped it", func(m *gone, _ argument) { m.cause, m.interrupted = replaced, false }},
	{"interrupted", "its call had started", func(m *gone, _ argument) { m.interrupted = true }},
	{"idle", "it has crashed before it started a call", func(m *gone, _ argument) { m.interrupted = false }},
	{"importing", "it has crashed while it imported pinned code", func(m *gone, _ argument) { m.interrupted, m.exit.Loaded = false, false }},
	{"sets-tags", "the call a had set the tag a=1", func(m *gone, _ argument) {
		m.exit.Unfinished = []*Done{{Call: named("a").call, Attempt: 1, SetTags: []string{"a=1"}}}
	}},
}

// generation returns the number of the current worker, and nextGeneration that of a new one.
func (s *slotScene) generation() uint64     { return s.crew.system.Generation.Load() }
func (s *slotScene) nextGeneration() uint64 { return s.crew.system.Generation.Add(1) }

var workerCommands = []sceneCommand[*slotScene]{
	{"worker-loads [obsolete]", "A new worker is loading its code. An obsolete one has been replaced since.", func(s *slotScene, l *script.Line) {
		if !l.Has("obsolete") {
			s.nextGeneration()
		}
		s.receive(&loading{s.generation(), s.handle(false)})
	}},
	{"worker-ready", "A new worker is ready for calls.", func(s *slotScene, _ *script.Line) {
		s.receive(&ready{generation: s.nextGeneration(), pid: 9, held: s.handle(true)})
	}},
	{"worker-fails-to-start", "A new worker cannot import its code.", func(s *slotScene, _ *script.Line) {
		s.receive(&gone{generation: s.nextGeneration(), exit: Exited{Reason: "cannot import"}})
	}},
	{exitOptions.usage("worker-exits"), exitOptions.help("The worker's process exits. Without options, it has crashed."), func(s *slotScene, l *script.Line) {
		s.receive(exitOptions.apply(l, &gone{generation: s.generation(), interrupted: true, exit: Exited{Reason: "killed", Log: []byte("output"), Loaded: true}}))
	}},
	{"worker-stopped", "The worker that the slot has stopped is gone.", func(s *slotScene, _ *script.Line) { s.receive(&actor.Terminated{Who: stagePID("worker")}) }},
	{"worker-lacks RESOURCE", "A new worker waits for units of a resource.", func(s *slotScene, l *script.Line) {
		s.receive(&workerAwaitsUnits{s.nextGeneration(), l.Words[0]})
	}},
	{"worker-gets-units", "A new worker no longer waits for units.", func(s *slotScene, _ *script.Line) { s.receive(&workerAwaitsUnits{s.nextGeneration(), ""}) }},
	{"worker-displaced", "Another worker needs the units of this one.", func(s *slotScene, _ *script.Line) {
		s.executor.worker.held.evicted.Store(true)
		s.receive(&workerEvicted{})
	}},
	{"calls-take TIME", "Sets the average duration of earlier calls.", func(s *slotScene, l *script.Line) { s.executor.measured.average = parseDuration(l, l.Words[0]) }},
	{"commits-take TIME", "Sets the average duration of earlier commits.", func(s *slotScene, l *script.Line) {
		s.crew.outcomes.to(1).commit.Store(int64(parseDuration(l, l.Words[0])))
	}},
	{finishOptions.usage("finish CALL... [worn-out]"), finishOptions.help("The worker completes calls or reads, each in 100 µs. A worn-out worker uses too much memory."),
		func(s *slotScene, l *script.Line) {
			m := &done{generation: s.generation(), worn: l.Has("worn-out")}
			for _, name := range l.Words {
				d := &Done{Call: callOf(l, name).call, Attempt: 1, Outcome: messages.Outcome_OK, Started: 1, Ended: 101, Changes: new(messages.Changes)}
				m.some = append(m.some, finishOptions.apply(l, d))
			}
			s.receive(m)
		}},
	{"worker-returns N", "The worker returns its last N calls, which have not started.", func(s *slotScene, l *script.Line) {
		s.receive(&recalled{s.generation(), l.ParseInt(l.Words[0])})
	}},
	{"call-lends-cpu", "The running call waits for another call.", func(s *slotScene, _ *script.Line) { s.receive(&lends{s.generation()}) }},
	{"call-wants-cpu", "The call that has lent its CPU wants to resume.", func(s *slotScene, _ *script.Line) { s.receive(&wantsCPU{s.generation()}) }},
	{"yield-item CALL", "A generator yields an item, and waits until it is accepted.", func(s *slotScene, l *script.Line) {
		s.receive(&appends{s.generation(), []Append{{Call: named(l.Words[0]).call, Attempt: 1, Item: []byte("1"), Wait: true}}})
	}},
}

// laneOf returns the lane that a line names, even if it has been stopped.
func (s *slotScene) laneOf(l *script.Line) *laneRef {
	maps.Copy(s.lanes, s.wide.lanes)
	return choose("lane", l.Words[0], s.lanes)
}

var laneCommands = []sceneCommand[*slotScene]{
	{"lane-idle LANE [CALL...] [worn-out] [early]", "A lane is idle, and has completed the calls. A worn-out lane cannot be reused. An early one has yet to receive its last call.",
		func(s *slotScene, l *script.Line) {
			ref := s.laneOf(l)
			s.receive(&laneIdle{ref, ref.sent - uint64(oneIf(l.Has("early"))), !l.Has("worn-out")})
			for _, name := range l.Words[1:] {
				remaining := s.seat.ledger.drop(callOf(l, name))
				if remaining == 0 {
					s.receive(&answered{s.seat.session})
				}
			}
		}},
	{"lane-returns LANE CALL", "A lane returns a call that it could not start.", func(s *slotScene, l *script.Line) {
		s.receive(&laneReturns{s.laneOf(l), []*lease{{attempt: named(l.Words[1]), start: s.startOf(l, l.Words[1])}}})
	}},
	{"lane-starts LANE [failures=N]", "A lane is starting a worker, after N failed starts.", func(s *slotScene, l *script.Line) {
		s.receive(&slotStatus{slot: l.Words[0], job: s.laneOf(l).job, failures: l.Int("failures", 0)})
	}},
	{"lane-ready LANE", "A lane's worker is ready.", func(s *slotScene, l *script.Line) {
		s.receive(&slotStatus{slot: l.Words[0], job: s.laneOf(l).job, ready: true, pid: 9, life: s.handle(true).life})
	}},
	{"lane-stopped LANE", "A lane that the slot has stopped is gone.", func(s *slotScene, l *script.Line) { s.receive(&actor.Terminated{Who: s.laneOf(l).pid}) }},
	{"computing-processes N", "Sets the number of shared processes that use a CPU.", func(s *slotScene, l *script.Line) { s.computing = l.ParseInt(l.Words[0]) }},
	{"lending-calls N", "Sets the number of calls that wait for other calls.", func(s *slotScene, l *script.Line) {
		s.lending = int64(l.ParseInt(l.Words[0]))
		s.group.lent.Store(s.lending)
	}},
}
