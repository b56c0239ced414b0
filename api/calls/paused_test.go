package calls

import (
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/model"
)

func TestAPausedWorkflowIsNotLaidToAProcessor(t *testing.T) {
	why := &messages.Explanation{State: "running", Cause: model.Paused, Text: "paused"}
	if Refine(nil, nil, why); why.Text != "paused" {
		t.Errorf("it says %q", why.Text)
	}
}
