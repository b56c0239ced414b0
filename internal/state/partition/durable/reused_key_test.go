package durable_test

import (
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/calls"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// A failed child is retained for 30 days, but its finished parent for only 7.
func TestReusedKeyRunsItsChildrenAgain(t *testing.T) {
	for _, request := range []*messages.Request{step(1, "a"), submit(1, "A")} {
		for outcome, distinct := range map[messages.Outcome]int{messages.Outcome_OK: 1, messages.Outcome_BAD_RESULT: 3} {
			w, ids := worldAt(t, messages.LevelDirectSteps), map[messages.CallID]bool{}
			for range 3 {
				w.suspend(w.begin("f"), sends(request))
				ids[w.childID("f", 1)] = true
				w.Answer(w.child("f", 1), outcome)
				w.end(w.leased(ID("f")), messages.Outcome_OK, &messages.Changes{})
				w.After(9 * day)
			}
			want(t, "IDs after "+outcome.String(), len(ids), distinct)
		}
	}
}

func TestReusedKeyOfAMethodSendsItsCallAgain(t *testing.T) {
	w := worldAt(t, messages.LevelDirectSteps)
	w.Method("add", messages.FunctionKind_FUNCTION_METHOD)
	for range 2 {
		sent := Starts(w.Commit(w.Invoke("add", "ada", "m")[0], sends(submit(1, "A"))))
		want(t, "calls sent", len(sent), 1)
		w.fail(sent[0])
		w.After(9 * day)
	}
}

func TestMethodsCallFromAnotherPartitionIsADeadLetterIfItsIDIsInUse(t *testing.T) {
	m := &messages.SendCall{Call: EnqueueOf("A", "child")}
	m.Call.Parent = messages.NewCallID("parent", FarPartition, 0).Bytes()
	for level, reasons := range map[uint32][]string{messages.LevelDirectSteps - 1: nil, messages.LevelDirectSteps: {calls.ReasonIDInUse, calls.ReasonIDInUse}} {
		w := worldAt(t, level)
		w.Ok(Starts(w.Do(m))[0])
		w.Do(m) // a duplicate
		w.WantDead()
		w.After(2 * day)
		for range 2 {
			want(t, "starts", len(Starts(w.Do(m))), 0)
		}
		w.WantDead(reasons...)
	}
}

func TestParentInAnotherPartitionIsToldThatAnIDIsInUse(t *testing.T) {
	e := EnqueueOf("A", "child")
	e.Flowparent = messages.NewCallID("parent", FarPartition, 0).Bytes()
	for name, send := range map[string]func(w world, run uint64) messages.Result{
		"durable call": func(w world, _ uint64) messages.Result {
			return w.Do(&messages.SendCall{Call: e, Step: &messages.Step{Request: 1}})
		},
		"workflow": func(w world, run uint64) messages.Result {
			return w.Do(&messages.BeginStep{Call: e, Step: &messages.Step{Workflow: run}})
		},
	} {
		w := worldAt(t, messages.LevelDirectSteps)
		s := Starts(send(w, 1))[0]
		send(w, 1)
		want(t, name+": reports after a duplicate", len(mail[*messages.EndedStep](w)), 0)
		w.fail(s)
		send(w, 2)
		reports := mail[*messages.EndedStep](w)
		want(t, name+": failure", reports[len(reports)-1].Error.Message, calls.ReasonIDInUse)
	}
}

func TestClaimedStepRecordsItsCommit(t *testing.T) {
	for level, commit := range map[uint32]string{messages.LevelDirectSteps - 1: "", messages.LevelDirectSteps: "c1"} {
		w := worldAt(t, level)
		w.claim(claimOf(w.firstStep(), w.Now, sends(step(2, "a"))), true)
		want(t, "commit", w.journal("f").Turns[1].Inputs[0].Commit, commit)
	}
}
