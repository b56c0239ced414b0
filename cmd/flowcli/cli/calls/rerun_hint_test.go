package calls

import (
	"context"
	"io"
	"net/http"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/cli/clitest"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

func TestARepairIsRecommendedOnlyIfItWorks(t *testing.T) {
	const getCall, getNetwork = messagesconnect.TasksGetCallProcedure, messagesconnect.ObjectsGetNetworkProcedure
	for _, test := range []struct {
		level uint32
		rerun string
		want  bool
	}{{messages.LevelJournalChecks, "", true}, {messages.LevelJournalChecks - 1, "", false}, {messages.LevelJournalChecks, "other", false}} {
		node := http.NewServeMux()
		node.Handle(getCall, connect.NewUnaryHandlerSimple(getCall, func(context.Context, *messages.GetCallRequest) (*messages.CallInfo, error) {
			return &messages.CallInfo{Again: test.rerun}, nil
		}))
		node.Handle(getNetwork, connect.NewUnaryHandlerSimple(getNetwork, func(context.Context, *messages.GetNetworkRequest) (*messages.NetworkInfo, error) {
			return &messages.NetworkInfo{FeatureLevel: test.level}, nil
		}))
		if hint := RepairHint(t.Context(), clitest.Connect(t, node, io.Discard).Client, &messages.CallInfo{State: "failed"}); (hint != "") != test.want {
			t.Errorf("%+v: got %q", test, hint)
		}
	}
}
