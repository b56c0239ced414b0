package durable_test

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/messages"
)

// A scriptCase is the history of one call of F, and the facts that must hold afterwards.
//
// The script is a list of words. "[A,go]" commits a turn with those items; see script.changes. Any other
// word is ACTION or ACTION:ARGUMENT; see script.act. The commit "bad" is deployed, and "c1" preceded it.
// The feature level is the latest, unless the first word sets another.
//
// want lists NAME=VALUE or NAME~SUBSTRING, separated by "; ". See script.facts.
type scriptCase struct{ name, script, want string }

type script struct {
	world
	id     messages.CallID
	config *messages.ConfigureProcessor
	reply  string          // to the latest repair, rewind, claim or refused command
	offer  bool            // whether the latest step got an offer
	warm   bool            // whether the latest step came without a history
	noted  messages.CallID // a child that outlives its round
}

var scriptCommits = map[string]string{"bad": badCommit, "fix": fixedCommit, "v1": v1, "v2": v2, "v3": v3}

func runScripts(t *testing.T, cases []scriptCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			facts := playScript(t, c.script).facts()
			for fact := range strings.SplitSeq(c.want, "; ") {
				at := strings.IndexAny(fact, "=~")
				value, known := facts[fact[:at]]
				got, wanted := fmt.Sprint(value), fact[at+1:]
				for name, commit := range scriptCommits {
					got = strings.ReplaceAll(got, commit, name)
				}
				if !known || got != wanted && (fact[at] == '=' || !strings.Contains(got, wanted)) {
					t.Errorf("after %q: got %q, want %s", c.script, got, fact)
				}
			}
		})
	}
}

func playScript(t *testing.T, text string) *script {
	s, words := &script{world: newWorld(t), id: ID("f")}, strings.Fields(text)
	if !strings.HasPrefix(text, "level:") {
		words = slices.Insert(words, 0, fmt.Sprint("level:", messages.FeatureLevel))
	}
	s.Socket("B")
	for _, word := range slices.Insert(words, 1, "deploy:bad") {
		if word[0] == '[' {
			s.endTurn(messages.Outcome_SUSPENDED, strings.Trim(word, "[]"))
		} else {
			action, argument, _ := strings.Cut(word, ":")
			s.act(action, argument)
		}
	}
	return s
}

// apply applies a command, and checks that a new leader would send the same starts.
func (s *script) apply(m proto.Message) *messages.Reply {
	r := s.Try(m)
	if r.Reply.Error != nil {
		s.reply = "refused: " + r.Reply.Error.Err().Error()
	}
	if c, ok := m.(*messages.Complete); ok && c.Claim == 0 && r.Reply.GetCompleted().GetClaimRefused() {
		s.T.Fatal("a claim that was never made is refused")
	}
	for _, start := range Starts(r) {
		first, again := proto.CloneOf(start), s.leased(messages.CallIDFrom(start.Call))
		if first.Claimed = false; first.Turn != nil { // only the first start can rely on the worker's memory
			first.Turn.History = again.Turn.GetHistory()
			if step := first.Turn.Step; step != nil {
				s.offer, s.warm, step.Offer = step.Offer != nil, len(start.Turn.History) == 0, nil
			}
		}
		if first.Canary = again.Canary; !proto.Equal(first, again) {
			s.T.Fatalf("the start is {%v}, but a new leader would send {%v}", first, again)
		}
	}
	return r.Reply
}

func (s *script) head() *journal.Head {
	h, _ := journal.Load(s.State, s.GetID(s.id).Seq)
	return cmp.Or(h, new(journal.Head))
}

func (s *script) openChild(request int) messages.CallID {
	child, _ := s.head().Child(s.State, uint32(request))
	return child.ID
}

// completion returns the command that ends the running attempt of a call.
func (s *script) completion(id messages.CallID, outcome messages.Outcome) *messages.Complete {
	start := s.leased(id)
	if start == nil {
		s.T.Fatalf("the call is not running: %v", s.GetID(id))
	}
	c := CompleteOf(start)
	if c.Outcome, c.Log = outcome, []byte(outcome.String()+" "); outcome != messages.Outcome_OK {
		c.Result, c.Failure = nil, &messages.Failure{Type: "boom", Message: "mismatch"}
	}
	return c
}

func (s *script) endTurn(outcome messages.Outcome, items string) {
	if _, exists := partition.GetCall(s.State, s.id, false, s.Now); !exists {
		s.act("send", "")
	}
	c := s.completion(s.id, outcome)
	c.Changes = s.changes(items)
	s.apply(c)
}

// changes converts comma-separated items into the changes of the running turn.
func (s *script) changes(items string) *messages.Changes {
	c, h := new(messages.Changes), s.head()
	if h.TriesRewind() {
		h.Requests = h.Rewind.Request - 1
	}
	for item := range strings.SplitSeq(items, ",") {
		name, argument, _ := strings.Cut(item, ":")
		n, _ := strconv.Atoi(argument)
		var r *messages.Request
		switch number := h.Requests + uint32(len(c.Requests)) + 1; name {
		case "":
		case "A", "B", "F", "far":
			r = submit(number, name)
			r.Target = name
		case "denied":
			r = submit(number, "B")
			r.Rejected = &messages.Failure{Type: messages.FailureDenied}
		case "step":
			r = limitedStep(number, "step", argument)
		case "failing-step":
			r = step(number, "step")
			r.Policy = &messages.StepPolicy{AfterRetries: messages.AfterRetriesFail}
		case "cancel": // this and ask are named like a call of B, which must make no difference
			r = cancelOf(number, uint32(n))
			r.Name = "mod.B"
		case "ask":
			r = answerTo(number, asks, messages.NewCallID("other", FarPartition, 0))
			r.Name = "mod.B"
		case "go":
			c.Awaits = append(c.Awaits, &messages.Awaited{Event: "go", QuestionHash: argument})
		case "sleep":
			c.Deadline = s.Now + 60*Second
		case "more":
			c.More = true
		case "continue":
			c.ContinueAsNew = JSONArgs("1")
		case "escaped":
			c.Escaped = uint32(n)
		case "accepted":
			c.Accepted = refs(uint32(n))
		case "discarded":
			c.Discarded = []*messages.DiscardedAnswer{{Input: uint32(n)}}
		case "patch", "new", "old":
			onBranch(map[string]int{"patch": recordsPatch, "new": newBranch, "old": oldBranch}[name], c)
		default:
			s.T.Fatalf("unknown item %q", item)
		}
		if r != nil {
			c.Requests = append(c.Requests, r)
		}
	}
	return c
}

func (s *script) act(action, argument string) {
	n, _ := strconv.Atoi(argument)
	id, commit := s.id.Bytes(), cmp.Or(scriptCommits[argument], argument)
	outcomes := map[string]messages.Outcome{"ok": messages.Outcome_OK, "fail": messages.Outcome_EXCEPTION, "stall": messages.Outcome_STALLED,
		"release": messages.Outcome_RELEASED, "crash": messages.Outcome_CRASH, "invalid": messages.Outcome_BAD_RESULT}
	switch action {
	case "level":
		s.Do(&messages.SetFeatureLevel{Level: uint32(n)})
	case "deploy":
		s.Later(Second)
		s.config = versions(commit)
		s.apply(s.config)
		s.act("window", "8")
		s.After(Second)
	case "canary":
		s.config.Canary = &messages.CanaryRoute{Id: 1, Share: 100, Code: &messages.Code{Commit: commit}}
		fallthrough
	case "node": // of a version that is not current
		if messages.IsVersion(commit) {
			s.config.Versions = append(s.config.Versions, commit)
		}
		s.apply(s.config)
		s.window(commit, 8)
		s.After(Second)
	case "busy":
		s.window(commit, 0)
	case "lacks":
		s.config.Missing = []string{"fF"}
		s.apply(s.config)
	case "window":
		s.apply(&messages.Grant{Session: "a/1", Slot: "s", Processor: "P", Commit: s.config.Commit, Window: uint32(n), Node: "a"})
	case "wide":
		s.apply(&messages.Grant{Session: "a/2", Slot: "s", Processor: "P", Commit: s.config.Commit, Window: 8, Node: "a", Kind: messages.SlotKind_SLOT_WIDE})
	case "alone":
		s.Socket("F", durably, func(c *messages.ConfigureSocket) { c.Alone = true })
	case "hold":
		s.Socket(argument, func(c *messages.ConfigureSocket) { c.Paused = true })
	case "stalls":
		s.Socket(argument, func(c *messages.ConfigureSocket) {
			if c.AfterRetries = messages.AfterRetriesStall; argument == "F" {
				durably(c)
			}
		})
	case "wait":
		s.After(int64(n) * Second)
	case "forget": // retention drops the children that have ended
		s.After(40 * day)
	case "send":
		e := EnqueueOf("F", "f")
		e.Content = []byte("content " + argument)
		e.Policy = map[string]*messages.StepPolicy{"deadline": {Deadline: Int64(10_000)}, "stalls": {AfterRetries: messages.AfterRetriesStall}}[argument]
		s.apply(e)
	case "ok", "fail", "stall", "release", "crash", "invalid": // ends the attempt of a numbered child, or the turn
		if n > 0 {
			s.apply(s.completion(s.openChild(n), outcomes[action]))
		} else {
			s.endTurn(outcomes[action], argument)
		}
	case "misfit":
		c := s.completion(s.openChild(n), messages.Outcome_BAD_RESULT)
		c.Failure.Misfit = messages.MisfitArguments
		s.apply(c)
	case "snooze":
		c := s.completion(s.openChild(n), messages.Outcome_EXCEPTION)
		c.Snooze = new(messages.Snooze)
		s.apply(c)
	case "large":
		c := s.completion(s.openChild(n), messages.Outcome_OK)
		c.Result = []byte(s.Blob("result"))
		s.apply(c)
	case "claim":
		c := s.completion(cmp.Or(s.openChild(n), s.noted), messages.Outcome_OK)
		c.Claim = s.Now
		s.reply = map[bool]string{false: "accepted", true: "refused"}[s.apply(c).GetCompleted().ClaimRefused]
	case "crowd": // the slot becomes full, and another node is idle
		s.Send("A", "other")
		s.act("window", "1")
		s.apply(&messages.Grant{Session: "b/1", Slot: "s", Processor: "P", Commit: s.config.Commit, Window: 8, Node: "b"})
	case "note":
		s.noted = s.openChild(n)
	case "tag":
		c := s.completion(s.id, messages.Outcome_OK)
		c.SetTags = []string{"a=1"}
		s.apply(c)
	case "other-processor":
		s.Do(&messages.ConfigureProcessor{Processor: "Q", Status: "running", Commit: v3, Code: &messages.Code{Commit: v3}})
		s.After(Second)
	case "answer":
		s.apply(&messages.Answer{Workflow: id, Event: "go", Id: fmt.Sprint(s.Index), Value: []byte(s.Blob("answer"))})
	case "ask":
		s.apply(askOf("f", "question"))
	case "pause", "resume", "upgrade":
		s.apply(&messages.Steer{Workflow: id, Pause: action == "pause", Upgrade: action == "upgrade"})
	case "cancel", "force":
		s.apply(&messages.Cancel{Call: id, Force: action == "force"})
	case "retry":
		s.reply = fmt.Sprint(s.apply(&messages.RetryNow{Call: id, Stalled: true}).GetCall() != nil)
	case "redrive":
		s.Do(&messages.EditDead{Id: id, Arguments: JSONArgs("2")})
		s.Do(&messages.RedriveDead{Ids: [][]byte{id}})
	case "rerun", "same-code": // the script continues with the rerun
		s.id = ID(fmt.Sprint("rerun ", s.Index))
		m := &messages.RerunCall{Of: id, FromTurn: uint32(n), SameCode: action == "same-code", Call: &messages.Enqueue{Id: s.id.Bytes()}}
		if e := s.apply(m).GetEnqueued(); e != nil {
			s.reply = fmt.Sprint("kept ", e.KeptAnswers, ", dropped ", e.DroppedAnswers)
		}
	case "child":
		s.id = s.openChild(n)
	case "repaired":
		s.id = s.id.Repaired()
	case "repair", "rewind":
		s.repairOrRewind(action, strings.Split(argument, ","))
	default:
		s.T.Fatalf("unknown action %q", action)
	}
}

// repairOrRewind applies one of those commands. The first option is the name to start from.
func (s *script) repairOrRewind(action string, options []string) {
	has, key := func(option string) bool { return slices.Contains(options, option) }, fmt.Sprint(s.Index)
	if has("same-key") {
		key = "same"
	}
	if action == "rewind" {
		m := &messages.RewindCall{Call: s.id.Bytes(), From: options[0], Key: key, By: "ada", DryRun: has("dry"), SkipCurrent: has("skip-current"), AskAgain: has("ask-again")}
		if p := s.apply(m).GetCall().GetRewind(); p != nil {
			s.reply = fmt.Sprintf("%sturn %d, %d children, %d open %v", map[bool]string{true: "skipped "}[p.Skipped], p.Turn, p.Children, p.OpenChildren, p.Answers)
		}
		return
	}
	m := &messages.RepairCall{Call: s.id.Bytes(), Step: "mod.B", Code: badCommit, From: options[0], Key: key, By: "ada",
		AllowCompensated: has("compensated"), AskAgain: has("ask-again"), Processor: "P", Serving: badCommit}
	preview, err := durable.WouldRepair(s.State, Partition, s.Now, m)
	reply := s.apply(m).GetCall()
	want(s.T, "the dry run is refused", err != nil, reply == nil)
	want(s.T, "the dry run", preview.GetCall().GetRepair().GetOutcome(), reply.GetRepair().GetOutcome())
	want(s.T, "children to look up in other partitions", len(reply.GetUnresolved()), 0)
	if r := reply.GetRepair(); r != nil {
		s.reply = strings.TrimSpace(fmt.Sprintln(strings.TrimPrefix(r.Outcome.String(), "CALL_REPAIR_"), r.Plan.GetTurn(), r.From))
	}
}

func (s *script) facts() map[string]any {
	c, h, start := s.GetID(s.id), s.head(), s.leased(s.id)
	var history, inputs, children []string
	for _, e := range c.Events {
		history = append(history, strings.TrimSpace(e.Name+" "+e.Note))
	}
	turn, last := start.GetTurn().GetTurn(), new(messages.Turn)
	for _, in := range turn.GetInputs() {
		inputs = append(inputs, cmp.Or(in.Event, fmt.Sprint(in.Request))+in.QuestionHash+map[bool]string{true: "?"}[in.AskAgain])
	}
	for _, child := range h.Children(s.State, 0, 10) {
		children = append(children, cmp.Or(s.leased(child.ID).GetCommit(), "waits"))
	}
	if h.Turns > 0 {
		last = h.Decisions(s.State, h.Turns)
	}
	var canary string // the started, ended and failed calls of the new commit
	for _, f := range partition.CanaryCounts(s.State, "P", s.Now).GetFunctions() {
		if f.Function == "fF" {
			canary = fmt.Sprint(f.NewStarted, f.NewCalls, f.NewFailures)
		}
	}
	return map[string]any{
		"reply": s.reply, "offer": s.offer, "warm": s.warm, "node": c.Node, "claims stopped": c.ClaimRefused, "stall events": strings.Count(fmt.Sprint(Events(c)), "stalled"),
		"state": c.State, "error": c.Error.GetType(), "stalled": c.Stalled, "crashes": c.Crashes, "log": string(c.Log),
		"history": strings.Join(history, ", "), "last event": history[len(history)-1], "own run": messages.CallIDFrom(c.Tracking) == s.id,
		"pin": h.Pin, "upgrading": h.Upgrading, "upgrade error": h.UpgradeError, "rewinds": h.Rewind.Count, "cancelled children": h.Rewind.Open,
		"waits": len(c.Awaits), "timer": h.Deadline != 0, "escaped": h.Escaped, "children": children, "warnings": s.patchWarnings(),
		"unread": inbox.Of(c).Unread(s.State), "accepted": len(last.Accepted), "discarded": len(last.Discarded),
		"branches": fmt.Sprint(last.OldBranches, last.NewBranches), "recorded commit": last.Commit, "canary": canary,

		// These describe the running turn. An input with a question mark must be asked again.
		"turn": turn.GetNumber(), "attempt": start.GetAttempt(), "commit": start.GetCommit(), "inputs": inputs,
		"age": (s.Now - turn.GetTime()) / Second, "ask again": start.GetTurn().GetAskAgain(),
		"awaited":   fmt.Sprint(start.GetTurn().GetListsAwaited(), start.GetTurn().GetAwaited()),
		"decisions": len(turn.GetRequests()) + len(turn.GetNewBranches()) + len(turn.GetCommit()),
	}
}
