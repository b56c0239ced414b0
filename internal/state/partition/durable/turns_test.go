package durable_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestFunctionSubmitsSleepsAndFinishes(t *testing.T) {
	w := newWorld(t)
	first := w.begin("f")
	if turn := first.Turn; turn.Turn.Number != 1 || turn.Turn.Time != w.Now || turn.Tag != 0 || !bytes.Equal(turn.Seed, messages.Seed(ID("f"), 0)) {
		t.Fatalf("the first turn is %v", turn)
	}
	w.suspend(first, &messages.Changes{Requests: []*messages.Request{submit(1, "A")}, Runtime: "python 3.11", Version: 1, Line: "shop.py:7"})
	w.Waits("f", "waiting for mod.A (shop.py:7)")
	want(t, "child", w.childID("f", 1), messages.ChildID(ID("f"), first.Turn.Seed, submit(1, "A").Digest, 0, Partition))

	w.Ok(w.child("f", 1))
	second := w.turn("f", `1 "done"`)
	want(t, "tag", second.Turn.Tag, first.Attempt)
	want(t, "runtime", second.Turn.Runtime, "python 3.11")
	w.suspend(second, &messages.Changes{Deadline: w.Now + 60*Second})
	want(t, "until", w.explain("f").Until, w.Now+60*Second)

	w.WantStarted(w.After(60*Second - 1))
	w.Commit(w.One(w.After(1), "f"), &messages.Changes{})
	c := w.Is("f", IsFinished)
	want(t, "events", strings.Join(Events(c), " "), "received prerun postrun")
	want(t, "entries", w.journal("f").Entries, 5)
	w.wantPins("")
}

func TestOnlyAColdSlotGetsTheHistory(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "A")))
	warm := w.One(Starts(w.Ok(w.child("f", 1))), "f")
	want(t, "history for the same slot", len(warm.Turn.History), 0)

	w.Do(&messages.Grant{Session: "a/1", Slot: "s", Processor: "P", Commit: "c1", Node: "a"})
	w.Grant("b/1", "s", 1)
	cold := w.One(Starts(w.suspend(warm, &messages.Changes{More: true})), "f")
	if h := cold.Turn.History; len(h) != 2 || h[0].Requests[0].Arguments != nil || fmt.Sprint(describe(h[1].Inputs)) != `[1 "done"]` {
		t.Fatalf("the history for another slot is %v", h)
	}
	if !proto.Equal(w.leased(ID("f")), cold) {
		t.Errorf("a new leader sends %v, want %v", w.leased(ID("f")), cold)
	}
}

func TestInputDuringATurnStartsTheNextTurn(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "A"), submit(2, "A")))
	w.Ok(w.child("f", 1))
	w.Ok(w.child("f", 2))
	w.suspend(w.turn("f", `1 "done"`), nil)
	w.turn("f", `2 "done"`)
}

func TestRepeatedTurnHasTheSameInputsAndTime(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "A"), submit(2, "A")))
	w.Ok(w.child("f", 1))
	before := w.turn("f", `1 "done"`)
	w.Later(Second)
	w.Ok(w.child("f", 2))
	w.Answer(before, messages.Outcome_CRASH)
	w.deploy("c1")
	after := w.turn("f", `1 "done"`)
	want(t, "time", after.Turn.Turn.Time, before.Turn.Turn.Time)

	want(t, "stale", w.suspend(before, sends(submit(3, "A"))).Reply.GetCompleted().Stale, true)
	w.suspend(after, nil)
	want(t, "tag", w.turn("f", `2 "done"`).Turn.Tag, after.Attempt)
}

func TestDeadlineThatPassesDuringATurnWakesTheCall(t *testing.T) {
	w := newWorld(t)
	deadline := w.Now + Second
	w.suspend(w.begin("f"), &messages.Changes{Requests: []*messages.Request{submit(1, "A")}, Deadline: deadline})
	w.Ok(w.child("f", 1))
	w.After(Second)
	w.suspend(w.turn("f", `1 "done"`), &messages.Changes{Deadline: deadline})
	want(t, "time", w.turn("f").Turn.Turn.Time, deadline)
}

func TestTimersDoNotOvertakeInputsThatAreLeftOver(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "A"), submit(2, "A")))
	w.Do(&messages.Steer{Workflow: ID("f").Bytes(), Pause: true})
	arrived := w.Now
	for request := uint32(1); request <= 2; request++ {
		w.Answer(w.child("f", request), messages.Outcome_OK, func(c *messages.Complete) { c.Result = fmt.Appendf(nil, "%q", strings.Repeat("x", 200<<10)) })
	}
	w.Later(Second)
	first := w.One(Starts(w.Do(&messages.Steer{Workflow: ID("f").Bytes()})), "f")
	want(t, "inputs", len(first.Turn.Turn.Inputs), 1)
	want(t, "time", first.Turn.Turn.Time, arrived)
	want(t, "time of the next turn", w.One(Starts(w.suspend(first, nil)), "f").Turn.Turn.Time, w.Now)
}

func TestRequestThatCannotBeSentGetsAFailure(t *testing.T) {
	w := newWorld(t)
	denied, unresolved := submit(1, "A"), submit(2, "")
	denied.Rejected, denied.Awaited = &messages.Failure{Type: messages.FailureDenied, Message: "no permission"}, false
	w.suspend(w.begin("f"), sends(denied, unresolved, submit(3, "deleted")))
	w.turn("f", "1 denied", "2 bad_result", "3 no_socket")
	want(t, "note", w.Get("f").Events[2].Note, "mod.A: no permission")
}

func TestExceptionFailsTheCallWithoutRetries(t *testing.T) {
	w := newWorld(t)
	w.Socket("F", durably, func(c *messages.ConfigureSocket) { c.Retries = Int32(3) })
	w.end(w.begin("f"), messages.Outcome_EXCEPTION, sends(submit(1, "A")))
	w.Is("f", IsFailed)
	w.WantDead("exception: it went wrong")

	w.Ok(w.child("f", 1))
	want(t, "outcomes after the end", fmt.Sprint(describe(w.journal("f").Pending)), `[1 "done"]`)
}

func TestChildInAnotherPartition(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "far"), submit(2, "far"), cancelOf(3, 2)))
	sent := mail[*messages.SendCall](w)
	want(t, "calls", len(sent), 2)
	want(t, "calls of the run in flight", partition.ListCalls(w.State, &messages.ListCallsRequest{Tracking: ID("f").String()}, nil, 0, w.Now).UnderWay, 2)
	want(t, "pin", sent[0].Step.Commit, "")
	want(t, "cancelled", messages.CallIDFrom(mail[*messages.Cancel](w)[0].Call), w.childID("f", 2))

	ended := &messages.EndedStep{Step: sent[0].Step, Call: sent[0].Call.Id, Parent: ID("f").Bytes(), State: IsFailed, Error: &messages.Failure{Type: "boom"}}
	w.Do(ended)
	w.Do(ended)
	w.Commit(w.turn("f", "1 boom"), &messages.Changes{Orphans: refs(1, 1, 2, 9)})
	want(t, "pending", len(w.journal("f").Pending), 0)
	want(t, "orphans", len(mail[*messages.Orphan](w)), 1)
}

func TestChildThatIsAWorkflowCanBeAnswered(t *testing.T) {
	w := newWorld(t)
	r := submit(1, "")
	r.Kind, r.Arguments = messages.RequestKind_REQUEST_WORKFLOW, nil
	r.Workflow, _ = proto.Marshal(WorkflowOf(t, "unused", `{"event": "go", "gives": "answer"}`, "1"))
	w.suspend(w.begin("f"), sends(r))
	w.Do(&messages.Answer{Workflow: w.childID("f", 1).Bytes(), Event: "go", Id: "1", Value: []byte("42")})
	w.turn("f", "1 42")
}

func TestFailureThatNobodySawIsADeadLetter(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "A"), submit(2, "A"), submit(3, "A"), submit(4, "A")))
	w.fail(w.child("f", 1))
	w.fail(w.child("f", 2))
	w.suspend(w.turn("f", "1 boom"), nil)
	last := w.turn("f", "2 boom")
	w.fail(w.child("f", 3))
	w.WantDead()

	w.Commit(last, &messages.Changes{Orphans: refs(2)})
	w.WantDead("boom", "boom") // the runner listed request 2, and no turn received request 3
	w.fail(w.child("f", 4))
	w.WantDead("boom", "boom", "boom")
	w.Do(&messages.Orphan{Call: w.childID("f", 4).Bytes()})
	want(t, "dead letters", partition.Kept(w.State).Dead, 3)
}

func TestTurnsShareOneLog(t *testing.T) {
	w := newWorld(t)
	s := w.begin("f")
	for i := range 20 {
		s = Starts(w.Answer(s, messages.Outcome_SUSPENDED, func(c *messages.Complete) {
			c.Changes, c.Log = &messages.Changes{More: true}, fmt.Append(nil, i%10)
		}))[0]
	}
	want(t, "log", string(w.Get("f").Log), "01234567890123456789")
	w.Answer(s, messages.Outcome_EXCEPTION, func(c *messages.Complete) {
		c.Changes, c.Log = &messages.Changes{}, bytes.Repeat([]byte("x"), messages.MaxLog-1)
	})
	want(t, "log of the dead letter", len(w.Letter("f").Call.Log), messages.MaxLog)
	logs := partition.Logs(w.State, ID("f"), 0)
	if len(logs) != 1 || logs[0].Attempt != 21 || len(logs[0].Text) != messages.MaxLog || logs[0].Text[:2] != "9x" {
		t.Errorf("the call has %d logs, and the first is of attempt %d with %d bytes", len(logs), logs[0].Attempt, len(logs[0].Text))
	}
}

func TestJournalIsReadInPages(t *testing.T) {
	w := newWorld(t)
	s := w.begin("f")
	for range 5 {
		s = Starts(w.suspend(s, &messages.Changes{More: true}))[0]
	}
	for _, row := range []struct {
		from        uint32
		rows        int32
		count, next uint32
	}{{0, 0, 5, 0}, {0, 2, 2, 3}, {4, 2, 2, 0}, {9, 0, 0, 0}, {0, -1, 0, 1}} {
		j, c, err := partition.Journal(w.State, &messages.GetJournalRequest{Id: ID("f").String(), FromTurn: row.from, Rows: row.rows}, w.Now)
		if err != nil || len(j.Turns) != int(row.count) || j.NextTurn != row.next || j.TotalTurns != 5 || c.State != IsRunning {
			t.Errorf("%+v: got %v, %v", row, j, err)
		}
	}
	w.Send("A", "plain")
	if _, _, err := partition.Journal(w.State, &messages.GetJournalRequest{Id: ID("plain").String()}, w.Now); err == nil || !strings.Contains(err.Error(), "not durable") {
		t.Errorf("the journal of a plain call: %v", err)
	}
}
