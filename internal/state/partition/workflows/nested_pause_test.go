package workflows_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/outbox"
	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/messages"
)

const twoSteps = `{"pipeline":[{"run":"do_this","input":false,"args":[1]},"emit_two"]}`

// steer pauses or resumes a workflow, and returns the calls that start.
func steer(w *World, id messages.CallID, pause bool) []*messages.Start {
	r := w.Do(&messages.Steer{Workflow: id.Bytes(), Pause: pause})
	return EffectsOf[*messages.Start](append(r.Effects, w.Ticks()...))
}

// returns lets a step return a workflow, and returns the calls that start.
func returns(w *World, step *messages.Start, plan string) []*messages.Start {
	return Starts(w.Answer(step, messages.Outcome_OK, workflowAnswer(w.T, plan)))
}

func nestedOf(w *World, step *messages.Start) messages.CallID {
	return messages.CallIDFrom(w.GetID(messages.CallIDFrom(step.Call)).Workflow)
}

func TestAPauseReachesNestedWorkflows(t *testing.T) {
	for name, outer := range map[string]string{
		"a step":             `{"pipeline":["emit_one","do_something"]}`,
		"a map's element":    `{"map":"emit_one"}`,
		"a step of a member": `{"map":{"pipeline":["emit_one","do_something"]}}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := GrantedWorld(t)
			step := startWorkflow(w, Starts(w.Do(WorkflowOf(t, "run", outer, "[7]"))), "emit_one")[0]
			middle := startWorkflow(w, returns(w, step, `{"parallel":[{"run":"emit_one","input":false,"args":[2]}]}`), "emit_one")[0]
			inner := startWorkflow(w, returns(w, middle, twoSteps), "do_this")[0]
			startWorkflow(w, steer(w, ID("run"), true))
			startWorkflow(w, Starts(w.Ok(inner)))
			startWorkflow(w, steer(w, ID("run"), false), "emit_two")
		})
	}
}

func TestAWorkflowThatIsReturnedDuringAPauseStartsPaused(t *testing.T) {
	w := GrantedWorld(t)
	step := Starts(w.Do(WorkflowOf(t, "run", `{"map":"emit_one"}`, "[7]")))[0]
	steer(w, ID("run"), true)
	startWorkflow(w, returns(w, step, twoSteps))
	startWorkflow(w, steer(w, ID("run"), false), "do_this")
}

func TestAResumeLeavesTheOwnPauseOfANestedWorkflow(t *testing.T) {
	for _, nestedFirst := range []bool{true, false} {
		w := GrantedWorld(t)
		step := Starts(w.Do(WorkflowOf(t, "run", `{"map":"emit_one"}`, "[7]")))[0]
		inner := returns(w, step, twoSteps)[0]
		order := []messages.CallID{ID("run"), nestedOf(w, step)}
		if nestedFirst {
			order[0], order[1] = order[1], order[0]
		}
		steer(w, order[0], true)
		steer(w, order[1], true)
		w.Ok(inner)
		startWorkflow(w, steer(w, ID("run"), false))
		startWorkflow(w, steer(w, nestedOf(w, step), false), "emit_two")
	}
}

func TestAPauseReachesMoreStepsThanOneCommandCan(t *testing.T) {
	const count = workflow.Work + 10
	w := WorkflowWorld(t)
	w.Do(WorkflowOf(t, "run", fmt.Sprintf(`{"map":"emit_one","concurrency":%d}`, count), "["+strings.Repeat("7,", count-1)+"7]"))
	w.Ticks()
	for _, pause := range []bool{true, false} {
		steer(w, ID("run"), pause)
		for member := range uint32(count) {
			place, _ := call.Find(w.State, messages.StepID(ID("run"), 1, member, Partition))
			if got := call.At(w.State, place).PausedByParent; got != pause {
				t.Fatalf("after pause=%v, step %d has %v", pause, member, got)
			}
		}
	}
}

func TestAPauseStaysInItsWorkflowBelowLevel080(t *testing.T) {
	w := WorldAt(t, messages.Level080-1)
	step := Starts(w.Do(WorkflowOf(t, "run", `{"map":"emit_one"}`, "[7]")))[0]
	steer(w, ID("run"), true)
	startWorkflow(w, returns(w, step, twoSteps), "do_this")
}

func TestAPauseReachesAStepInAnotherPartition(t *testing.T) {
	const other = messages.GroupID(5)
	w, m := GrantedWorld(t), WorkflowOf(t, "run", `{"map":"emit_one"}`, "[7]")
	m.Parts[1].Partition = uint32(other)
	w.Do(m)
	steer(w, ID("run"), true)
	var last proto.Message
	for sent := range outbox.PendingTo(w.State, other) {
		last, _ = sent.Command.Decode()
	}
	if want := (&messages.Steer{Workflow: messages.StepID(ID("run"), 1, 0, other).Bytes(), Pause: true, FromParent: true}); !proto.Equal(last, want) {
		t.Errorf("the last message is %v, want %v", last, want)
	}

	step := Starts(w.Do(WorkflowOf(t, "here", `{"map":"emit_one"}`, "[7]")))[0]
	w.Do(&messages.Steer{Workflow: step.Call, Pause: true, FromParent: true})
	startWorkflow(w, returns(w, step, twoSteps))
}
