package calls

import (
	"context"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/cli/clitest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func TestWaitReportsSavedWorkflowStatus(t *testing.T) {
	workflow := &messages.CallInfo{Id: messages.NewCallID("workflow", 1, 0).String(), State: "running", Waiting: "waits for an answer to approved"}
	call := &messages.CallInfo{State: "running", Workflow: workflow.Id, Waiting: "its function answered"}
	node := connect.NewUnaryHandlerSimple(messagesconnect.TasksGetCallProcedure, func(_ context.Context, r *messages.GetCallRequest) (*messages.CallInfo, error) {
		if r.Id == workflow.Id {
			return workflow, nil
		}
		return call, nil
	})
	var told strings.Builder
	c := clitest.Connect(t, node, &told)
	(&Waiter{CLI: c, Client: c.Client, seen: call}).tell(t.Context())
	if want := "workflow " + workflow.Id + ": waits for an answer to approved\n"; told.String() != want {
		t.Errorf("%q", told.String())
	}
}
