package calls

import (
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

func TestCancelledChildIsShownWithoutItsError(t *testing.T) {
	input := &messages.TurnInput{Request: 1, State: messages.CallState_CANCELLED, Error: &messages.Failure{Type: "cancelled", Message: "the step was cancelled"}}
	if got := inputText(new(cli.CLI), input, &messages.Request{Target: "pay.charge"}); got != "#1 pay.charge cancelled" {
		t.Errorf("the input is shown as %q", got)
	}
}
