package durable_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// These tests deploy code in which a function has another kind. As in the model, the socket is
// configured before the processor.

func delayed(e *messages.Enqueue) *messages.Enqueue {
	e.Delay = 1000
	return e
}

func (w world) wantRuns(s *messages.Start, commit string, kind messages.FunctionKind) {
	w.T.Helper()
	if s.Commit != commit || s.Kind != kind || (s.Turn != nil) != kind.Durable() {
		w.T.Fatalf("the call runs on %s as %s with turn %v, want %s as %s", s.Commit, s.Kind, s.Turn, commit, kind)
	}
}

func TestPinnedChildHasTheKindOfItsCode(t *testing.T) {
	w := newWorld(t)
	w.Socket("G", durably)
	s := w.begin("f")
	w.Socket("A", durably)
	w.Socket("G")
	w.deploy("c2")
	w.Socket("A", func(c *messages.ConfigureSocket) { c.Kind = messages.FunctionKind_FUNCTION_GENERATOR })
	w.deploy("c3")
	w.suspend(s, sends(submit(1, "A"), submit(2, "G")))
	w.wantRuns(w.child("f", 1), "c1", messages.FunctionKind_FUNCTION_PLAIN)
	w.wantRuns(w.child("f", 2), "c1", messages.FunctionKind_FUNCTION_DURABLE)
	w.Ok(w.child("f", 1))
	w.Ok(w.child("f", 2))
	w.wantPins("c1:1")

	w.Do(&messages.RemoveSocket{Socket: "A"})
	w.Do(&messages.RemoveSocket{Socket: "G"})
	want(t, "stored kinds", w.Kept("K/h/"), 0)
}

func TestPinnedStepHasTheKindOfItsCode(t *testing.T) {
	w := newWorld(t)
	start := WorkflowOf(t, "tree", `{"pipeline": ["A", "A"]}`, "1")
	start.Pinned = 5
	first := Starts(w.Do(start))[0]
	w.Socket("A", durably)
	w.deploy("c2")
	w.wantRuns(Starts(w.Ok(first))[0], "c1", messages.FunctionKind_FUNCTION_PLAIN)
}

func TestQueuedGeneratorOfABatchReportsItsKind(t *testing.T) {
	w := NewWorld(t)
	w.Socket("A", func(c *messages.ConfigureSocket) { c.Kind = messages.FunctionKind_FUNCTION_GENERATOR })
	w.Do(BatchOf("A", "rows", 3))
	call, _ := partition.GetCall(w.State, ID("rows").At(2), false, w.Now)
	want(t, "state", call.GetState(), messages.CallState_QUEUED)
	want(t, "kind", call.GetKind(), messages.FunctionKind_FUNCTION_GENERATOR)
}

func TestWaitingCallTakesTheKindOfNewCode(t *testing.T) {
	w := newWorld(t)
	w.Method("nudge", messages.FunctionKind_FUNCTION_METHOD)
	w.Do(delayed(EnqueueOf("F", "f")))
	w.Do(answerOf("f", "go", "1", "1"))
	w.Do(delayed(EnqueueOf("nudge", "n")))
	w.Socket("F")
	w.Method("nudge", messages.FunctionKind_FUNCTION_DURABLE_METHOD)
	w.deploy("c2")
	w.After(Second)
	w.wantRuns(w.leased(ID("f")), "c2", messages.FunctionKind_FUNCTION_PLAIN)
	w.wantRuns(w.leased(ID("n")), "c2", messages.FunctionKind_FUNCTION_DURABLE_METHOD)
}

func TestNextRoundStaysOnDurableCode(t *testing.T) {
	w := newWorld(t)
	s := w.begin("f")
	w.Socket("F")
	w.deploy("c2")
	w.suspend(s, &messages.Changes{ContinueAsNew: JSONArgs("1")})
	w.wantRuns(w.turn("f"), "c1", messages.FunctionKind_FUNCTION_DURABLE)
}
