package flow

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

func stepsOf(s []*messages.Start) (names []string) {
	for _, one := range s {
		names = append(names, strings.TrimPrefix(one.SocketName, "mod."))
	}
	return names
}

func (w *world) starts(s []*messages.Start, sockets ...string) []*messages.Start {
	w.t.Helper()
	if got := stepsOf(s); !slices.Equal(got, sockets) {
		w.t.Fatalf("%v begin, and %v should", got, sockets)
	}
	return s
}

func TestAPausedWorkflowBeginsNothing(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 3)
	first := w.starts(starts(w.do(workflowOf(t, "run", `{"pipeline":["emit_one",{"parallel":["emit_two",{"map":{"pipeline":["emit_one"]}}]}]}`, "[7]"))), "emit_one")
	w.do(&messages.Steer{Workflow: id("run").Bytes(), Pause: true, By: "ada"})
	if call := w.get("run"); !strings.HasPrefix(call.Waiting, "paused; ") || events(call)[1] != "paused" {
		t.Errorf("it waits for %q after %v", call.Waiting, events(call))
	}
	w.starts(starts(w.answer(first[0], messages.Outcome_OK, func(c *messages.Complete) { c.Result = []byte("[7]") })))
	w.ticks()
	w.later(hour)
	r := w.do(&messages.Steer{Workflow: id("run").Bytes()})
	w.play(effectsOf[*messages.Start](append(r.Effects, w.ticks()...)))
	if got := w.ended("run"); string(got.Result) != "[[7],[7]]" {
		t.Errorf("it is %s with %s %v", got.State, got.Result, got.Error)
	}
	if r := w.do(&messages.Steer{Workflow: id("run").Bytes(), Pause: true}); r.Reply.GetCall().Call.State != messages.CallState_FINISHED {
		t.Errorf("paused after its end, it is answered with %v", r.Reply)
	}
}

const hour = int64(time.Hour / time.Microsecond)

// TestTimeoutsStandStillInAPause: what is left of a part's time is left when it goes on.
func TestTimeoutsStandStillInAPause(t *testing.T) {
	w := workflowWorld(t)
	w.do(workflowOf(t, "run", `{"event":"approved","timeout":"2h"}`, "7"))
	w.later(hour)
	w.do(&messages.Steer{Workflow: id("run").Bytes(), Pause: true})
	w.later(10 * hour)
	w.ticks()
	w.do(&messages.Steer{Workflow: id("run").Bytes()})
	w.ticks()
	w.later(hour - 1)
	if w.ticks(); w.ended("run").Finished != 0 {
		t.Fatal("its time is over a microsecond too early")
	}
	w.later(1)
	if w.ticks(); w.ended("run").Error.GetType() != "timeout" {
		t.Errorf("then it is %v", w.ended("run"))
	}
}

func TestAnswersAreForOneEvent(t *testing.T) {
	w := workflowWorld(t)
	w.do(workflowOf(t, "run", `{"pipeline":[{"map":{"event":"approved","gives":"answer"}},{"event":"paid"}]}`, `["a","b"]`))
	run := id("run").Bytes()
	w.waits("run", "waits for an answer to approved; 0 steps ended, 2 under way")
	w.refuse(messages.Conflict, "2 parts wait for approved: 0.0, 0.1", &messages.Answer{Workflow: run, Event: "approved"})
	w.refuse(messages.Conflict, "it does not wait for paid now, but for approved", &messages.Answer{Workflow: run, Event: "paid"})
	w.do(&messages.Answer{Workflow: run, Event: "approved", Path: "0.1", Value: []byte("1")})
	w.do(&messages.Answer{Workflow: run, Event: "approved"})
	if page := ListCalls(w.state, &messages.ListCallsRequest{Awaiting: true}, nil, 0, w.now); page.Total != 1 || len(page.Calls) != 1 || page.Calls[0].Awaits[0].Event != "paid" {
		t.Errorf("of those that wait for an answer it lists %v", page)
	}
	w.do(&messages.Answer{Workflow: run, Event: "paid"})
	if got := w.ended("run"); string(got.Result) != "[null,1]" {
		t.Errorf("it is %s with %s", got.State, got.Result)
	}
	w.refuse(messages.Conflict, "it waits for no answer", &messages.Answer{Workflow: run, Event: "paid"})
	if page := ListCalls(w.state, &messages.ListCallsRequest{Awaiting: true}, nil, 0, w.now); page.Total != 0 || len(page.Calls) != 0 {
		t.Errorf("then it lists %v", page)
	}
}

// again runs a workflow again as a new one.
func (w *world) again(name, old, tree, input string, r *messages.Rerun) []*messages.Start {
	w.t.Helper()
	m := workflowOf(w.t, name, tree, input)
	m.Rerun = r
	r.Of = id(old).Bytes()
	return starts(w.do(m))
}

// TestOnlyTheFailedMembersRunAgain, of a list that goes on to its end; plugs do not fire for
// what is taken over, and no step is a dead letter.
func TestOnlyTheFailedMembersRunAgain(t *testing.T) {
	const tree = `{"pipeline":["emit_one",{"map":"fail","errors":"finish"},{"map":{"pipeline":["emit_two"]}},"fail"]}`
	w := workflowWorld(t)
	w.grant("a/1", "s", 9)
	var next []*messages.Start
	fails := func(these ...string) func(*messages.Start) {
		return func(s *messages.Start) {
			given := string(s.Arguments.Positional[0])
			if strings.TrimPrefix(s.SocketName, "mod.") == "fail" && slices.Contains(these, given) {
				next = append(next, starts(w.answer(s, messages.Outcome_BAD_RESULT))...)
				return
			}
			next = append(next, starts(w.answer(s, messages.Outcome_OK, func(c *messages.Complete) { c.Result = s.Arguments.Positional[0] }))...)
		}
	}
	var ran []string
	run := func(first []*messages.Start, each func(*messages.Start)) {
		ran = nil
		for next = first; len(next) > 0; {
			s := next[0]
			next = next[1:]
			ran = append(ran, strings.TrimPrefix(s.SocketName, "mod.")+string(s.Arguments.Positional[0]))
			each(s)
		}
	}
	run(starts(w.do(workflowOf(t, "first", tree, `[1,2,3]`))), fails("1", "3"))
	if got := w.ended("first"); got.Error.GetType() != "members_failed" || w.letter("first") == nil || len(DeadLetters(w.state, &messages.DeadQuery{Rows: 10}).Letters) != 1 {
		t.Fatalf("it ends with %v, and %v are dead letters", got.Error, DeadLetters(w.state, &messages.DeadQuery{Rows: 10}))
	}
	run(w.again("second", "first", tree, `[1,2,3]`, new(messages.Rerun)), fails("[1,2,3]"))
	if want := []string{"fail1", "fail3", "emit_two1", "emit_two2", "emit_two3", "fail[1,2,3]"}; !slices.Equal(ran, want) {
		t.Errorf("%v run again, and %v should", ran, want)
	}
	r := w.do(&messages.RedriveDead{Ids: [][]byte{id("second").Bytes()}})
	run(starts(r), fails())
	if want := []string{"fail[1,2,3]"}; !slices.Equal(ran, want) {
		t.Errorf("sent again, %v run, and %v should", ran, want)
	}
	third := messages.CallIDFrom(r.Reply.GetReplies().Replies[0].GetEnqueued().Id)
	if got := w.getID(third); string(got.Result) != "[1,2,3]" {
		t.Errorf("it gives %s", got.Result)
	}
	m := workflowOf(t, "fourth", tree, "")
	m.Rerun = &messages.Rerun{Of: id("nobody").Bytes()}
	w.refuse(messages.NotFound, "there is none", m)
}

// workflowAnswer is what a function gives that answers with a workflow.
func workflowAnswer(t testing.TB, tree string) func(*messages.Complete) {
	m := workflowOf(t, "answer", tree, "")
	text, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return func(c *messages.Complete) { c.Result, c.Workflow = nil, text }
}

func TestAFunctionAnswersWithAWorkflow(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 1)
	w.link("emit_one RESULT do_this")
	first := w.starts(w.send("emit_one", "call"), "emit_one")
	second := w.starts(starts(w.answer(first[0], messages.Outcome_OK, workflowAnswer(t, `{"run":"emit_two","args":[8]}`))), "emit_two")
	w.waits("call", "its function answered with workflow "+messages.CallIDFrom(w.get("call").Workflow).String())
	third := w.starts(starts(w.answer(second[0], messages.Outcome_OK, func(c *messages.Complete) { c.Result = []byte("9") })), "do_this")
	if got := w.is("call", isFinished); string(got.Result) != "9" || string(third[0].Arguments.Positional[0]) != "9" {
		t.Errorf("it gives %s, and its plug carries %s", got.Result, third[0].Arguments.Positional)
	}
	w.ok(third[0])

	first = w.send("emit_one", "failing")
	second = starts(w.answer(first[0], messages.Outcome_OK, workflowAnswer(t, `"emit_two"`)))
	w.answer(second[0], messages.Outcome_BAD_RESULT, func(c *messages.Complete) { c.Failure = &messages.Failure{Type: "KeyError"} })
	if got := w.is("failing", isFailed); got.Error.Type != "KeyError" || !bytes.Equal(second[0].Call, callIn(t, got.Error.Call)) {
		t.Errorf("it fails with %v", got.Error)
	}

	first = w.send("emit_one", "stopped")
	second = starts(w.answer(first[0], messages.Outcome_OK, workflowAnswer(t, `"emit_two"`)))
	r := w.do(&messages.Cancel{Call: id("stopped").Bytes()})
	if stops := effectsOf[*messages.Abort](r.Effects); len(stops) != 1 || !bytes.Equal(stops[0].Call, second[0].Call) {
		t.Errorf("when it is cancelled, %v are stopped", stops)
	}
	w.ok(second[0])

	first = w.send("emit_one", "other")
	second = starts(w.answer(first[0], messages.Outcome_OK, workflowAnswer(t, `"emit_two"`)))
	w.do(&messages.Cancel{Call: w.get("other").Workflow})
	w.is("other", isCancelled)
	w.ok(second[0])
}

func callIn(t *testing.T, text string) []byte {
	t.Helper()
	id, err := messages.ParseCallID(text)
	if err != nil {
		t.Fatal(err)
	}
	return id.Bytes()
}

// TestFunctionsThatAnswerWithThemselvesComeToAnEnd: each one is a step of the one before.
func TestFunctionsThatAnswerWithThemselvesComeToAnEnd(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 1)
	deep := &messages.BeginStep{Call: enqueueOf("emit_one", "call"), Step: &messages.Step{Workflow: 1, Hops: messages.MaxHops - 1}}
	deep.Call.Flowparent = messages.NewCallID("far", 5, 0).Bytes()
	last := starts(w.answer(starts(w.do(deep))[0], messages.Outcome_OK, workflowAnswer(t, `"emit_one"`)))
	if more := starts(w.answer(last[0], messages.Outcome_OK, workflowAnswer(t, `"emit_one"`))); len(more) > 0 {
		t.Errorf("%v begin still", stepsOf(more))
	}
	if got := w.is("call", isFailed); got.Error.Type != "too_deep" {
		t.Errorf("it fails with %v", got.Error)
	}
}

func TestAStepTriesAgainAsItSays(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 1)
	first := starts(w.do(workflowOf(t, "run", `{"run":"emit_one","retries":1,"retry_delay":0,"timelimit":"3s","no_retry":["KeyError"]}`, "7")))
	if first[0].Timelimit != 3000 {
		t.Errorf("an attempt may take %d ms", first[0].Timelimit)
	}
	fail := func(kind string) func(*messages.Complete) {
		return func(c *messages.Complete) { c.Failure = &messages.Failure{Type: kind} }
	}
	second := w.starts(starts(w.answer(first[0], messages.Outcome_EXCEPTION, fail("ValueError"))), "emit_one")
	if w.answer(second[0], messages.Outcome_EXCEPTION, fail("ValueError")); w.ended("run").Error.GetType() != "ValueError" {
		t.Errorf("after two tries it is %v", w.ended("run"))
	}
	first = starts(w.do(workflowOf(t, "other", `{"run":"emit_one","retries":1,"no_retry":["KeyError"]}`, "7")))
	if w.answer(first[0], messages.Outcome_EXCEPTION, fail("KeyError")); w.ended("other").Error.GetType() != "KeyError" {
		t.Errorf("after an error that is final it is %v", w.ended("other"))
	}
}

func TestAWorkflowIsRefusedWhileTheMailboxIsFullThatItBeginsWith(t *testing.T) {
	w := workflowWorld(t)
	w.socket("emit_one", func(c *messages.ConfigureSocket) { c.MaxLength = 1 })
	w.send("emit_one", "a")
	w.refuse(messages.Exhausted, "its mailbox is full", workflowOf(t, "run", `{"pipeline":[{"parallel":["emit_two","emit_one"]}]}`, "7"))
	w.do(workflowOf(t, "run", `{"pipeline":["emit_two","emit_one"]}`, "7"))
}

// TestARerunNeedsTheResultsBeforeIt: where retention has dropped one, it names the part that works.
func TestARerunNeedsTheResultsBeforeIt(t *testing.T) {
	const tree = `{"pipeline":["emit_one","emit_two","fail"]}`
	w := workflowWorld(t)
	w.grant("a/1", "s", 9)
	runs := func(s []*messages.Start) (ran []string) {
		for len(s) > 0 {
			one := s[0]
			outcome := messages.Outcome_OK
			if ran = append(ran, strings.TrimPrefix(one.SocketName, "mod.")); ran[len(ran)-1] == "fail" {
				outcome = messages.Outcome_BAD_RESULT
			}
			s = append(s[1:], starts(w.answer(one, outcome, func(c *messages.Complete) { c.Result = []byte("7") }))...)
		}
		return ran
	}
	runs(starts(w.do(workflowOf(t, "first", tree, "7"))))
	w.socket("emit_two", func(c *messages.ConfigureSocket) { c.Retention = &messages.Retention{Age: 1} })
	w.later(2 * hour)
	w.ticks()
	m := workflowOf(t, "second", tree, "7")
	m.Rerun = &messages.Rerun{Of: id("first").Bytes()}
	w.refuse(messages.Gone, "the result of part 1 is not kept any more", m)
	from := func(part uint32) *messages.Rerun { return &messages.Rerun{From: []*messages.Place{{Part: part}}} }
	if ran := runs(w.again("third", "first", tree, "7", from(2))); !slices.Equal(ran, []string{"emit_two", "fail"}) {
		t.Errorf("from there on, %v run", ran)
	}
	given := from(3)
	given.Input = []byte("8")
	if ran := runs(w.again("fourth", "first", tree, "7", given)); !slices.Equal(ran, []string{"fail"}) {
		t.Errorf("with a value for the last part, %v run", ran)
	}
}

// TestACancelledMemberIsNamed: one that is a workflow itself, too.
func TestACancelledMemberIsNamed(t *testing.T) {
	for _, member := range []string{`"emit_one"`, `{"pipeline":["emit_one","emit_two"]}`} {
		w := workflowWorld(t)
		w.do(&messages.SetFeatureLevel{Level: messages.LevelMembers})
		w.grant("a/1", "s", 1)
		first := starts(w.do(workflowOf(t, "run", `{"map":`+member+`,"errors":"collect"}`, "[7]")))
		cancelled := first[0].Call
		if around := w.getID(messages.CallIDFrom(first[0].Call)).Flowparent; !bytes.Equal(around, id("run").Bytes()) {
			cancelled = around
		}
		w.do(&messages.Cancel{Call: cancelled})
		var got []struct {
			Error struct{ Type, Path, Call string }
		}
		if err := json.Unmarshal(w.ended("run").Result, &got); err != nil {
			t.Fatal(err)
		}
		if e := got[0].Error; e.Type != "cancelled" || e.Path != "0" || e.Call != messages.CallIDFrom(cancelled).String() {
			t.Errorf("of the member %s it says %+v", member, e)
		}
	}
}

func TestARerunNeedsNothingOfAPartThatWasReplaced(t *testing.T) {
	const tree = `{"pipeline":["fail","emit_one"],"or_else":"emit_two"}`
	w := worldAt(t, messages.FeatureLevel)
	help := starts(w.answer(starts(w.do(workflowOf(t, "first", tree, "7")))[0], messages.Outcome_BAD_RESULT))
	w.answer(help[0], messages.Outcome_BAD_RESULT)
	w.starts(w.again("second", "first", tree, "7", &messages.Rerun{}), "emit_two")
}
