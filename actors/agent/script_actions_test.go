package agent

import (
	"cmp"
	"context"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// In a script, each call has a letter. Other words select options from these tables.

var jobOptions = map[string]func(*job){
	"c2":       func(j *job) { j.commit = "c2" },
	"proven":   func(j *job) { j.proven = true },
	"spare":    func(j *job) { j.spare = true },
	"reserved": func(j *job) { j.kept = 1 },
	"echo":     func(j *job) { j.echo = true },
	"alone":    func(j *job) { j.kind = messages.SlotKind_SLOT_ALONE },
	"fenced":   func(j *job) { j.lostAfter = 10 * time.Second },
	"gpu":      func(j *job) { j.key.resources = "gpu=1" },
	"fraction": func(j *job) { j.terms.size = 100 },
	"counted":  func(j *job) { j.opened = new(openSlots) },
	"twice":    func(j *job) { j.limits.calls = 2 },
	"celery":   func(j *job) { j.environment.App = messages.AppCelery },
	"forever":  func(j *job) { j.terms.idle = 0 },
	"tried":    func(j *job) { j.warm = new(prestarted) },
	"300":      func(j *job) { j.environment.Concurrency = 300 },
}

var leaseOptions = map[string]func(*messages.Start){
	"old":     func(m *messages.Start) { m.Session = "old" },
	"foreign": func(m *messages.Start) { m.Processor = "q" },
	"c2":      func(m *messages.Start) { m.Commit = "c2" },
	"pinned":  func(m *messages.Start) { m.Code = &messages.Code{Commit: m.Commit} },
	"canary":  func(m *messages.Start) { m.Canary = true },
	"method":  func(m *messages.Start) { m.Kind = messages.FunctionKind_FUNCTION_METHOD },
	"reader":  func(m *messages.Start) { m.Kind = messages.FunctionKind_FUNCTION_READONLY_METHOD },
	"orphan":  func(m *messages.Start) { m.Kind = messages.FunctionKind_FUNCTION_STEP },
	"home":    func(m *messages.Start) { m.HomeWait = 300 },
	"bob":     func(m *messages.Start) { m.ActorId = "bob" },
	"chain":   func(m *messages.Start) { m.RunAhead = true },
	"follows": func(m *messages.Start) { m.RunAhead, m.After = true, "earlier" },
	"current": func(m *messages.Start) { m.StateTag = messages.StateTag(named("a").call, 1) },
	"inline":  func(m *messages.Start) { m.Arguments.Positional = [][]byte{make([]byte, 800)} },
	"large": func(m *messages.Start) {
		m.Arguments.Positional = [][]byte{messages.Reference{Size: messages.MaxValue}.Value()}
	},
	"huge": func(m *messages.Start) {
		m.Arguments.Positional = [][]byte{messages.Reference{Size: messages.MaxValue + 1}.Value()}
	},
	"1/s": func(m *messages.Start) { m.Spacings = append(m.Spacings, &messages.Spacing{Id: 1, Interval: 1e9}) },
	"10/s": func(m *messages.Start) {
		m.Spacings = append(m.Spacings, &messages.Spacing{Id: 2, Interval: 1e8, PerLease: true})
	},
	"turn": func(m *messages.Start) { m.Turn = &messages.TurnStart{Turn: &messages.Turn{Number: 1}} },
	"step": func(m *messages.Start) { // it offers the turn t
		step := &messages.StepStart{Parent: named("t").call.Bytes(), Offer: &messages.TurnOffer{Time: 5}}
		m.Kind, m.Turn = messages.FunctionKind_FUNCTION_STEP, &messages.TurnStart{Turn: &messages.Turn{Number: 1}, Step: step}
	},
}

var doneOptions = map[string]func(*Done){
	"unstarted": func(d *Done) { d.Outcome = messages.Outcome_RELEASED },
	"miss":      func(d *Done) { d.Miss = 1 },
	"wrote":     func(d *Done) { d.Changes.State = []byte("{}") },
	"loaded":    func(d *Done) { d.Changes.LoadTime = 300 },
	"tags":      func(d *Done) { d.SetTags = []string{"a=1"} },
	"request":   func(d *Done) { d.Changes.Requests = []*messages.Request{{}} },
	"runtags":   func(d *Done) { d.Changes.Requests = []*messages.Request{{RunTags: []string{"a=1"}}} },
	"hash":      func(d *Done) { d.Changes.Awaits = []*messages.Awaited{{QuestionHash: "1"}} },
	"notifies":  func(d *Done) { d.Changes.Notifications = []string{"1"} },
	"large":     func(d *Done) { d.Result = make([]byte, messages.MaxInline+1) },
}

var exitOptions = map[string]func(*gone){
	"timeout":     func(m *gone) { m.cause = timedOut },
	"stopped":     func(m *gone) { m.cause = replaced },
	"interrupted": func(m *gone) { m.cause, m.interrupted = replaced, true },
	"tags": func(m *gone) {
		m.exit.Unfinished = []*Done{{Call: named("a").call, Attempt: 1, SetTags: []string{"a=1"}}}
	},
}

// lateMessages can arrive after their cause has passed.
var lateMessages = map[string]any{"cpu": &cpuGiven{}, "exchange": &checkExchange{}, "spacing": &spacingOver{}, "tick": &wideTick{}, "timeout": &waitTimedOut{}}

func withOptions[T any](value *T, table map[string]func(*T), options []string) *T {
	for _, option := range options {
		table[option](value)
	}
	return value
}

func (s *slotScript) job(options []string) *job {
	j := &job{processor: "p", group: 1, commit: "c1", object: new(messages.Processor), terms: terms{weight: defaultWeight, size: wholeCPU, idle: 8 * time.Second}}
	if _, ordinary := s.actor.(*slot); ordinary {
		return withOptions(j, jobOptions, options)
	}
	j.environment.Concurrency, j.wide = 3, s.group
	return withOptions(j, jobOptions, options).forLanes(2)
}

func (s *slotScript) lease(name string, options []string) *lease {
	a := named(name)
	return &lease{attempt: a, start: withOptions(&messages.Start{Session: s.seat.session, Slot: "self", Call: a.call.Bytes(), Attempt: 1, Order: uint64(name[0]),
		Processor: "p", Commit: "c1", ActorId: "ada", State: []byte("0"), StateTag: "first", Arguments: new(messages.Arguments)}, leaseOptions, options)}
}

func (s *stage) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		s.t.Fatal(err)
	}
	return d
}

// scriptAction is a parsed action.
type scriptAction struct {
	calls, options []string
	first, last    string // of the options
	number         int    // the last option
}

// act performs an action in the role of the agent, the partition, a worker, a lane or another slot.
func (s *slotScript) act(verb string, arguments []string) {
	var a scriptAction
	for _, word := range arguments {
		if len(word) == 1 && word >= "a" {
			a.calls = append(a.calls, word)
		} else {
			a.options, a.first, a.last = append(a.options, word), cmp.Or(a.first, word), word
		}
	}
	a.number, _ = strconv.Atoi(a.last)
	if !s.actAsNode(verb, a) && !s.actAsPartition(verb, a) && !s.actAsLane(verb, a) && !s.actAsWorker(verb, a) {
		s.t.Fatalf("unknown action %q", verb)
	}
}

func (s *slotScript) actAsNode(verb string, a scriptAction) bool {
	cpus := s.crew.cpus
	switch verb {
	case "assign":
		s.receive(&assign{cmp.Or(s.seat.session, "first"), s.job(a.options)})
	case "renew":
		s.receive(&assign{"second", s.job(a.options)})
	case "lane":
		s.seat.job, s.seat.session = s.job(a.options), "first"
		s.produce = newWideSlot(s.seat, nil).laneProducer(s.Parent(), new(laneRef))
		s.start()
	case "number":
		s.receive(&renumber{a.number})
	case "stop": // without a grace period, running calls may finish
		s.receive(&stop{s.duration(cmp.Or(a.first, noDeadline.String())), words("stopped", a.first)})
	case "panic":
		s.receive(&actor.Restarting{})
		s.restarting = true
	case "late":
		s.receive(lateMessages[a.first])
	case "restart":
		s.start()
	case "evict":
		s.seat.claim.worker = s.executor != nil && s.executor.worker.proves()
		s.receive(&endWorker{})
	case "logs":
		s.receive(&messages.PrintedQuery{Call: named(a.calls[0]).call.Bytes(), After: &messages.LogPlace{Attempt: 1}})
	case "embedded":
		s.crew.inProcess = true
	case "testclock":
		s.crew.spacer = nil
	case "crowded": // the node has no memory for another idle worker
		cpus.scheduler.claims = append(cpus.scheduler.claims, &claim{share: s.rival.share, worker: true}, &claim{share: s.rival.share, worker: true})
	case "rival":
		if a.first == "leaves" {
			cpus.leave(s.rival)
		} else if cpus.take(s.rival, messages.CallID{}) {
			s.Send(stagePID("rival"), &cpuGiven{})
		}
	case "peer":
		s.actAsPeer(a.first, s.job(a.options[1:]))
	case "show":
		s.note(s.show(a.first))
	default:
		return false
	}
	return true
}

func (s *slotScript) actAsPeer(what string, j *job) {
	cpus := s.seat.cpus
	if s.peer == nil {
		s.peer = cpus.join(stagePID("peer"), "p", usual)
	}
	switch what {
	case "busy", "idle": // it has a loaded worker
		s.peer.worker, s.peer.warm = what == "idle", warm{s.handle(true), j}
	case "asks", "asked": // after "asked", its own worker has become ready
		cpus.ask(coldClaim{claim: s.peer, loading: warm{s.handle(what == "asked"), j}})
	case "gives":
		s.Send(cpus.exchange(s.peer, s.peer.warm), &checkExchange{})
	case "takes":
		_, from := cpus.takeOver(s.peer, j)
		s.Send(from, &workerTaken{})
	}
}

// show returns what other parts of the node can read.
func (s *slotScript) show(what string) any {
	switch what {
	case "state":
		return cmp.Or(s.crew.cpus.slotStates()["self"].State, "unused")
	case "call": // for which the slot has requested a CPU
		return callName(s.seat.claim.call[:])
	case "queue":
		return s.executor.queue.len()
	case "reads":
		return s.seat.reads.waiting.Load()
	case "asking":
		return s.seat.cpus.asking.Load()
	case "occupied":
		if from := s.seat.occupied.Load(); from != 0 {
			return words("in", max(time.Until(time.Unix(0, from)), 0))
		}
		return "no"
	case "completed":
		return s.executor.worker.life.calls.Load()
	case "measured":
		m := s.executor.measured
		return words("measured", details(m.average, "large", m.bytes >= 100, "durable", m.durable > 0, "commit", m.commit))
	case "memory":
		return words("free", s.crew.arguments.TryAcquire(maxArguments))
	case "pin":
		code := s.executor.queue.first().pinned
		return words(code.key.commit, "shared by", code.sharing.Calls, details(code.sharing.Code, "known", code.environment.Code == code.key.code()))
	case "chain":
		return cmp.Or(s.seat.chain, "none")
	case "placed":
		return len(s.seat.ledger.lanes)
	case "processes":
		return len(s.group.own.list())
	case "claims":
		return len(s.group.cpus.claims)
	case "ticking":
		time.Sleep(wideTickInterval)
		return len(s.takeInbox()) > 0
	}
	return "unknown"
}

func (s *slotScript) actAsPartition(verb string, a scriptAction) bool {
	switch verb {
	case "lease":
		var starts []*messages.Start
		for _, name := range a.calls {
			start := s.lease(name, a.options).start
			if starts = append(starts, start); s.lane != nil {
				s.receive(newGranter(s.seat, nil, nil).accept(s, start))
			}
		}
		s.receive(&messages.Starts{Starts: starts}) // a lane ignores it
	case "backlog": // so many outcomes are not committed yet
		for i := range a.number {
			s.seat.ledger.take(attempt{number: uint32(i + 1)})
		}
	case "cancel":
		if m := (&messages.Abort{Session: s.seat.session, Call: named(a.calls[0]).call.Bytes(), Attempt: 1}); s.lane != nil {
			s.receive(&laneAbort{m})
		} else {
			s.receive(m)
		}
	case "hold":
		s.set(func() { s.held[a.first] = true })
	case "respond": // it also ends the hold
		if s.set(func() { delete(s.held, a.first) }); !s.respond(a.first, a.last) {
			s.note("no request")
		}
	case "reject": // the hold continues
		s.actAsPartition("respond", scriptAction{first: a.first, last: "invalid"})
		s.actAsPartition("hold", a)
	case "closed":
		s.receive(&windowClosed{s.seat.session})
	case "confirm": // a keep-alive, with the latest lease
		s.receive(&confirmed{s.seat.session, time.Now(), uint64(append(a.calls, "\x00")[0][0])})
	case "reserve": // another slot starts a call
		l := s.lease("z", a.options)
		s.crew.spacer.reserve(l.start.Spacings[0], &lease{start: l.start, received: time.Now()}, time.Now())
	case "read":
		s.read(a.calls[0], s.lease(a.calls[0], append(a.options, "reader")).start)
	case "abandon":
		s.set(func() { s.reads[a.calls[0]]() })
	default:
		return false
	}
	return true
}

// read sends a read that may wait for 200 ms.
func (s *slotScript) read(name string, start *messages.Start) {
	ctx, cancel := context.WithCancel(s.t.Context())
	s.set(func() { s.reads[name] = cancel })
	query := func(ctx context.Context, _ *messages.OpenReadQuery) (*messages.QueryResponse, error) {
		s.note("refresh")
		tag, err := s.request(ctx, "refresh")
		if tag == "current" {
			tag = messages.StateTag(named("a").call, 1)
		}
		return &messages.QueryResponse{Read: &messages.ReadPlan{Actors: []*messages.ReadState{{State: []byte("1"), Tag: tag}}[oneIf(tag == "empty"):]}}, err
	}
	a := &Agent{crew: *s.crew}
	go func() {
		if o, err := a.Read(ctx, &messages.SlotRead{Start: start, MaxWait: 200}, query); err == nil {
			s.note(name, strings.ToLower(o.Status.String()), details(o))
		}
		s.set(func() { delete(s.reads, name) })
	}()
}

func (s *slotScript) actAsWorker(verb string, a scriptAction) bool {
	generations := &s.crew.system.Generation
	switch current := generations.Load(); verb {
	case "loading":
		if a.first != "old" {
			current = generations.Add(1)
		}
		s.receive(&loading{current, s.handle(false)})
	case "ready":
		s.receive(&ready{generation: generations.Add(1), pid: 9, held: s.handle(true)})
	case "fail":
		s.receive(&gone{generation: generations.Add(1), exit: Exited{Reason: "cannot import"}})
	case "exit":
		s.receive(withOptions(&gone{generation: current, exit: Exited{Reason: "killed", Log: []byte("output")}}, exitOptions, a.options))
	case "reaped":
		s.receive(&actor.Terminated{Who: stagePID("worker")})
	case "lacks":
		s.receive(&workerAwaitsUnits{generations.Add(1), a.first})
	case "displaced": // another worker needs its units
		s.executor.worker.held.evicted.Store(true)
		s.receive(&workerEvicted{})
	case "average": // the duration of earlier calls
		s.executor.measured.average = s.duration(a.first)
	case "commits": // their duration
		s.crew.outcomes.to(1).commit.Store(int64(s.duration(a.first)))
	case "done", "worn":
		m := &done{generation: current, worn: verb == "worn"}
		for _, name := range a.calls {
			d := &Done{Call: named(name).call, Attempt: 1, Outcome: messages.Outcome_OK, Started: 1, Ended: 101, Changes: new(messages.Changes)}
			m.some = append(m.some, withOptions(d, doneOptions, a.options))
		}
		s.receive(m)
	case "recalled":
		s.receive(&recalled{current, a.number})
	case "lends":
		s.receive(&lends{current})
	case "wants":
		s.receive(&wantsCPU{current})
	case "yields":
		s.receive(&appends{current, []Append{{Call: named(a.calls[0]).call, Attempt: 1, Item: []byte("1"), Wait: true}}})
	default:
		return false
	}
	return true
}

// actAsLane performs an action such as "L1 idle a", in which a lane has completed the call a.
func (s *slotScript) actAsLane(name string, a scriptAction) bool {
	if s.wide == nil {
		return false
	}
	maps.Copy(s.lanes, s.wide.lanes)
	switch ref := s.lanes[name]; a.first {
	case "computing": // the shared processes
		s.computing = a.number
	case "lending":
		s.group.lent.Store(int64(a.number))
	case "idle":
		s.receive(&laneIdle{ref, ref.sent - uint64(oneIf(a.last == "early")), a.last != "worn"})
		for _, call := range a.calls {
			if s.seat.ledger.drop(named(call)) == 0 {
				s.receive(&answered{s.seat.session})
			}
		}
	case "returns":
		s.receive(&laneReturns{ref, []*lease{s.lease(a.calls[0], nil)}})
	case "starting", "fails":
		s.receive(&slotStatus{slot: name, job: ref.job, failures: a.number})
	case "ready":
		s.receive(&slotStatus{slot: name, job: ref.job, ready: true, pid: 9, life: s.handle(true).life})
	case "reaped":
		s.receive(&actor.Terminated{Who: ref.pid})
	default:
		return false
	}
	return true
}
