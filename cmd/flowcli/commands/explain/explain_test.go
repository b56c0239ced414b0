package explain

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestExplanationNamesAnAttemptOnlyAfterAFailure(t *testing.T) {
	for _, test := range []struct {
		call    *messages.CallInfo
		text    string
		attempt uint32
	}{
		{&messages.CallInfo{Kind: messages.FunctionKind_FUNCTION_DURABLE}, "running on node a", 0},
		{&messages.CallInfo{Kind: messages.FunctionKind_FUNCTION_DURABLE, Lost: 1}, "running on node a, attempt 2", 0},
		{&messages.CallInfo{Tries: 2}, "running on node a, attempt 3", 3},
	} {
		why := &messages.Explanation{Text: "running on node a, attempt 3", Attempt: 3}
		if countOnlyFailures(why, test.call); why.Text != test.text || why.Attempt != test.attempt {
			t.Errorf("%v: got %v", test.call, why)
		}
	}
}
