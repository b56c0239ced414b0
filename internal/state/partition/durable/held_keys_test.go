package durable_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// returns ends an attempt with a workflow, and returns the attempts that start.
func (w world) returns(s *messages.Start, tree, input string) []*messages.Start {
	w.T.Helper()
	encoded, _ := proto.Marshal(WorkflowOf(w.T, "unused", tree, input))
	return Starts(w.Answer(s, messages.Outcome_OK, func(c *messages.Complete) { c.Result, c.Workflow = nil, encoded }))
}

func keyedByFirstArgument(busy string) func(*messages.ConfigureSocket) {
	return KeyedBy(&messages.KeyRules{Per: "tenant", Position: 1, Concurrency: 1, Busy: busy})
}

func TestStepOfAnAwaitedWorkflowCannotWaitForTheHeldActor(t *testing.T) {
	w := newWorld(t)
	w.Method("checkout", messages.FunctionKind_FUNCTION_DURABLE_METHOD)
	w.Method("add", messages.FunctionKind_FUNCTION_METHOD)
	r := submit(1, "")
	r.Kind, r.Arguments = messages.RequestKind_REQUEST_WORKFLOW, nil
	r.Workflow, _ = proto.Marshal(WorkflowOf(t, "unused", `{"pipeline": ["add"]}`, `"ada"`))
	w.suspend(w.Invoke("checkout", "ada", "f")[0], sends(r))
	w.Ticks()
	w.turn("f", "1 deadlock")
}

func TestStepOfAReturnedWorkflowCannotWaitForTheHeldKey(t *testing.T) {
	for _, busy := range []string{messages.BusyWait, messages.BusyJoin, messages.BusyReplace} {
		w := newWorld(t)
		w.Socket("K", keyedByFirstArgument(busy))
		w.Ok(w.returns(w.Send("K", "done")[0], `{"pipeline": ["A", "K"]}`, "1")[0]) // A returns "done"
		w.Ticks()
		want(t, busy, w.Is("done", IsFailed).Error.Type, messages.FailureDeadlock)

		w.Ok(w.returns(w.Send("K", "one")[0], `{"pipeline": ["K"]}`, `"other"`)[0])
		w.Is("one", IsFinished)
	}
}

func TestFollowerOfAStepThatStartsTheNextRoundRunsItself(t *testing.T) {
	w := newWorld(t)
	w.Socket("K", keyedByFirstArgument(messages.BusyJoin))
	step := w.returns(w.Send("A", "loop")[0], `{"pipeline": ["K"]}`, `"follower"`)[0]
	w.Send("K", "follower")
	w.returns(step, `{"pipeline": ["A"]}`, "1")
	w.Is("follower", IsRunning)
}
