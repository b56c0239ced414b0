package worker

import (
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Each function prints when it is ready for the signal.
const nodeTerminated = `const { step, thisCall } = elasticcode
exports.spin = () => { console.log("begun"); for (;;); }
exports.waits = () => step("a", async () => {
  const { signal } = thisCall()
  await null
  console.log("begun")
  await new Promise((r) => signal.addEventListener("abort", r))
  console.log("cleaned up")
})`

// afterNodeTurn returns a worker that has run a turn, and the step that the turn has requested.
func afterNodeTurn(t *testing.T) (*subject, Work) {
	t.Helper()
	s := inNodeJS(t, nodeTerminated)
	expect[Ready](s)
	j := newNodeJournal(s, "waits", false)
	j.version = 3
	turn := j.turn()
	if len(turn.Changes.GetRequests()) != 1 {
		t.Fatalf("the turn ended as %s", nodeSummary(turn))
	}
	step := work("step", "waits")
	step.Kind = messages.FunctionKind_FUNCTION_STEP
	step.Turn = &messages.TurnStart{Turn: &messages.Turn{Number: 2}, Seed: j.work.Turn.Seed, Version: j.version, Tag: j.work.Attempt,
		Step: &messages.StepStart{Parent: j.work.Call.Bytes(), Kind: j.work.Kind, Request: 1, Name: "a"}}
	return s, step
}

// terminateDuring sends SIGTERM when an attempt has printed. No SIGKILL follows during the test.
func terminateDuring(s *subject, w Work) {
	s.t.Helper()
	if err := s.Send(w); err != nil {
		s.t.Fatal(err)
	}
	expect[Begun](s)
	s.awaitPrinting(w)
	s.Terminate(time.Hour)
}

func TestIdleNodeJSDiesOfSIGTERMAfterATurn(t *testing.T) {
	s, _ := afterNodeTurn(t)
	s.Terminate(time.Hour)
	expect[Exited](s)
}

func TestSpinningNodeJSTaskDiesOfSIGTERMAfterATurn(t *testing.T) {
	s, _ := afterNodeTurn(t)
	terminateDuring(s, work("task", "spin"))
	expect[Exited](s)
}

func TestWaitingNodeJSStepIsInterruptedBySIGTERM(t *testing.T) {
	s, step := afterNodeTurn(t)
	terminateDuring(s, step)
	if d := expect[*Done](s); d.Outcome != messages.Outcome_RELEASED || string(d.Log) != "begun\ncleaned up\n" {
		t.Errorf("the step ended as %s", nodeSummary(d))
	}
	expect[Exited](s)
}
