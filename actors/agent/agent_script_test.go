package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// agentScript is the surroundings of an agent with two CPUs. The action "set" decodes JSON into its
// exported fields.
type agentScript struct {
	*stage
	agent     *agent
	report    proto.Message // the last one
	processor *messages.Processor

	Env             messages.Environment
	Manifest        *messages.Manifest
	Processes       []SharedProcess
	Pins            []*messages.Pin
	Exit            *Exited         // of each worker, instead of becoming ready
	Refusal         *messages.Error // of each worker's start
	Kept            int32
	Standby, Silent bool // a silent worker never becomes ready
}

// TestAgentFollowsItsScripts uses the format of TestSlotsFollowTheirScripts.
func TestAgentFollowsItsScripts(t *testing.T) {
	for _, script := range readScripts(t, "testdata/agent.txt") {
		t.Run(script.title, func(t *testing.T) {
			onStage(t, func(base *stage) {
				s := &agentScript{stage: base, processor: &messages.Processor{ResolvedCommit: "c1", Proven: true, Concurrency: 4}}
				s.crew.proposer, s.crew.workers, s.crew.code = s, s, s
				onLoad := func() func(error) { return func(err error) { s.note("loaded", details(err)) } }
				s.agent = &agent{Agent: &Agent{crew: *s.crew, pid: s.Self(), config: AgentConfig{CPUs: 2, Grace: time.Minute, Name: s.crew.name, Environments: s, Workers: s, OnLoad: onLoad}}}
				s.actor = actor.ReceiveFunc(func(actor.Context) { s.agent.Receive(s) })
				s.receive(&actor.Started{})
				defer s.receive(&actor.Stopping{})
				s.run(script.lines, s.act)
			})
		})
	}
}

func (s *agentScript) Retire(context.Context, []messages.Environment) error { return nil }

func (s *agentScript) Write(line []byte) (int, error) {
	s.note("log", details(string(line)))
	return len(line), nil
}

func (s *agentScript) Shared(string) (all []SharedProcess) {
	for _, p := range s.Processes {
		p.Used = stageWorker{}.Used
		all = append(all, p)
	}
	return all
}

func (s *agentScript) Propose(_ context.Context, _ messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	s.report = m
	return nil, nil, nil
}

func (s *agentScript) Prepare(ctx context.Context, p *messages.Processor, _ func(string)) (messages.Environment, error) {
	s.note("prepare", ProcessorOf(ctx), p.ResolvedCommit)
	return s.Env, stageErrors[p.Module]
}

func (s *agentScript) Start(ctx context.Context, env messages.Environment, events func(...Event)) (Worker, error) {
	if s.Refusal != nil {
		return nil, s.Refusal
	}
	if s.note("trial", details("shared", env.Sharing != nil, "debugger", env.Debug == s.Env.Debug)); s.Exit != nil {
		events(*s.Exit)
	} else if s.Silent {
		context.AfterFunc(ctx, func() { events(Exited{}) })
	} else {
		events(Ready{Parsed: proto.CloneOf(s.Manifest)})
	}
	return stageWorker{stage: s.stage}, nil
}

// Send responds as a slot does. It records the messages to the first slot of each deployment.
func (s *agentScript) Send(to *actor.PID, m any) {
	key, effect := s.agent.names[to.Id], ""
	switch m := m.(type) {
	case *assign:
		j := m.job
		effect = words("assign", key.deployment, details(fmt.Sprintf("%v spare=%t warm=%t kept=%d reserved=%d gpu=%t debugger=%t %v",
			j.kind, j.spare, j.warm != nil, j.kept, j.reserved, j.needsUnits(), j.environment.Debug == s.Env.Debug, j.environment.AppOptions)))
		s.stage.Send(s.Self(), &slotStatus{slot: to.Id, job: j, ready: true})
	case *stop:
		if effect = words("stop", key.deployment, details("grace", m.grace)); s.agent.slots[key].ledger.size() == 0 {
			s.stage.Send(s.Self(), &actor.Terminated{Who: to})
		}
	}
	if key.number == 0 && effect != "" {
		s.note(effect)
	}
}

func (s *agentScript) act(verb string, arguments []string) {
	a, text, err := s.agent, strings.Join(arguments, " "), error(nil)
	n, _ := strconv.Atoi(text)
	switch wide := a.slots[slotKey{"wide/p", 0}]; verb {
	case "set":
		err = json.Unmarshal([]byte(text), s)
		s.set(func() { s.pins = s.Pins })
	case "debug":
		s.Env.Debug = new(messages.DebugSession)
	case "processor":
		change := new(messages.Processor)
		err = prototext.Unmarshal([]byte(text), change)
		proto.Merge(s.processor, change)
	case "place":
		p, d := &messages.Object{Id: "p", Spec: &messages.Object_Processor{Processor: proto.CloneOf(s.processor)}}, new(world).deployment(a.system.Node, int32(n))
		d.Id, d.GetDeployment().Kept = "d", s.Kept
		a.Assign(Assignments{Active: activeP, Lends: true, Assignments: []Assignment{{Processor: p, Deployment: d}}, Standby: []*messages.Object{p}[:oneIf(s.Standby)]})
	case "calls": // they fill the wide slots in order
		for key, p := range a.slots {
			p.ledger.held = oneIf(isWide(key) || wide == nil) * min(max(n-key.number*messages.MaxWindow, 0), messages.MaxWindow)
		}
	case "full":
		wide.job.wide.asked.Store(true)
		s.receive(&wideSlotsFull{wide.job.wide})
		s.note("asked", wide.job.wide.asked.Load())
	case "occupy": // so many slots, in 50 ms
		for key, p := range a.slots {
			p.occupied.Store(int64(oneIf(key.number < n)) * time.Now().Add(50*time.Millisecond).UnixNano())
		}
		if a.opened["p"].watched.CompareAndSwap(false, true) {
			s.receive(&occupancyDue{})
		}
	case "own": // a lane has its own process, with 0 or 1 calls
		wide.job.wide.own.note(&laneRef{job: wide.job, busy: n > 0}, &slotStatus{pid: 5 + n, job: wide.job, life: s.handle(true).life})
	case "fails":
		s.receive(&slotStatus{slot: wide.pid.Id, job: wide.job, failures: n, message: "broken"})
	case "failed": // the lanes of earlier code
		s.receive(&slotStatus{slot: wide.pid.Id, job: new(job), failures: n, message: "broken"})
	case "joined": // by URL
		a.system.Node = "00000000-0000-8000-8000-000000000000"
	case "behind": // the agent has yet to reconcile the next placement
		a.told.Store(true)
	case "warns": // a worker of the commit
		s.receive(&runnerWarned{keyOf("p", &messages.Processor{ResolvedCommit: text}).code(), "warning of " + text})
	case "compared":
		s.receive(&packagesCompared{a.builds.known[keyOf("p", s.processor)], []string{text}})
	case "logging": // warnings become effects
		a.system.Log = slog.New(slog.NewTextHandler(s, &slog.HandlerOptions{Level: slog.LevelWarn}))
	case "lends":
		a.cpus.lend(a.cpus.join(nil, "p", usual))
		s.receive(&crowded{"p"})
	case "resumes":
		a.cpus.quit(a.cpus.scheduler.claims[0])
	case "shutdown", "interrupt":
		s.receive(map[string]any{"shutdown": &shutdown{}, "interrupt": &interruptCalls{}}[verb])
	case "slots":
		counts := map[string]int{}
		for key := range a.slots {
			counts[strings.Fields(key.deployment)[0]]++
		}
		s.note(fmt.Sprint(counts)[len("map"):])
	case "rows":
		a.respondSlots(s)
		for _, row := range s.message.(*messages.NodeSlots).Slots {
			s.note(row.Number, row.State, details(row))
		}
	case "report":
		s.pass(time.Second)
		s.note("report", details(s.report, "shared", a.SharedProcesses(), "workers", a.CPUs().Workers))
	default:
		err = fmt.Errorf("unknown action %q", verb)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}
