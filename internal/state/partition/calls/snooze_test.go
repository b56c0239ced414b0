package calls_test

import (
	"fmt"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func snoozeFor(w *World, s *messages.Start, millis int64, pause string) []*messages.Start {
	w.T.Helper()
	return Starts(w.Answer(s, messages.Outcome_EXCEPTION, func(c *messages.Complete) {
		c.Snooze, c.Log, c.Changes = &messages.Snooze{After: millis, Pause: pause}, []byte("closed"), &messages.Changes{State: []byte(`{"n":1}`)}
	}))
}

func TestSnoozeUsesNoRetryAndKeepsTheActor(t *testing.T) {
	w := outageWorld(t)
	w.Method("add", messages.FunctionKind_FUNCTION_METHOD)
	s := w.Invoke("add", "ada", "a")[0]
	w.Invoke("add", "ada", "b")
	for n := range uint32(4) {
		w.WantStarted(snoozeFor(w, s, 0, ""))
		equal(t, "cause", w.Get("a").Cause, partition.Snoozed)
		wantProblems(w, "")
		w.WantStarted(w.After(Second/10 - 1))
		s = w.One(w.After(1), "ada")
		equal(t, "snoozes, tries and state", fmt.Sprint(s.Snoozes, s.Tries, len(s.State)), fmt.Sprint(n+1, 0, 0))
	}
	raise(w, s, "Down")
	w.Waits("a", "retry in 1 s")
}

func TestInvalidSnoozeFailsTheCall(t *testing.T) {
	for after, pause := range map[int64]string{-1: "", messages.MaxCallDelay.Milliseconds() + 1: "", 1: "all"} {
		w := outageWorld(t)
		snoozeFor(w, w.Send("A", "a")[0], after, pause)
		equal(t, "error", w.Is("a", IsFailed).Error.Type, messages.FailureBadResult)
	}
}

func TestSnoozeIsAnExceptionBelowItsLevel(t *testing.T) {
	w := repairWorld(t, messages.LevelStalls-1)
	snoozeFor(w, w.Send("A", "a")[0], 1, "")
	equal(t, "tries", w.Get("a").Tries, 1)
}

func TestCanarySeesNeitherAFailureNorAHangInASnooze(t *testing.T) {
	w := outageWorld(t)
	serveCommit(w, "c1", func(c *messages.ConfigureProcessor) {
		c.Canary = &messages.CanaryRoute{Id: 1, Share: 100, Code: &messages.Code{Commit: "c2"}}
	})
	counts := func() string {
		f := partition.CanaryCounts(w.State, "P", w.Now).Functions[0]
		return fmt.Sprint(f.NewStarted, f.NewCalls, f.NewFailures)
	}
	snoozeFor(w, w.Send("A", "a")[0], 1, "")
	equal(t, "started, ended and failed", counts(), "0 0 0")
	raise(w, w.After(Second)[0], "Down")
	equal(t, "started, ended and failed", counts(), "1 1 1")
}

func TestManySnoozesAreReportedAndTakeNoSpace(t *testing.T) {
	w := outageWorld(t)
	s := w.Send("A", "a")[0]
	sizeAfter := func(snoozes uint32) (size int) {
		for s.Snoozes < snoozes {
			snoozeFor(w, s, 0, "")
			s = w.After(Second / 10)[0]
		}
		for key, value := range w.State.Scan(nil, []byte{0xff}) {
			size += len(key) + len(value)
		}
		return size
	}
	reported := func() uint32 { return partition.Activity(w.State, &messages.ActivityQuery{}, w.Now)[0].Snoozes }
	small, last := sizeAfter(100), uint32(10_000)
	equal(t, "reported snoozes", reported(), 0)
	if testing.Short() {
		last = messages.ManySnoozes + 1
	}
	large := sizeAfter(last)
	if t.Logf("%d bytes after 100 snoozes, and %d after %d", small, large, last); large*10 > small*11 {
		t.Error("the state has grown by more than a tenth")
	}
	equal(t, "reported snoozes", reported(), last)
	w.Ok(s)
	w.Send("A", "b")
	equal(t, "reported snoozes", reported(), 0)
}
