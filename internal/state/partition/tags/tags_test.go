package tags_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/erasure"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

const eight = "a=1 b=1 c=1 d=1 e=1 f=1 g=1 h=1"

// world has the task A, the durable function F and the method add. Its methods take tags as one string.
type world struct{ *World }

func durably(c *messages.ConfigureSocket) { c.Kind = messages.FunctionKind_FUNCTION_DURABLE }

func worldAt(t *testing.T, level uint32) world {
	w := world{WorkflowWorldAt(t, level)}
	w.Do(&messages.ConfigureProcessor{Processor: "P", Name: "proc", Commit: "c1", Status: "running", Code: &messages.Code{Commit: "c1"}})
	w.Socket("F", durably)
	w.Method("add", messages.FunctionKind_FUNCTION_METHOD)
	w.Do(&messages.Grant{Session: "a/1", Slot: "s", Processor: "P", Commit: "c1", Window: 8, Node: "a"})
	return w
}

func newWorld(t *testing.T) world { return worldAt(t, messages.FeatureLevel) }

func runTags(text string) *messages.RunTags { return tags.New(strings.Fields(text), nil) }

func tagged(e *messages.Enqueue, ordinary, run string) *messages.Enqueue {
	e.Tags, e.RunTags = strings.Fields(ordinary), runTags(run)
	return e
}

func (w world) start(socket, name, ordinary, run string) *messages.Start {
	w.T.Helper()
	return w.only(w.Do(tagged(EnqueueOf(socket, name), ordinary, run)))
}

func (w world) only(r messages.Result) *messages.Start {
	w.T.Helper()
	if len(Starts(r)) != 1 {
		w.T.Fatalf("got the starts %v, want one", Starts(r))
	}
	return Starts(r)[0]
}

func (w world) want(got []string, want string) {
	w.T.Helper()
	if strings.Join(got, " ") != want {
		w.T.Errorf("got the tags %q, want %q", got, want)
	}
}

// sees checks the tags of an attempt's own code.
func (w world) sees(s *messages.Start, want string) *messages.Start {
	w.T.Helper()
	c := &messages.Call{Tags: s.Tags, RunTags: s.RunTags}
	if step := s.Turn.GetStep(); step != nil {
		c.Tags, c.RunTags = step.Tags, step.RunTags
	}
	w.want(c.SentTags(), want)
	return s
}

func (w world) erasable(tag string) []*messages.Erasable {
	return erasure.Search(w.State, &messages.ErasableQuery{Tag: tag}).Calls
}

// finds checks how many calls a list and an erasure find by a tag, and how many a cancellation does.
func (w world) finds(tag string, all, toCancel int) {
	w.T.Helper()
	count := func(skip bool) int {
		return int(partition.ListCalls(w.State, &messages.ListCallsRequest{Tags: []string{tag}, SkipProtected: skip}, nil, 0, w.Now).Total)
	}
	if got, want := [3]int{count(false), len(w.erasable(tag)), count(true)}, [3]int{all, all, toCancel}; got != want {
		w.T.Errorf("%s: a list, an erasure and a cancellation find %d calls, want %d", tag, got, want)
	}
}

func (w world) wantNote(name, text string) {
	w.T.Helper()
	if events := w.Get(name).Events; !slices.ContainsFunc(events, func(e *messages.Event) bool { return strings.Contains(e.Note, text) }) {
		w.T.Errorf("the history %v lacks %q", events, text)
	}
}

func sets(changes string) func(*messages.Complete) {
	return func(c *messages.Complete) { c.SetTags = strings.Fields(changes) }
}

// requests sends a call of A, or a step, as the first request of an attempt.
func requests(kind messages.RequestKind, changes string) func(*messages.Complete) {
	return func(c *messages.Complete) {
		c.Changes = &messages.Changes{Requests: []*messages.Request{{Kind: kind, Number: 1, Target: "A", Socket: "A", Partition: uint32(Partition),
			Digest: make([]byte, 16), Awaited: true, RunTags: strings.Fields(changes)}}}
	}
}

const (
	child, step           = messages.RequestKind_REQUEST_CALL, messages.RequestKind_REQUEST_STEP
	ok, failed, suspended = messages.Outcome_OK, messages.Outcome_EXCEPTION, messages.Outcome_SUSPENDED
)

func TestChildrenInheritOnlyRunTags(t *testing.T) {
	for socket, outcome := range map[string]messages.Outcome{"F": suspended, "add": ok} {
		w := newWorld(t)
		w.Link("A RESULT B")
		parent := w.sees(w.start(socket, "p", "order=7 user=own", "request=1 tenant=acme user=ada"), "order=7 request=1 tenant=acme user=own")
		s := w.only(w.Answer(parent, outcome, sets("stage=1"), requests(child, "request batch=2")))
		w.Ok(w.sees(s, "batch=2 tenant=acme user=ada"))
		w.finds("tenant=acme", 3, 1)
		w.finds("batch=2", 2, 2)
		w.finds("user=ada", 2, 0)
		for _, tag := range []string{"order=7", "request=1", "stage=1", "user=own"} {
			w.finds(tag, 1, 1)
		}
	}
}

func TestChildWithTooManyRunTagsIsRejected(t *testing.T) {
	const reason = "too many run tags: 9 (limit 8)"
	w := newWorld(t)
	next := w.only(w.Answer(w.start("F", "f", "", eight), suspended, requests(child, "i=1")))
	w.Answer(w.start("add", "m", "", eight), ok, requests(child, "i=1"))
	if turn, method := next.Turn.Turn.Inputs[0].Error, w.Get("m").Error; turn.GetMessage() != reason || method.GetMessage() != reason {
		t.Errorf("got %v and %v, want %q", turn, method, reason)
	}
	w.finds("i=1", 0, 0)
	w.Answer(w.start("add", "fits", "", eight), ok, requests(child, "a i=1"))
	w.finds("i=1", 1, 1)
}

func TestStepSeesItsParentsTagsAndTagsItsParent(t *testing.T) {
	const sent, inStep = "order=7 tenant=acme user=own", "order=7 tenant=acme user=block"
	w := newWorld(t)
	s := w.only(w.Answer(w.start("F", "f", "order=7 user=own", "tenant=acme"), suspended, sets("stage=1"), requests(step, "user=block")))
	for _, s := range []*messages.Start{s, slots.Leases(w.State, "")[0]} { // a new leader sends the second
		w.sees(s, inStep)
		w.want(slices.Concat(s.Tags, s.RunTags.Pairs), "order=7 user=own tenant=acme")
	}
	w.want(w.GetID(messages.CallIDFrom(s.Call)).SentTags(), inStep)
	turn := w.sees(w.only(w.Answer(s, ok, sets("stage=2"))), sent)
	turn = w.only(w.Answer(turn, suspended, func(c *messages.Complete) { c.Changes = &messages.Changes{ContinueAsNew: JSONArgs("1")} }))
	w.Answer(w.sees(turn, sent), messages.Outcome_STALLED, sets("stage=3"))
	w.want(w.Get("f").SetTags, "stage=2")
	w.finds("order=7", 1, 1)
	w.finds("stage=1", 0, 0)
}

func TestStepsOfAWorkflowInherit(t *testing.T) {
	w, m := newWorld(t), WorkflowOf(t, "run", `{"pipeline":["emit_one","fail"],"on_error":"fail"}`, "1")
	tagged(m.Call, "", "tenant=acme")
	s := w.only(w.Ok(w.sees(w.only(w.Do(m)), "tenant=acme")))
	w.sees(w.only(w.Answer(s, failed)), "tenant=acme")
	w.finds("tenant=acme", 5, 1)
}

func TestPublishedMessagesInherit(t *testing.T) {
	w, m := newWorld(t), PublishOf("p", "")
	w.Queue("fanout", "A")
	m.RunTags = runTags("tenant=acme")
	w.sees(w.only(w.Do(m)), "tenant=acme")
	w.finds("tenant=acme", 2, 2)
}

func TestRemindersInheritAndLaterMethodsDoNot(t *testing.T) {
	for level, want := range map[uint32]string{messages.Level070: "", messages.Level080: "region=eu tenant=acme"} {
		w := worldAt(t, level)
		reminder := &messages.Reminder{Method: "add", After: 1, Every: 1, RunTags: []string{"region=eu", "request"}}
		w.Commit(w.start("add", "ada", "order=7", "request=1 tenant=acme"), &messages.Changes{State: []byte("{}"), Reminders: []*messages.Reminder{reminder}})
		w.Ok(w.sees(w.After(1000)[0], want))
		w.Ok(w.sees(w.After(1000)[0], want))
		w.sees(w.Invoke("add", "ada", "later")[0], "")
		if level == messages.Level080 {
			w.finds("tenant=acme", 4, 1)
		}
	}
}

func TestReminderWithInvalidRunTagsFailsItsMethod(t *testing.T) {
	for _, changes := range []string{"flow.x=1", "a=1 a=2", "a=1 b=1 c=1 d=1 e=1 f=1 g=1 h=1"} {
		w := newWorld(t)
		w.Commit(w.start("add", "ada", "", "tenant=acme"), &messages.Changes{Reminders: []*messages.Reminder{{Method: "add", RunTags: strings.Fields(changes)}}})
		if c := w.Get("ada"); c.Error.GetType() != "bad_result" {
			t.Errorf("%s: the method is %s with %v", changes, c.State, c.Error)
		}
	}
}

func TestGateKeepsTheTagsOnWhichItsInputsAgree(t *testing.T) {
	w := newWorld(t)
	w.Link(Adder)
	first := ToGate("one", "one", "1")
	first.RunTags = tags.New([]string{"only=1", "tenant=acme", "user=ada"}, []string{"tenant=acme"})
	w.Do(first)
	if found := w.erasable("only=1"); len(found) != 1 || found[0].Ended {
		t.Errorf("an erasure finds %v, want the waiting message", found)
	}
	w.sees(w.only(w.Do(tagged(ToGate("two", "two", "2"), "", "region=eu tenant=acme"))), "tenant=acme")
	w.finds("tenant=acme", 1, 0)
}

func TestAPreviewOfARedriveCanFailACallThatFeedsAnotherGate(t *testing.T) {
	w := newWorld(t)
	w.Link(Adder+"; S RESULT T one; G RESULT T two", func(c *messages.ConfigureSocket) { c.GateTimeout = 5000 })
	w.Do(tagged(ToGate("one", "one", "1"), "", "tenant=acme"))
	w.Later(6 * Second)
	w.Ticks()
	w.Do(tagged(ToGate("two", "two", "2"), "", "tenant=other"))
	replies, err := partition.WouldRedrive(w.State, Partition, w.Now, &messages.RedriveDead{Ids: [][]byte{ID("one").Bytes()}})
	if err != nil || len(replies.Replies) != 1 || replies.Replies[0].GetError() != nil {
		t.Errorf("got %v and the error %v", replies, err)
	}
	w.WantGate("S", "one:0 two:1")
}

func TestRedriveKeepsTheSentTags(t *testing.T) {
	for _, socket := range []string{"A", "F", "add"} {
		w := newWorld(t)
		w.Answer(w.start(socket, "a", "order=7", "tenant=acme"), failed, sets("stage=1"))
		w.sees(w.only(w.Do(&messages.RedriveDead{Ids: [][]byte{ID("a").Bytes()}})), "order=7 tenant=acme")
	}
}

func TestResentKeyKeepsTheFirstTags(t *testing.T) {
	w := newWorld(t)
	w.start("A", "a", "", "tenant=acme")
	w.Do(tagged(EnqueueOf("A", "a"), "try=2", "tenant=acme"))
	w.Refuse(messages.Conflict, "other run tags", tagged(EnqueueOf("A", "a"), "", "tenant=other"))
	w.finds("tenant=acme", 1, 1)
	w.finds("try=2", 0, 0)
	w.finds("tenant=other", 0, 0)
}

func TestCachedFunctionSeesAndPassesOnOnlyItsRunTags(t *testing.T) {
	for _, kind := range []messages.RequestKind{child, step} {
		w := newWorld(t)
		w.Socket("F", durably, KeyedBy(&messages.KeyRules{Cache: 1000}))
		turn := w.sees(w.start("F", "f", "order=7", "tenant=acme"), "tenant=acme")
		w.Socket("F", durably)
		s := w.sees(w.only(w.Answer(turn, suspended, requests(kind, "own=1"))), "own=1 tenant=acme")
		w.sees(w.only(w.Ok(s)), "tenant=acme")
	}
}

func TestCachedCallFromBeforeTheUpgradeSeesNoTagsAndPassesNoneOn(t *testing.T) {
	for _, kind := range []messages.RequestKind{child, step} {
		w := worldAt(t, messages.Level070)
		w.Socket("F", durably, KeyedBy(&messages.KeyRules{Cache: 1000}))
		turn := w.sees(w.start("F", "f", "order=7", "tenant=acme"), "")
		w.Do(&messages.SetFeatureLevel{Level: messages.Level080})
		w.Socket("F", durably)
		s := w.sees(w.only(w.Answer(turn, suspended, requests(kind, "own=1"))), "own=1")
		w.sees(w.only(w.Ok(s)), "")
		w.finds("tenant=acme", 1, 1)
	}
}

func TestWhichAttemptsCommitTheirTags(t *testing.T) {
	for _, socket := range []string{"A", "add"} {
		for outcome, n := range map[messages.Outcome]int{ok: 1, failed: 1, messages.Outcome_TIMEOUT: 1, messages.Outcome_CRASH: 0, messages.Outcome_RELEASED: 0} {
			w := newWorld(t)
			w.Answer(w.start(socket, "a", "", ""), outcome, sets("stage=1"))
			w.finds("stage=1", n, n)
		}
		w := newWorld(t)
		cancelled, lost := w.start(socket, "cancelled", "", ""), w.start(socket, "lost", "", "")
		w.Cancel("cancelled")
		w.Answer(cancelled, messages.Outcome_RELEASED, sets("stage=cancelled flow.x=1"))
		w.Do(&messages.EndSession{Session: lost.Session})
		w.Answer(lost, ok, sets("stage=lost"))
		w.finds("stage=cancelled", 1, 1)
		w.finds("stage=lost", 0, 0)
	}
}

func TestHistoryNotesTheTagsThatCannotBeSet(t *testing.T) {
	for _, c := range []struct{ first, second, want, note string }{
		{eight, "i=1 a=2", "a=2" + eight[3:], "these were not set: i"},
		{eight, "i=1 a", eight[4:] + " i=1", ""},
		{"a=1", "tenant=other b=1", "a=1 b=1", "cannot change tag tenant"},
		{"a=1", "order", "a=1", "cannot change tag order"},
		{"a=1", "tenant=acme a", "", ""},
		{"a=1", "flow.draft=true =1 b=\x00 a=" + strings.Repeat("x", 127), "a=1", "an invalid tag was not set"},
	} {
		w := newWorld(t)
		s := w.only(w.Answer(w.start("F", "f", "order=7", "tenant=acme"), suspended, sets(c.first), requests(step, "")))
		w.Answer(s, ok, sets(c.second))
		w.want(w.Get("f").SetTags, c.want)
		if w.wantNote("f", c.note); c.note == "" && slices.Contains(Events(w.Get("f")), "tags") {
			t.Errorf("%q is valid, but left a note", c.second)
		}
	}
}

func TestCallsWithEqualTagsShareABlockAndLeaveNoIndexEntries(t *testing.T) {
	w := newWorld(t)
	w.Socket("A", Keeping(&messages.Retention{Calls: 1}))
	all := Sends("A", strings.Fields("a b c d e f g h i j k l m")...)
	for i, e := range all {
		tagged(e.(*messages.Enqueue), fmt.Sprint("order=", i/4), fmt.Sprint("tenant=", i/6))
	}
	batch := BatchOf("A", "batch", 3)
	batch.RunTags = runTags("tenant=1")
	w.Entry(append(all, batch)...)
	if blocks := w.Kept("b/"); blocks != 5 {
		t.Errorf("got %d blocks, want 5", blocks)
	}
	w.finds("tenant=1", 9, 9)
	w.finds("order=1", 4, 4)
	for n := range 16 {
		w.Answer(slots.Leases(w.State, "")[0], ok, sets(fmt.Sprint("n=", n)))
		w.finds(fmt.Sprint("n=", n), 1, 1)
	}
	w.Later(1_000_000)
	w.Ok(w.start("A", "untagged", "", ""))
	w.After(3600_000_000)
	if left := w.Kept(stateindex.Tags); left != 0 {
		t.Errorf("%d index entries are left", left)
	}
}

// Replicas of the previous release must store the same state.
func TestNothingNewIsStoredBelowTheLevel(t *testing.T) {
	w := worldAt(t, messages.LevelRunTags-1)
	w.Socket("C", durably, KeyedBy(&messages.KeyRules{Cache: 1000}))
	for socket, visible := range map[string]string{"F": "order=7", "C": ""} {
		turn := w.sees(w.start(socket, socket, "order=7", ""), visible)
		s := w.sees(w.only(w.Answer(turn, suspended, sets("stage=1"), requests(step, ""))), visible)
		w.want(w.GetID(messages.CallIDFrom(s.Call)).Step.Closure.Tags, "")
		if c := w.Get(socket); c.HidesTags || len(c.SetTags) > 0 {
			t.Errorf("the record has new fields: %v", c)
		}
	}
	if w.Entry(tagged(EnqueueOf("A", "a"), "order=7", ""), tagged(EnqueueOf("A", "b"), "order=7", "")); w.Kept("b/") != 0 {
		t.Error("tagged calls share a block")
	}
}
