package durable_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

const day = 24 * 3600 * Second

// wantNothingAfterRetention lets all ended calls age out, and checks that nothing of them remains.
func (w world) wantNothingAfterRetention() {
	w.T.Helper()
	w.After(31 * day)
	for range 40 {
		w.After(Second)
	}
	want(w.T, "keys of journals, inboxes and large values", w.Kept("J/")+w.ValueKeys(), 0)
}

func TestContinueAsNewStartsAnEmptyRoundOnCurrentCode(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), &messages.Changes{Requests: []*messages.Request{submit(1, "A")}, More: true, Deadline: w.Now + Second})
	old := w.child("f", 1)
	w.deploy("c2")
	w.suspend(w.turn("f"), &messages.Changes{ContinueAsNew: JSONArgs("2")})
	s := w.turn("f")
	want(t, "round", fmt.Sprintf("%d %d %d %s %s", s.Turn.Round, s.Turn.Turn.Number, s.Turn.Tag, s.Commit, s.Arguments.Positional), "1 1 0 c2 [2]")
	want(t, "seed", bytes.Equal(s.Turn.Seed, messages.Seed(ID("f"), 1)), true)
	want(t, "entries", w.Kept("J/e/"), 1) // the arguments

	w.suspend(s, sends(submit(1, "A")))
	w.fail(old)
	w.wantSuspended("f")
	w.WantDead("boom")
	w.Ok(w.child("f", 1))
	w.turn("f", `1 "done"`)
}

func TestContinueAsNewKeepsUnreadEventsInOrder(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), awaits("go", "go", "go"))
	for i := 1; i <= 4; i++ {
		w.Do(answerOf("f", "go", fmt.Sprint(i), fmt.Sprint(i)))
		if i == 2 {
			w.suspend(w.turn("f", "go 1"), awaits("go", "go"))
		}
	}
	// Answer 2 is in the turn, answer 3 is pending, and answer 4 is in the inbox.
	w.suspend(w.turn("f", "go 2"), &messages.Changes{ContinueAsNew: JSONArgs("2"), Unread: refs(2, 2, 99)})
	w.suspend(w.turn("f"), awaits("go", "go", "go", "go"))
	w.turn("f", "go 2", "go 3", "go 4")
}

func TestContinueAsNewKeepsAPendingCancellation(t *testing.T) {
	w := newWorld(t)
	first := w.begin("f")
	w.Cancel("f")
	w.suspend(first, &messages.Changes{ContinueAsNew: JSONArgs("1")})
	w.suspend(w.turn("f", "cancel"), &messages.Changes{ContinueAsNew: JSONArgs("2"), Unread: refs(1)})
	w.suspend(w.turn("f", "cancel"), &messages.Changes{ContinueAsNew: JSONArgs("3")}) // the function has handled it
	w.turn("f")
}

func TestJournalKeepsLargeValuesUntilItIsDropped(t *testing.T) {
	w := newWorld(t)
	w.Socket("A", Keeping(&messages.Retention{Age: 1}))
	result, answer, argument := LargeText("result"), LargeText("answer"), LargeText("argument")
	w.suspend(w.begin("f"), sends(submit(1, "A")))
	w.Answer(w.child("f", 1), messages.Outcome_OK, func(c *messages.Complete) { c.Result = w.Put(result) })
	w.Do(answerOf("f", "go", "1", string(w.Put(answer))))
	w.After(day)
	w.After(day)
	want(t, "the child is retained", w.Kept("c/"), 1)
	want(t, "the result is stored", w.HasValue(result), true)

	w.suspend(w.leased(ID("f")), &messages.Changes{ContinueAsNew: JSONArgs(string(w.Put(argument)))})
	w.Ok(w.turn("f"))
	w.After(day)
	want(t, "stored values", fmt.Sprint(w.HasValue(result), w.HasValue(answer), w.HasValue(argument)), "false true true")
	w.wantNothingAfterRetention()
}

func TestJournalsAndInboxesNameTheirBlobs(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), sends(submit(1, "A")))
	w.Answer(w.child("f", 1), messages.Outcome_OK, func(c *messages.Complete) { c.Result = []byte(w.Blob("result")) })
	w.Do(answerOf("f", "go", "1", w.Blob("answer")))
	w.WantBlobs("f", "result", "answer")
	w.suspend(w.leased(ID("f")), &messages.Changes{ContinueAsNew: JSONArgs(w.Blob("argument"))})
	w.Ok(w.turn("f"))
	w.WantBlobs("f", "argument", "answer")

	step := Starts(w.Do(WorkflowOf(t, "tree", twoEvents, "0")))[0]
	w.Do(answerOf("tree", "go", "1", w.Blob("first")))
	w.Do(answerOf("tree", "go", "2", w.Blob("second")))
	w.WantBlobs("tree", "first", "second")
	w.Ok(step)
	w.WantBlobs("tree", "first", "second")
	w.wantNothingAfterRetention()
}

// fill runs turns that return the same kind of changes until the call stalls. It skips the invariant
// checks between turns, and returns the first turn that was told to continue as new.
func (w world) fill(s *messages.Start, changes func(*messages.Start) *messages.Changes) (warned uint32) {
	machine := &partition.Machine{Group: Partition}
	for {
		if s.Turn.Turn.ShouldContinue && warned == 0 {
			warned = s.Turn.Turn.Number
		}
		c, _ := messages.NewCommand(&messages.Complete{Session: s.Session, Slot: s.Slot, Call: s.Call, Attempt: s.Attempt, Outcome: messages.Outcome_SUSPENDED, Changes: changes(s)})
		over := kv.NewOverlay(w.State)
		w.Index++
		r, err := machine.Apply(over, w.Index, w.Now, c)
		if err != nil {
			w.T.Fatal(err)
		}
		w.State.Commit(over)
		if len(Starts(r)) == 0 {
			return warned
		}
		s = Starts(r)[0]
	}
}

// rejected returns changes with requests that fail immediately with a message.
func rejected(count uint32, message string) func(*messages.Start) *messages.Changes {
	return func(s *messages.Start) *messages.Changes {
		c := &messages.Changes{}
		for i := range count {
			c.Requests = append(c.Requests, &messages.Request{Number: (s.Turn.Turn.Number-1)*count + i + 1, Digest: make([]byte, 16),
				Rejected: &messages.Failure{Type: messages.FailureDenied, Message: message}})
		}
		return c
	}
}

func TestFullJournalStallsUntilTheFunctionContinuesAsNew(t *testing.T) {
	w := newWorld(t)
	want(t, "first warned turn", w.fill(w.begin("f"), rejected(250, "")), 81) // a turn adds 501 entries
	w.wantStalled("f", "turn 101: the journal is full (limit 50000")
	w.resume("f")
	w.suspend(w.leased(ID("f")), &messages.Changes{ContinueAsNew: JSONArgs("1")})
	if n := w.Kept("J/e/"); n < 20_000 {
		t.Fatalf("one command deleted all but %d entries", n)
	}
	w.Ticks()
	want(t, "entries", w.Kept("J/e/"), 1)
}

func TestJournalIsLimitedInBytesAndDroppedInSteps(t *testing.T) {
	w := newWorld(t)
	warned := w.fill(w.begin("f"), rejected(16, strings.Repeat("x", 15<<10)))
	w.wantStalled("f", "the journal is full (limit 64 MiB)")
	j := w.journal("f")
	if percent := 100 * warned / j.TotalTurns; percent < 79 || percent > 81 || j.NextTurn > 8 {
		t.Errorf("turn %d of %d was warned, and the second page starts at turn %d", warned, j.TotalTurns, j.NextTurn)
	}
	w.force("f")
	w.After(8 * day)
	if _, _, err := partition.Journal(w.State, &messages.GetJournalRequest{Id: ID("f").String()}, w.Now); err == nil || !strings.Contains(err.Error(), "no longer stored") {
		t.Errorf("a journal that is partly deleted: %v", err)
	}
	w.wantNothingAfterRetention()
}
