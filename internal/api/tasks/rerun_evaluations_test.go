package tasks

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestRerunFindsAnEvaluationOfEitherEvaluator(t *testing.T) {
	const home, shared = 1, 2
	old := messages.NewCallID("old", home, 0)
	for _, ranIn := range []messages.GroupID{home, shared} {
		past := &pastRun{
			old:   &messages.Call{Id: old.Bytes()},
			parts: []*messages.Part{{Kind: messages.PartKind_PART_STEP, Partition: shared, Evaluation: &messages.Evaluation{}}},
			read: func(id messages.CallID) (*messages.Call, error) {
				if id != messages.StepID(old, 0, 0, ranIn) {
					return nil, messages.Errorf(messages.NotFound, "get", id.String(), "no such call")
				}
				return &messages.Call{State: messages.CallState_FINISHED, Result: []byte("7")}, nil
			},
		}
		if got := string(past.gave(0)); got != "7" || past.err != nil {
			t.Errorf("the result of an evaluation in partition %d is %q, %v", ranIn, got, past.err)
		}
	}
}
