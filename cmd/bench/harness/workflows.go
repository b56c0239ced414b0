package harness

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

// workflowSteps is the number of sequential steps in each workflow.
const workflowSteps = 3

// workflows makes each caller run workflows back to back. Each step takes the result of the
// previous one.
func workflows(ctx context.Context, w *Network, socket string, inFlight int, d time.Duration) (report.Figure, error) {
	tree := fmt.Sprintf(`{"pipeline": [%s]}`, strings.TrimSuffix(strings.Repeat(fmt.Sprintf("%q, ", socket), workflowSteps), ", "))
	want := Payload
	if socket != SocketEcho {
		want = `"` + strings.Repeat("TEXT:", workflowSteps) + Payload[1:]
	}
	return ClosedLoop(ctx, inFlight, d, 1, func(ctx context.Context, caller int) error {
		data := Payload
		call, err := w.Clients[caller%len(w.Clients)].Call(ctx, &messages.RunRequest{Workflow: tree, Data: &data})
		if err == nil && call.GetResult() != want {
			err = fmt.Errorf("workflow %s returned %s with %s %v; want %s", call.GetId(), call.GetState(), call.GetResult(), call.GetError(), want)
		}
		return err
	}), nil
}
