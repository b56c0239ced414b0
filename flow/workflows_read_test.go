package flow

import (
	"bytes"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func worldAt(t *testing.T, level uint32) *world {
	w := workflowWorld(t)
	w.do(&messages.SetFeatureLevel{Level: level})
	w.grant("a/1", "s", 3)
	return w
}

func (w *world) gives(s *messages.Start, result string) []*messages.Start {
	return starts(w.answer(s, messages.Outcome_OK, func(c *messages.Complete) { c.Result = []byte(result) }))
}

func (w *world) standing(members bool, known messages.Known) *messages.WorkflowStanding {
	w.t.Helper()
	standing, err := Workflow(w.state, &messages.WorkflowQuery{Id: id("run").Bytes(), Members: members, Known: known})
	if err != nil {
		w.t.Fatal(err)
	}
	return standing
}

func TestProgressCountsTheStepsThatAreKnown(t *testing.T) {
	w := worldAt(t, messages.FeatureLevel)
	next := starts(w.do(workflowOf(t, "run", `{"pipeline": ["emit_one", {"map": "emit_one", "concurrency": 1},
		{"parallel": [{"pipeline": ["emit_one", "emit_one"]}, {"run": "emit_one", "or_else": "emit_two"}], "concurrency": 1}]}`, "1")))
	for done, total := range []uint64{5, 7, 7, 7, 7, 7, 7} {
		got := w.standing(false, nil)
		if got.Progress.Done != uint64(done) || got.Progress.Total != total || done == 1 && got.ToCome["1"] != 2 {
			t.Errorf("after %d steps it stands %v, want a total of %d", done, got, total)
		}
		next = w.gives(next[0], "[1,2,3]")
	}
}

func TestMembersAreThereBeforeTheirListEnds(t *testing.T) {
	w := worldAt(t, messages.FeatureLevel)
	members := starts(w.do(workflowOf(t, "run", `{"pipeline": [{"pipeline": []}, {"map": "emit_one", "timeout": "1h"}]}`, "[1,2,3]")))
	w.gives(members[2], "3.0")
	w.gives(members[1], "2")
	if got := w.standing(true, messages.Known{}.With(1)).Members; len(got) != 1 || got[0].Index != 2 || string(got[0].Value) != "3.0" {
		t.Errorf("beside member 1 there are %v", got)
	}
	w.do(&messages.Cancel{Call: id("run").Bytes()})
	if got := w.standing(true, nil).Members; len(got) != 3 || !bytes.Equal(got[2].Call, members[2].Call) {
		t.Errorf("after its end it names %v", got)
	}
}

func TestMembersOfAListThatMayBeReplacedAreNotTold(t *testing.T) {
	w := worldAt(t, messages.FeatureLevel)
	w.gives(starts(w.do(workflowOf(t, "run", `{"map": "emit_one", "or_else": "emit_two"}`, "[1,2]")))[0], "1")
	if got := w.standing(true, nil).Members; len(got) != 0 {
		t.Errorf("it tells %v", got)
	}
}

func TestAStepNamesTheCallWhoseResultCameIn(t *testing.T) {
	for _, level := range []uint32{messages.LevelStepOrigins - 1, messages.LevelStepOrigins} {
		w, run := worldAt(t, level), id("run").Bytes()
		first := starts(w.do(workflowOf(t, "run", `{"pipeline": ["emit_one", {"map": {"pipeline": ["emit_one"]}, "concurrency": 1}, "emit_one", {"event": "go"}, "emit_one"]}`, "1")))[0]
		one := w.gives(first, "[1,2]")[0]
		two := w.gives(one, "1")[0]
		joins := w.gives(two, "2")[0]
		w.gives(joins, "3")
		w.do(&messages.Steer{Workflow: run, Pause: true})
		w.do(&messages.Answer{Workflow: run, Event: "go"})
		last := append(starts(w.do(&messages.Steer{Workflow: run})), starts(w.do(&messages.Tick{}))...)[0]
		callOf := func(s *messages.Start) *messages.Call {
			c, _ := GetCall(w.state, messages.CallIDFrom(s.Call), false, 0)
			return c
		}
		for s, want := range map[*messages.Start][]byte{first: nil, one: first.Call, two: first.Call, joins: callOf(two).Flowparent, last: joins.Call} {
			if level < messages.LevelStepOrigins {
				want = nil
			}
			if c := callOf(s); !bytes.Equal(c.Taskparent, want) {
				t.Errorf("level %d: part %s names %x, want %x", level, c.Step.Path, c.Taskparent, want)
			}
		}
	}
}

func TestAFailureSaysWhereItsStepRan(t *testing.T) {
	failure := func(level uint32, document string) *messages.Failure {
		w := worldAt(t, level)
		w.answer(starts(w.do(workflowOf(t, "run", document, "[1]")))[0], messages.Outcome_BAD_RESULT, func(c *messages.Complete) {
			c.Failure = &messages.Failure{Type: "KeyError", Message: "'a'", Args: `["a"]`}
		})
		return w.ended("run").Error
	}
	const nested, before = `{"map": {"pipeline": ["fail"]}}`, messages.LevelStepOrigins - 1
	if f := failure(messages.LevelStepOrigins, nested); f.Attempt != 1 || f.Node == "" || f.Commit == "" || f.Args != `["a"]` {
		t.Errorf("it fails with %v", f)
	}
	// Replicas of the release before must come to the same state.
	if f := failure(before, nested); f.Attempt != 0 || f.Node+f.Commit+f.Args != "" {
		t.Errorf("below its level it fails with %v", f)
	}
	if f := failure(before, `{"map": "fail", "errors": "finish"}`); f.Message != "1 of 1 members failed: 0 KeyError: 'a'" {
		t.Errorf("below its level a list fails with %v", f)
	}
}
