package flow

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/flow/call"
	"github.com/elasticcode/flow/flow/retention"
	"github.com/elasticcode/flow/flow/workflow"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
	"github.com/elasticcode/flow/messages/tree/treetest"
	"github.com/elasticcode/flow/outbox"
)

// workflowOf is the command that starts a tree whose sockets are all in this partition.
func workflowOf(t testing.TB, name, text, input string) *messages.StartWorkflow {
	t.Helper()
	root, err := tree.Read([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	m := &messages.StartWorkflow{Name: root.Name, Call: enqueueOf(messages.WorkflowSocket, name)}
	m.Parts, m.OnError = root.Numbered()
	for _, p := range m.Parts {
		if p.Kind == messages.PartKind_PART_STEP {
			p.Socket, p.Partition = p.Name, uint32(partitionOfTests)
		}
	}
	m.Call.Arguments = jsonArgs(text)
	if input != "" {
		m.Call.Arguments.Positional = append(m.Call.Arguments.Positional, []byte(input))
	}
	return m
}

func workflowWorld(t testing.TB) *world {
	w := newWorld(t)
	w.do(&messages.SetFeatureLevel{Level: messages.LevelWorkflows})
	for _, name := range []string{"do_something", "do_this", "emit_one", "emit_two", "add_two", "fail"} {
		w.socket(name)
	}
	return w
}

// play runs what was started by what the example functions do, until nothing is left.
func (w *world) play(started []*messages.Start) { w.playAs(treetest.Call, started) }

func (w *world) playAs(f treetest.Function, started []*messages.Start) {
	w.t.Helper()
	for len(started) > 0 {
		s := started[0]
		started = started[1:]
		named := map[string]json.RawMessage{}
		for _, n := range s.Arguments.Named {
			named[n.Name] = n.Value
		}
		var positional []json.RawMessage
		for _, a := range s.Arguments.Positional {
			positional = append(positional, a)
		}
		result, failed := f(strings.TrimPrefix(s.SocketName, "mod."), positional, named)
		var r messages.Result
		if failed == nil {
			r = w.answer(s, messages.Outcome_OK, func(c *messages.Complete) { c.Result = result })
		} else {
			r = w.answer(s, messages.Outcome_BAD_RESULT, func(c *messages.Complete) {
				c.Failure = &messages.Failure{Type: failed.Type, Message: failed.Message}
			})
		}
		started = append(started, starts(r)...)
	}
}

// playOut goes on with answers to events, and time that passes, until a workflow has ended.
func (w *world) playOut(name string, f treetest.Function) {
	w.t.Helper()
	for w.ended(name).Finished == 0 {
		var answered []*messages.Start
		answers := 0
		for _, e := range workflow.Awaits(w.state, w.ended(name).Seq) {
			m := &messages.Answer{Workflow: id(name).Bytes(), Event: e.Event, Path: e.Path}
			value, failed := f(treetest.Event+e.Event, nil, nil)
			switch {
			case failed == treetest.Never:
				continue
			case failed != nil:
				m.Refuse, m.Reason = true, failed.Message
			default:
				m.Value = value
			}
			answered = append(answered, starts(w.do(m))...)
			answers++
		}
		if answers == 0 {
			next, ok := NextTimer(w.state)
			if !ok {
				w.t.Fatalf("%s waits for nothing", name)
			}
			w.now = max(w.now, next)
			answered = starts(w.do(&messages.Tick{}))
		}
		w.playAs(f, answered)
	}
}

func (w *world) ended(name string) *messages.Call {
	w.t.Helper()
	place, ok := call.Find(w.state, id(name))
	if !ok {
		w.t.Fatalf("%s is not there", name)
	}
	rec := call.At(w.state, place)
	call.Fill(w.state, rec)
	return rec.Call
}

func TestWorkflowsOfTheGoldenFile(t *testing.T) {
	for _, c := range treetest.Read(t, "../messages/tree/testdata/trees.json").Cases {
		t.Run(c.Name, func(t *testing.T) {
			w := workflowWorld(t)
			w.do(&messages.SetFeatureLevel{Level: messages.FeatureLevel})
			w.grant("a/1", "s", 3)
			w.playAs(c.Call, starts(w.do(workflowOf(t, "run", string(c.Tree), string(c.Input)))))
			w.playOut("run", c.Call)
			switch got := w.ended("run"); {
			case c.Error != nil:
				if f := got.Error; f == nil || f.Type != c.Error.Type || f.Message != c.Error.Message || f.Path != c.Error.Path || got.State != messages.CallState_FAILED {
					t.Errorf("it is %s with %v, and should fail with %+v", got.State, f, c.Error)
				}
			case got.State != messages.CallState_FINISHED || !treetest.Same(t, got.Result, c.Result):
				t.Errorf("it is %s with %s %v, and should give %s", got.State, got.Result, got.Error, c.Result)
			}
		})
	}
}

func TestTheNextStepBeginsInTheCommandThatEndsTheOneBefore(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 1)
	first := starts(w.do(workflowOf(t, "run", `{"pipeline":["emit_one","emit_two"]}`, "7")))
	if len(first) != 1 {
		t.Fatalf("%d calls begin with the workflow, and one should", len(first))
	}
	second := starts(w.answer(first[0], messages.Outcome_OK, func(c *messages.Complete) { c.Result = []byte("8") }))
	if len(second) != 1 || string(second[0].Arguments.Positional[0]) != "8" || !bytes.Equal(second[0].Tracking, id("run").Bytes()) {
		t.Fatalf("then %v begins, and should with 8, in the run of the workflow", second)
	}
	if got := w.ended("run"); got.State != messages.CallState_QUEUED {
		t.Errorf("it is %s while a step runs", got.State)
	}
	w.ok(second[0])
	if got := w.ended("run"); got.State != messages.CallState_FINISHED || string(got.Result) != `"done"` {
		t.Errorf("it is %s with %s", got.State, got.Result)
	}
}

func TestWorkflowSentAgainIsTheSame(t *testing.T) {
	w := workflowWorld(t)
	w.do(workflowOf(t, "run", `"emit_one"`, "7"))
	again := w.do(workflowOf(t, "run", `"emit_one"`, "7"))
	if !again.Reply.GetEnqueued().Duplicate || Count(w.state, "emit_one").Queued != 1 {
		t.Errorf("it is answered with %v, and %d steps wait", again.Reply, Count(w.state, "emit_one").Queued)
	}
	other := workflowOf(t, "run", `"emit_two"`, "7")
	other.Call.Content = []byte("other")
	w.refuse(messages.Conflict, "other content", other)
}

func TestWorkflowsAreRefusedUntilAllNodesKnowThem(t *testing.T) {
	w := newWorld(t)
	w.refuse(messages.Unavailable, "has not heard yet", workflowOf(t, "run", `"A"`, ""))
}

func TestCancelEndsAllThatIsUnderWay(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 2)
	begun := starts(w.do(workflowOf(t, "run", `{"parallel":[{"map":{"pipeline":["emit_one","emit_one"]},"over":[1,2,3]},"emit_two"]}`, "")))
	r := w.do(&messages.Cancel{Call: id("run").Bytes(), Reason: "enough"})
	if got := w.ended("run"); got.State != messages.CallState_CANCELLED {
		t.Errorf("it is %s", got.State)
	}
	aborts := 0
	for _, e := range r.Effects {
		if _, ok := e.(*messages.Abort); ok {
			aborts++
		}
	}
	if aborts != len(begun) || Count(w.state, "emit_one").Queued+Count(w.state, "emit_two").Queued != 0 {
		t.Errorf("%d of %d running steps are stopped, and %v wait", aborts, len(begun), Count(w.state, "emit_one"))
	}
}

func TestAFailureStopsTheOthersAndBeginsOnError(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 2)
	begun := starts(w.do(workflowOf(t, "run", `{"parallel":["emit_one","emit_one","emit_two"],"on_error":"do_this"}`, "1")))
	r := w.answer(begun[0], messages.Outcome_BAD_RESULT, func(c *messages.Complete) { c.Failure = &messages.Failure{Type: "KeyError", Message: "x"} })
	got := w.ended("run")
	if got.State != messages.CallState_FAILED || got.Error.Path != "0" || got.Error.Call != messages.CallIDFrom(begun[0].Call).String() {
		t.Errorf("it is %s with %v", got.State, got.Error)
	}
	told := starts(r)
	if len(told) != 1 || told[0].SocketName != "mod.do_this" || !bytes.Contains(told[0].Arguments.Positional[0], []byte(`"type":"KeyError"`)) {
		t.Errorf("then %v begins, and should do_this with the failure", told)
	}
	w.answer(begun[1], messages.Outcome_OK) // late: it changes nothing
}

// TestStepsElsewhere: a step of another partition is a message there and one back.
func TestStepsElsewhere(t *testing.T) {
	w := workflowWorld(t)
	m := workflowOf(t, "run", `{"pipeline":["far","emit_one"]}`, "7")
	m.Parts[1].Partition = 5
	w.do(m)
	begin := w.sent(5).(*messages.BeginStep)
	if string(begin.Call.Arguments.Positional[0]) != "7" || messages.CallIDFrom(begin.Call.Id).Partition() != 5 {
		t.Fatalf("partition 5 is told %v", begin)
	}
	w.do(&messages.EndedStep{Step: begin.Step, Call: begin.Call.Id, State: messages.CallState_FINISHED, Result: []byte("8")})
	w.do(&messages.EndedStep{Step: begin.Step, Call: begin.Call.Id, State: messages.CallState_FINISHED, Result: []byte("9")})
	w.play(w.grant("a/1", "s", 1))
	if got := w.ended("run"); string(got.Result) != "8" {
		t.Errorf("it gives %s", got.Result)
	}

	begin.Call.Id = id("step").Bytes()
	begin.Call.Socket, begin.Call.Flowparent = "emit_two", messages.NewCallID("far", 5, 0).Bytes()
	w.play(starts(w.do(begin)))
	if back := w.sent(5).(*messages.EndedStep); !proto.Equal(back.Step, begin.Step) || string(back.Result) != "7" {
		t.Errorf("partition 5 is told back %v", back)
	}
	begin.Call.Id, begin.Call.Socket = id("other").Bytes(), "gone"
	w.do(begin)
	if back := w.sent(5).(*messages.EndedStep); back.Error.GetType() != "no_socket" {
		t.Errorf("of a socket that is gone partition 5 is told %v", back)
	}
}

// TestDroppedWorkflowsLeaveNothing: retention takes the tree along.
func TestDroppedWorkflowsLeaveNothing(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 2)
	w.play(starts(w.do(workflowOf(t, "run", `{"map":{"pipeline":["emit_one"]}}`, "[1,2]"))))
	w.later(retention.KeepAge.Microseconds() + second)
	w.do(&messages.Tick{})
	for k := range w.state.Scan([]byte("w/"), []byte("w0")) {
		t.Errorf("%q is left", k)
	}
}

// sent is the last message to another partition.
func (w *world) sent(to messages.GroupID) (last proto.Message) {
	w.t.Helper()
	for m := range outbox.PendingTo(w.state, to) {
		var err error
		if last, err = m.Command.Decode(); err != nil {
			w.t.Fatal(err)
		}
	}
	return last
}

// TestAFailedWorkflowIsSentAgain: from its beginning, with what came in.
func TestAFailedWorkflowIsSentAgain(t *testing.T) {
	w := workflowWorld(t)
	w.grant("a/1", "s", 1)
	begun := starts(w.do(workflowOf(t, "run", `{"map":{"pipeline":["emit_one"]}}`, "[7]")))
	w.answer(begun[0], messages.Outcome_BAD_RESULT)
	member := w.ended("run").Error
	r := w.do(&messages.RedriveDead{Ids: [][]byte{id("run").Bytes()}})
	w.play(starts(r))
	again := messages.CallIDFrom(r.Reply.GetReplies().Replies[0].GetEnqueued().Id)
	place, _ := call.Find(w.state, again)
	rec := call.At(w.state, place)
	if call.Fill(w.state, rec); string(rec.Result) != "[7]" || member == nil {
		t.Errorf("sent again it is %s with %s", rec.State, rec.Result)
	}
}

func TestTheFirstOfTwoFailuresIsTold(t *testing.T) {
	w := worldAt(t, messages.FeatureLevel)
	members, batch := starts(w.do(workflowOf(t, "run", `{"map": "fail"}`, "[1,2]"))), &messages.CompleteBatch{}
	for _, s := range []*messages.Start{members[1], members[0]} {
		batch.Completes = append(batch.Completes, &messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_BAD_RESULT})
	}
	w.do(batch)
	if f := w.ended("run").Error; f.GetPath() != "1" {
		t.Errorf("it fails with %v", f)
	}
}
