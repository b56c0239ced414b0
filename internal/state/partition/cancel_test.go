package partition_test

import (
	"testing"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

func TestCancelledCallThatWaitsNeverRuns(t *testing.T) {
	w := NewWorld(t)
	w.Send("A", "a", "b")
	r := w.Cancel("a")
	if c := r.Reply.GetCall().Call; c.State != IsCancelled {
		t.Errorf("answered %v", c)
	}
	if e := EffectsOf[*messages.Ended](r.Effects); len(e) != 1 || e[0].Call.State != IsCancelled {
		t.Errorf("effects %v", r.Effects)
	}
	w.WantStarted(w.Grant("n1/1", "0", 2), "b")
	if c := w.Is("a", IsCancelled); c.Events[1].Name != "cancel" || c.Events[1].Note != "not needed" {
		t.Errorf("call is %v", c)
	}
}

func TestCancelOfAnEndedCallChangesNothing(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n1/1", "0", 1)
	w.Ok(w.One(w.Send("A", "a"), "a"))
	before := w.State.Clone()
	r := w.Cancel("a")
	if c := r.Reply.GetCall().Call; c.State != IsFinished || string(c.Result) != `"done"` || len(r.Effects) != 0 {
		t.Errorf("answered %v", r)
	}
	Same(t, before, w.State)
}

func TestCancelOfARunningCallFreesTheSlotWhenItHasStopped(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n1/1", "0", 1)
	s := w.One(w.Send("A", "a", "b"), "a")
	r := w.Cancel("a")
	aborts := EffectsOf[*messages.Abort](r.Effects)
	if len(aborts) != 1 || aborts[0].Slot != "0" || aborts[0].Attempt != 1 || len(Starts(r)) != 0 {
		t.Fatalf("effects %v", r.Effects)
	}
	w.Is("a", IsCancelled)
	w.Is("b", IsQueued)
	r = w.Answer(s, messages.Outcome_RELEASED, func(c *messages.Complete) { c.Log = []byte("half way") })
	if c := r.Reply.GetCompleted(); !c.Stale || c.State != IsCancelled {
		t.Errorf("answered %v", c)
	}
	w.One(Starts(r), "b")
	if c := w.Is("a", IsCancelled); c.HasResult || string(c.Log) != "half way" {
		t.Errorf("call is %v", c)
	}
}

func TestWorkerKilledForACancelChargesNobody(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n1/1", "0", 2)
	s := w.Send("A", "a", "b")
	w.Cancel("a")
	if r := w.Answer(s[0], messages.Outcome_CRASH); !r.Reply.GetCompleted().Stale || len(Starts(r)) != 0 {
		t.Errorf("answered %v", r)
	}
	if c := w.Is("b", IsQueued); c.Crashes != 0 {
		t.Errorf("call is %v", c)
	}
	w.One(w.Grant("n1/1", "0", 1), "b")
}

func TestAbortEndsWithItsSession(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n1/1", "0", 2)
	w.Send("A", "a", "b")
	w.Cancel("a")
	w.Do(&messages.EndSession{Session: "n1/1"})
	if c := w.Is("b", IsQueued); c.Lost != 0 {
		t.Errorf("a call that never began was charged: %v", c)
	}
	w.Is("a", IsCancelled)
}

func TestCancelledRetryDoesNotComeBack(t *testing.T) {
	w := NewWorld(t)
	w.Grant("n1/1", "0", 1)
	w.Answer(w.One(w.Send("A", "a"), "a"), messages.Outcome_EXCEPTION)
	w.Cancel("a")
	w.Later(10 * Second)
	if e := w.Ticks(); len(e) != 0 {
		t.Errorf("ticks gave %v", e)
	}
	w.Is("a", IsCancelled)
}

func TestCancelOfAnUnknownCallIsRefused(t *testing.T) {
	w := NewWorld(t)
	w.Refuse(messages.NotFound, "no such call", &messages.Cancel{Call: ID("x").Bytes()})
	w.Refuse(messages.NotFound, "no such call", &messages.Cancel{})
}
