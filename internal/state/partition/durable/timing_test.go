package durable_test

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestOnlyTheLatestDeadlineWakesACall(t *testing.T) {
	for name, test := range map[string]struct{ next, wakes int64 }{
		"kept":      {10, 10},
		"renewed":   {20, 20},
		"shortened": {5, 5},
		"removed":   {0, 0},
	} {
		w := newWorld(t)
		start, next := w.Now, &messages.Changes{}
		if test.next != 0 {
			next.Deadline = start + test.next*Second
		}
		w.suspend(w.begin("f"), &messages.Changes{Deadline: start + 10*Second, More: true})
		w.suspend(w.turn("f"), next)
		var woke int64
		for second := int64(1); second <= 25 && woke == 0; second++ {
			if len(w.After(Second)) > 0 {
				woke = second
			}
		}
		want(t, name, woke, test.wakes)
	}
}

func TestCallsWithEqualDeadlinesHaveSeparateTimers(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"f", "g", "h"} {
		w.suspend(w.begin(name), &messages.Changes{Deadline: w.Now + Second})
	}
	w.force("g")
	w.WantStarted(w.After(Second), "f", "h")
}

func TestEqualRequestsGetSeparateCallsAndResults(t *testing.T) {
	w := newWorld(t)
	second := submit(1, "A")
	second.Number, second.Ordinal = 2, 1
	w.suspend(w.begin("f"), sends(submit(1, "A"), second))
	w.fail(w.child("f", 2))
	w.suspend(w.turn("f", "2 boom"), nil)
	w.Ok(w.child("f", 1))
	w.turn("f", `1 "done"`)
}

func TestResultThatArrivesAfterADeadlineGoesToTheNextTurn(t *testing.T) {
	w := newWorld(t)
	w.suspend(w.begin("f"), &messages.Changes{Requests: []*messages.Request{submit(1, "A")}, Deadline: w.Now + Second})
	w.After(Second)
	w.Ok(w.child("f", 1))
	w.suspend(w.turn("f"), sends(cancelOf(2, 1))) // the function has timed out, and cancels the finished call
	w.turn("f", `1 "done"`)
	want(t, "state of the child", w.GetID(w.childID("f", 1)).State, IsFinished)
}

func TestTurnThatSucceedsAfterItsTimeoutIsIgnored(t *testing.T) {
	w := newWorld(t)
	late := w.begin("f")
	w.end(late, messages.Outcome_TIMEOUT, nil)
	want(t, "stale while stalled", w.suspend(late, sends(submit(1, "A"))).Reply.GetCompleted().Stale, true)
	w.resume("f")
	want(t, "stale after the resume", w.Ok(late).Reply.GetCompleted().Stale, true)
	want(t, "turns", w.journal("f").TotalTurns, 0)
	w.Ok(w.turn("f"))
	w.Is("f", IsFinished)
}

func TestInputsAboveTheLimitGoToASecondTurn(t *testing.T) {
	w := newWorld(t)
	s := w.begin("f")
	w.Cancel("f") // one input more than the limit
	first := w.One(Starts(w.suspend(s, rejected(messages.MaxTurnInputs, "")(s))), "f")
	want(t, "inputs of the first turn", len(first.Turn.Turn.Inputs), messages.MaxTurnInputs)
	w.suspend(first, nil)
	w.turn("f", fmt.Sprint(messages.MaxTurnInputs, " denied"))
}

func TestRetentionKeepsASuspendedCallAndWhatItHasReceived(t *testing.T) {
	w := newWorld(t)
	brief := Keeping(&messages.Retention{Age: 1})
	w.Socket("A", brief)
	w.Socket("F", durably, brief)
	w.suspend(w.begin("f"), sends(submit(1, "A")))
	w.pause("f")
	w.Ok(w.child("f", 1))
	w.Do(answerOf("f", "go", "1", "1"))
	w.After(31 * day)
	w.After(day)
	_, kept := partition.GetCall(w.State, w.childID("f", 1), false, w.Now)
	want(t, "the child is retained", kept, false)
	w.resume("f")
	w.suspend(w.turn("f", `1 "done"`), awaits("go"))
	w.Ok(w.turn("f", "go 1"))
	w.wantNothingAfterRetention()
}

func TestChildThatOutlivesItsDeletedParentKeepsItsCodeAndCanFail(t *testing.T) {
	w := newWorld(t)
	w.Socket("F", durably, Keeping(&messages.Retention{Age: 1}))
	w.Commit(w.begin("f"), sends(submit(1, "A")))
	child := w.child("f", 1)
	w.deploy("c2")
	w.After(day)
	w.After(day)
	w.Gone("f")
	w.wantPins("c1:1")
	w.fail(child)
	w.WantDead("boom")
	w.wantPins("")
}

func TestRetentionWaitsUntilAllChildrenAreCancelled(t *testing.T) {
	const turns = 5
	w := newWorld(t)
	w.Socket("F", durably, Keeping(&messages.Retention{Age: 1}))
	s := w.begin("f")
	for turn := range uint32(turns) {
		c := &messages.Changes{More: true}
		for i := range uint32(messages.MaxRequests) {
			c.Requests = append(c.Requests, submit(turn*messages.MaxRequests+i+1, "far"))
		}
		s = Starts(w.suspend(s, c))[0]
	}
	w.suspend(s, awaits("go"))
	w.force("f")
	w.After(day) // the call expires between two steps of the cancellation
	want(t, "cancellations", len(mail[*messages.Cancel](w)), turns*messages.MaxRequests)
	w.wantNothingAfterRetention()
}
