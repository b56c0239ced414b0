package outline

import (
	"maps"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

func read(t *testing.T, document string) *tree.Part {
	t.Helper()
	root, err := tree.Read([]byte(document))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// shows compares the lines below the title with the expected text.
func shows(t *testing.T, r *Run, root *tree.Part, path, want string) *messages.WorkflowInfo {
	t.Helper()
	info, err := r.Outline(root, path)
	if err != nil {
		t.Fatal(err)
	}
	if got := "\n" + strings.Join(info.Lines[1:], "\n"); got != want {
		t.Errorf("path %q is%s\nand should be%s", path, got, want)
	}
	return info
}

func runOf(calls []*messages.CallInfo) *Run {
	r := NewRun(&messages.CallInfo{Id: "w"})
	r.Add(calls...)
	return r
}

func TestWorkflowIsShownAsItsTree(t *testing.T) {
	root := read(t, `{"funnel": ["a", {"map": "b"}], "target": {"pipeline": ["c", "d", "d", "d", "d", "d"]}}`)
	broken := &messages.Failure{Type: "ValueError", Message: "no\nmore"}
	r := runOf([]*messages.CallInfo{
		{Id: "1", Flowparent: "w", Path: "0", State: "finished", Started: 1000, Finished: 3000},
		{Id: "2", Flowparent: "w", Path: "1.0", State: "finished", Started: 1000},
		{Id: "7", Flowparent: "w", Path: "1.2", State: "finished"},
		{Id: "3", Flowparent: "w", Path: "1.1", State: "failed", Error: broken},
		{Id: "4", Flowparent: "w", Path: "target.0", State: "running", Waiting: "running on node a"},
		{Id: "5", Flowparent: "other", Path: "target.1", State: "finished"},
		{Id: "6", Flowparent: "w", Plug: "p", State: "failed", Error: broken},
	})
	r.ToCome = map[string]uint32{"1": 97}
	r.AskProgress(func(string) *messages.Progress { return &messages.Progress{Done: 3, Total: 9} })
	info := shows(t, r, root, "", `
├ 0     a  finished in 2ms
├ 1     map b  1 finished, 1 taken over, 1 failed, 97 to come
│ 1.1   failed: ValueError: no  (flowcli task show 3)
└ target pipeline
  ├ target.0 c  running on node a; 3 of 9 done
  └ target.1 d  not begun, and so 4 more, up to target.5`)
	if len(info.Parts) != 9 || !maps.Equal(info.Parts[1].Counts, map[string]uint32{"finished": 1, "taken over": 1, "failed": 1, "to come": 97}) {
		t.Errorf("its parts are %v", info.Parts)
	}
	shows(t, r, root, "1.2", "\n└ 1.2   b  taken over")
	shows(t, r, root, "target.3", "\n└ target.3 d  not begun")
	for _, path := range []string{"2", "1.3", "1.", ".", "0.0", "0.or_else", "target.-1"} {
		if _, err := r.Outline(root, path); err == nil {
			t.Errorf("there is a part %q", path)
		}
	}
}

func TestReturnedWorkflowsStepsStaySeparate(t *testing.T) {
	shows(t, runOf([]*messages.CallInfo{
		{Id: "1", Flowparent: "w", Path: "0", State: "running", Workflow: "x"},
		{Id: "x", Flowparent: "1", Path: "0", State: "running", IsWorkflow: true},
		{Id: "2", Flowparent: "x", Path: "1", State: "running"},
	}), read(t, `{"pipeline": ["a", "b"]}`), "", `
├ 0     a  running, by a workflow of its own  (flowcli workflow show x)
└ 1     b  not begun`)
}

func TestAMemberThatIsAWorkflowCountsOnce(t *testing.T) {
	root := read(t, `{"map": {"run": "a", "or_else": "b"}}`)
	r := runOf([]*messages.CallInfo{
		{Id: "m", Flowparent: "w", Path: "0", State: "running", IsWorkflow: true},
		{Id: "1", Flowparent: "m", Path: "0", State: "cancelled"},
		{Id: "2", Flowparent: "m", Path: "0.or_else", State: "queued"},
	})
	shows(t, r, root, "", "\n└       map a  1 running")
	shows(t, r, root, "0", "\n└ 0     a  cancelled\n  └ 0.or_else b  queued")
}

func TestEventsShowTheirOutcome(t *testing.T) {
	r := NewRun(&messages.CallInfo{Id: "w", Finished: 1, Awaits: []*messages.Awaited{{Event: "seen", Path: "3"}},
		Events: []*messages.Event{{Name: "answered", Note: "approved was refused: too late by ada"}, {Name: "answered", Note: "all paid by ada"}}})
	shows(t, r, read(t, `{"parallel": [{"event": "approved"}, {"event": "all paid"}, {"event": "sent"}, {"event": "seen"}]}`), "", `
├ 0     event approved  refused by ada: too late
├ 1     event all paid  answered by ada
├ 2     event sent  not answered
└ 3     event seen  waits for an answer: flowcli workflow answer w seen`)
}

func TestPlanShowsEveryPart(t *testing.T) {
	plan := Plan("nightly", read(t, `{"pipeline": [{"map": {"pipeline": ["a"]}}, {"run": "b", "or_else": "c"}], "on_error": "d"}`))
	want := `workflow nightly
├ 0     map
│ └ 0.*   pipeline
│   └ 0.*.0 a
├ 1     b
│ └ 1.or_else c
└ on_error d`
	if got := strings.Join(plan.Lines, "\n"); got != want {
		t.Errorf("it is\n%s\nand should be\n%s", got, want)
	}
}

// TestALoopIsShownByItsLatestRound checks that past rounds are neither kept nor counted.
func TestALoopIsShownByItsLatestRound(t *testing.T) {
	calls := []*messages.CallInfo{
		{Id: "head", Flowparent: "w", Path: "0", State: "running", Workflow: "r2"},
		{Id: "r1", Flowparent: "head", Path: "0", State: "finished", IsWorkflow: true, Round: 1, Joined: "head"},
		{Id: "s1", Flowparent: "r1", Path: "1", State: "finished", Round: 1, Joined: "head"},
		{Id: "r2", Flowparent: "head", Path: "0", State: "running", IsWorkflow: true, Round: 2},
	}
	r := runOf(calls)
	shows(t, r, read(t, `{"pipeline": ["poll", "fetch"]}`), "", `
├ 0     poll  running, in round 2 of its loop  (flowcli workflow show head)
└ 1     fetch  not begun`)
	if r.Counted != 2 {
		t.Errorf("%d calls are counted", r.Counted)
	}
	r = NewRun(calls[1])
	r.Add(calls...)
	shows(t, r, read(t, `{"pipeline": [{"sleep": 60}, "poll"]}`), "", `
├ 0     sleep 1m  over
└ 1     poll  finished, on to round 2  (flowcli workflow show head)`)
}

func TestTheAnswerToOneOfTwoEqualEventsNamesItsPart(t *testing.T) {
	r := NewRun(&messages.CallInfo{Id: "w", Awaits: []*messages.Awaited{{Event: "ok", Path: "0"}, {Event: "ok", Path: "1"}}})
	if _, text := (&drawing{Run: r}).answered("ok", "1"); !strings.HasSuffix(text, "answer w ok --path 1") {
		t.Errorf("it says %q", text)
	}
}

func TestPartsWithoutACallSayWhy(t *testing.T) {
	r := runOf([]*messages.CallInfo{
		{Id: "1", Flowparent: "w", Path: "4.0", State: "finished", IsWorkflow: true, Events: []*messages.Event{{Name: "taken"}}},
		{Id: "2", Flowparent: "w", Path: "4.1", State: "finished", IsWorkflow: true},
	})
	r.Again, r.Live, r.Skipped, r.ToCome = true, true, map[string]bool{"0": true}, map[string]uint32{"5": 0, "5.1": 0}
	root := read(t, `{"pipeline": [{"pipeline": ["a", {"event": "e"}]}, "b", {"event": "f"}, {"sleep": 1}, {"map": {"pipeline": ["c"]}},
		{"parallel": [{"sleep": 2}, {"sleep": 3}]}, {"sleep": 4}, "d"]}`)
	info := shows(t, r, root, "", `
├ 0     pipeline
│ ├ 0.0   a  skipped
│ └ 0.1   event e  skipped
├ 1     b  no record kept
├ 2     event f  taken over
├ 3     sleep 1s  over
├ 4     map  1 taken over, 1 finished
├ 5     parallel
│ ├ 5.0   sleep 2s  over
│ └ 5.1   sleep 3s  sleeping
├ 6     sleep 4s  not begun
└ 7     d  not begun`)
	around := map[string]string{}
	for _, p := range info.Parts {
		if p.Kind == "pipeline" || p.Kind == "parallel" || p.Kind == "map" {
			around[p.Path] = p.State
		}
	}
	if !maps.Equal(around, map[string]string{"0": "skipped", "4": "finished", "5": ""}) {
		t.Errorf("parts with others in them are %v", around)
	}
	shows(t, r, root, "4.0.0", "\n└ 4.0.0 c  taken over")
}

func TestRefusalShowsUserAndReason(t *testing.T) {
	for note, want := range map[string]string{"  by ada ": "refused by ada", " sent by post by ada ": "refused by ada: sent by post"} {
		if got := refusal(note); got != want {
			t.Errorf("%q is told as %q", note, got)
		}
	}
}

func TestAnAnswerCountsForOneEvent(t *testing.T) {
	r := NewRun(&messages.CallInfo{Id: "w", Events: []*messages.Event{{Name: "answered", Note: "ok by ada"}, {Name: "answered", Note: "ok by bob"}}})
	r.Live, r.ToCome = true, map[string]uint32{"2": 0}
	shows(t, r, read(t, `{"pipeline": [{"event": "ok"}, {"event": "ok"}, {"sleep": 1}, {"event": "ok"}]}`), "", `
├ 0     event ok  answered by ada
├ 1     event ok  answered by bob
├ 2     sleep 1s  sleeping
└ 3     event ok  not begun`)
	r.ToCome = nil
	shows(t, r, read(t, `{"pipeline": [{"map": "a"}, {"event": "ok"}, "b"]}`), "1", "\n└ 1     event ok  answered by ada")
}

func TestStepsAreNotCutSilently(t *testing.T) {
	r := runOf([]*messages.CallInfo{{Id: "1", Flowparent: "w", Path: "0", State: "finished"}})
	r.CutAt = 1
	if steps, err := r.Steps(""); err == nil {
		t.Errorf("got %v, want an error", steps)
	}
}

func TestDurationOfADurableStepCoversAllItsTurns(t *testing.T) {
	const second, durable = 1_000_000, messages.FunctionKind_FUNCTION_DURABLE
	for want, call := range map[string]*messages.CallInfo{" in 1s": {}, " in 9s": {Kind: durable}, " in 6s": {Kind: durable, NotBefore: 4 * second}} {
		call.State, call.Received, call.Started, call.Finished = "finished", second, 9*second, 10*second
		if got := stepOf(call).detail; got != want {
			t.Errorf("%v: got %q, want %q", call, got, want)
		}
	}
}
