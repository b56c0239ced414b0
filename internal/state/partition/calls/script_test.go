package calls_test

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A scriptCase is the history of one call of socket A, and the facts that must hold afterwards.
//
// The script is a list of words of the form ACTION or ACTION:ARGUMENT. The node "a" serves the commit c1,
// and calls have no retries. The feature level is the latest, unless the first word sets another.
//
// want lists NAME=VALUE or NAME~SUBSTRING, separated by "; ". See script.facts.
type scriptCase struct{ name, script, want string }

type script struct {
	*World
	processor *messages.ConfigureProcessor
	socket    *messages.ConfigureSocket
	grant     *messages.Grant // of the node "a"
	id        messages.CallID
	start     *messages.Start // of the call's latest attempt
	notices   []string
	refusal   string
}

func runScripts(t *testing.T, cases []scriptCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			facts := playScript(t, c.script).facts()
			for fact := range strings.SplitSeq(c.want, "; ") {
				at := strings.IndexAny(fact, "=~")
				value, known := facts[fact[:at]]
				if got, want := fmt.Sprint(value), fact[at+1:]; !known || got != want && (fact[at] == '=' || !strings.Contains(got, want)) {
					t.Errorf("after %q: got %q, want %s", c.script, got, fact)
				}
			}
		})
	}
}

func playScript(t *testing.T, text string) *script {
	s := &script{World: NewWorld(t), id: ID("ada"),
		processor: &messages.ConfigureProcessor{Processor: "P", Name: "proc", Status: "running"},
		socket:    &messages.ConfigureSocket{Socket: "A", Name: "mod.A", Processor: "P", Function: "Cart.add"},
		grant:     &messages.Grant{Session: "a/1", Slot: "s", Processor: "P", Window: 8, Node: "a"}}
	if !strings.HasPrefix(text, "level:") {
		text = fmt.Sprint("level:", messages.FeatureLevel, " ", text)
	}
	for _, word := range slices.Insert(strings.Fields(text), 1, "deploy:c1") {
		action, argument, _ := strings.Cut(word, ":")
		argument = cmp.Or(map[string]string{"v1": otherImage, "v2": currentImage}[argument], argument)
		if !s.configureSocket(action, argument) && !s.configureProcessor(action, argument) && !s.endAttempt(action, argument) {
			s.act(action, argument)
		}
		s.observe(s.After(0))
	}
	return s
}

func (s *script) apply(m proto.Message) {
	r := s.Try(m)
	if s.observe(Starts(r)); r.Reply.Error != nil {
		s.refusal = r.Reply.Error.Err().Error()
	}
}

// observe records starts, and checks that a new leader would send the same ones.
func (s *script) observe(started []*messages.Start) {
	for _, start := range started {
		if messages.CallIDFrom(start.Call) == s.id {
			s.start = start
		} else if start.Socket == "alert" {
			s.notices = append(s.notices, string(start.Arguments.Positional[0]))
		}
		again := slots.Leases(s.State, "")
		if start.Turn == nil && !slices.ContainsFunc(again, func(other *messages.Start) bool { return proto.Equal(start, other) }) {
			s.T.Fatalf("the start is {%v}, but a new leader would send %v", start, again)
		}
	}
}

func (s *script) configureSocket(action, argument string) bool {
	n, _ := strconv.ParseInt(argument, 10, 64)
	switch k := s.socket; action {
	case "task", "method", "reader", "durable", "durable-method":
		k.Kind = map[string]messages.FunctionKind{"method": plainMethod, "reader": readOnlyMethod, "durable-method": durableMethod,
			"durable": messages.FunctionKind_FUNCTION_DURABLE}[action]
	case "retries":
		k.Retries, k.Retrydelay = Int32(1), Int64(60_000)
	case "stalls":
		k.AfterRetries = messages.AfterRetriesStall
	case "no-retry":
		k.NoRetry = []string{argument}
	case "beat":
		k.Function = messages.CeleryBeatFunction
	case "deadline":
		k.Deadline = Int64(1000 * n)
	case "ttl":
		k.MessageTtl = 1000 * n
	case "pause", "resume":
		k.Paused = action == "pause"
	case "ordered":
		k.Ordered = true
	case "alone":
		k.Alone = true
	case "run-ahead":
		k.RunAhead = true
	case "rate":
		k.Ratelimit = argument
	case "key-rate":
		k.Keys = &messages.KeyRules{Per: "id", Position: 1, Rate: argument}
	case "limit":
		s.Declare(&messages.DeclaredLimit{Name: "db", RateLimit: argument})
		fallthrough
	case "unknown-limit":
		k.SharedLimit = "db"
	default:
		return false
	}
	s.apply(s.socket)
	return true
}

func (s *script) configureProcessor(action, argument string) bool {
	switch p := s.processor; action {
	case "deploy":
		s.Later(Second)
		p.Commit, p.Code, p.Since, s.grant.Commit = argument, &messages.Code{Commit: argument}, s.Index, argument
		defer s.apply(s.grant)
	case "canary": // the new commit gets all calls
		p.Canary = &messages.CanaryRoute{Id: 1, Share: 100, Code: &messages.Code{Commit: "c2"}}
	case "small-canary": // the call stays on the old commit
		p.Canary = &messages.CanaryRoute{Id: 1, Share: 1, Code: &messages.Code{Commit: "c2"}}
	case "celery":
		p.Code.App = messages.AppCelery
	case "stop":
		p.Status = "paused"
	case "concurrency":
		p.Concurrency = 1
	case "processor-rate":
		p.Ratelimit = argument
	case "on-stall":
		s.Socket("alert")
		p.OnStall = cmp.Or(argument, "alert")
	case "version":
		p.Versions = []string{argument}
		s.apply(&messages.Grant{Session: "old/1", Slot: "s", Processor: "P", Commit: argument, Window: 8, Node: "old"})
	case "missing": // the argument is the version that still has the method
		p.MissingMethods = []*messages.MissingMethod{{Function: "Cart.add", Version: argument}}
	case "another-missing":
		p.MissingMethods = append(p.MissingMethods, &messages.MissingMethod{Function: "Cart.other"})
	case "restored":
		p.MissingMethods = nil
	default:
		return false
	}
	s.apply(s.processor)
	return true
}

func (s *script) endAttempt(action, argument string) bool {
	c := &messages.Complete{Session: s.start.GetSession(), Slot: s.start.GetSlot(), Call: s.id.Bytes(), Attempt: s.start.GetAttempt(),
		Outcome: messages.Outcome_EXCEPTION, Failure: &messages.Failure{Type: "Down", Message: argument, Traceback: "line 1"}, Log: []byte(action)}
	n, _ := strconv.ParseInt(argument, 10, 64)
	switch action {
	case "raise":
	case "ok":
		c.Outcome, c.Result, c.Changes = messages.Outcome_OK, []byte("1"), &messages.Changes{LoadTime: n}
	case "commit":
		c.Outcome, c.Result, c.Changes = messages.Outcome_OK, []byte("1"), stateOf("{}")
	case "suspend":
		c.Outcome, c.Changes = messages.Outcome_SUSPENDED, &messages.Changes{More: argument == "more"}
	case "release":
		c.Outcome, c.Started = messages.Outcome_RELEASED, n
	case "crash":
		c.Outcome = messages.Outcome_CRASH
		defer s.apply(s.grant)
	case "snooze":
		c.Snooze = &messages.Snooze{After: n}
	case "snooze-and-pause":
		c.Snooze = &messages.Snooze{After: 1000, Pause: argument}
	case "snooze-and-time-out":
		c.Outcome, c.Snooze = messages.Outcome_TIMEOUT, &messages.Snooze{}
	case "unprepared":
		c.Unprepared = true
	case "bad-state":
		c.Outcome, c.Failure.Misfit = messages.Outcome_STALLED, messages.MisfitState
	case "raise-on-state":
		c.Failure.Misfit = messages.MisfitState
	case "bad-arguments":
		c.Outcome, c.Failure.Misfit = messages.Outcome_BAD_RESULT, messages.MisfitArguments
	default:
		return false
	}
	if before := s.GetID(s.id); before.State == IsQueued {
		s.T.Fatalf("%s: the call is not running: %s", action, before.Waiting)
	}
	s.apply(c)
	return true
}

func (s *script) act(action, argument string) {
	n, _ := strconv.ParseInt(argument, 10, 64)
	switch id := s.id.Bytes(); action {
	case "level":
		s.Do(&messages.SetFeatureLevel{Level: uint32(n)})
	case "wait":
		s.Later(n * Second)
	case "send", "draft", "scoped": // the script continues with this call, which has a delay of n seconds
		e := EnqueueOf("A", "ada")
		s.id, s.start = ID(fmt.Sprint(s.Index)), nil
		if e.Id, e.Delay = s.id.Bytes(), 1000*n; action == "draft" {
			e.Tags = []string{messages.DraftTag}
		} else if action == "scoped" {
			e.Tags = messages.SubjectTags("bob")
		}
		s.apply(e)
	case "batch":
		s.id = ID("ada")
		b := BatchOf("A", "ada", 1)
		b.Delay = 1000 * n
		s.apply(b)
	case "write", "remind": // another method writes the state; the script continues with its reminder, if any
		s.Method("write", plainMethod)
		changes := &messages.Changes{State: []byte("{}"), LoadTime: n}
		if action == "remind" {
			changes.Reminders = []*messages.Reminder{{Method: "add", After: 1000, Every: 1000}}
		}
		if s.Commit(s.One(s.Invoke("write", "ada", fmt.Sprint(s.Index)), "ada"), changes); action == "remind" {
			s.id, _ = messages.ParseCallID(s.Actor("ada").Reminders[0].Call)
		}
	case "edit", "add-attribute":
		s.apply(&messages.SetState{Processor: "P", Class: "Cart", ActorId: "ada", Replace: true, State: []byte(`{"n":1}`), AddUpTo: uint32(n)})
	case "wide", "in-process":
		if s.grant.InProcess = action == "in-process"; action == "wide" {
			s.grant.Kind = messages.SlotKind_SLOT_WIDE
		}
		fallthrough
	case "lose":
		s.grant.Session = fmt.Sprint("a/", s.Index)
		s.apply(s.grant)
	case "node", "closed-node", "beat-node", "outdated-node", "alone-node":
		g := &messages.Grant{Session: argument + "/1", Slot: "s", Processor: "P", Commit: "c1", Window: 8, Node: argument, Beat: action == "beat-node"}
		if g.Spare = g.Beat; action == "closed-node" {
			g.Window = 0
		} else if action == "outdated-node" {
			g.Commit = "c0"
		} else if action == "alone-node" {
			g.Kind = messages.SlotKind_SLOT_ALONE
		}
		s.apply(g)
	case "revoke":
		s.apply(&messages.Revoke{Session: s.grant.Session, Slot: s.grant.Slot})
	case "remove-class":
		s.apply(&messages.RemoveClass{Processor: "P", Class: "Cart"})
	case "other-call":
		s.Socket("B")
		s.Send("B", fmt.Sprint(s.Index))
	case "delete":
		s.Do(&messages.RemoveSocket{Socket: argument})
	case "retry", "skip-delay":
		s.apply(&messages.RetryNow{Call: id, Stalled: action == "retry"})
	case "cancel":
		s.apply(&messages.Cancel{Call: id})
	case "upgrade":
		s.apply(&messages.Steer{Workflow: id, Upgrade: true})
	case "resolve":
		s.apply(&messages.Resolution{Call: id, Result: []byte(argument)})
	default:
		s.T.Fatalf("unknown action %q", action)
	}
}

func (s *script) facts() map[string]any {
	c := s.GetID(s.id)
	k, _ := socket.Load(s.State, "A", nil)
	var canary string // the started, ended and failed calls of the old and the new commit
	for _, f := range partition.CanaryCounts(s.State, "P", s.Now).GetFunctions() {
		canary += fmt.Sprint(f.OldStarted, f.OldCalls, f.OldFailures, " / ", f.NewStarted, f.NewCalls, f.NewFailures)
	}
	spacings, ids := []string{}, map[uint64]bool{}
	for _, spacing := range s.start.GetSpacings() {
		spacings, ids[spacing.Id] = append(spacings, fmt.Sprintf("%v:%t", time.Duration(spacing.Interval), spacing.PerLease)), true
	}
	return map[string]any{
		"state": c.State, "history": strings.Join(Events(c)[1:], " "), "note": c.Events[len(c.Events)-1].Note, "refusal": s.refusal, "log": string(c.Log),
		"error": c.Error.GetType(), "cause": c.Error.GetCause().GetType(), "tracebacks": c.Error.GetTraceback() + "/" + c.Error.GetCause().GetTraceback(),
		"last error": c.LastError.GetMessage(), "overdue": c.Overdue, "deadline": max(0, c.DeadlineAt-s.Now) / Second, "started": c.Started != 0,
		"stalled": c.Stalled != "", "stalls": c.Stalls, "misfit": c.Misfit, "permit": c.Permit, "held": c.Held, "limit": c.SharedLimit,
		"tries": c.Tries, "crashes": c.Crashes, "lost": c.Lost, "commit": c.Commit, "node": c.Node, "tried nodes": c.UnpreparedOn,
		"retrying": k.Retrying, "failed attempts": k.FailedAttempts, "canary": canary, "notices": len(s.notices), "notice": s.notices,
		"again": s.start.GetAgain(), "runs ahead": s.start.GetRunAhead(), "spacings": spacings, "spacing IDs": len(ids),
		"actor": s.start.GetActorId(), "subject": s.start.GetSubject(), "misfit tag": c.MisfitTag, "reminders": s.Kept("A/r/"),
	}
}
