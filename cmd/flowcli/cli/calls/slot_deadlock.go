package calls

import (
	"context"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// LacksSlot explains a queued call in the same run that cannot get a slot because all slots are waiting
// for other calls. A function that calls its own module with -w 1 deadlocks this way, but appears to be
// running. It returns nil if it finds no such call.
func LacksSlot(ctx context.Context, net *client.Client, running *messages.CallInfo) *messages.Explanation {
	if view.CallState(running) != "running" || running.Tracking == "" {
		return nil
	}
	queued, err := net.ListCalls(ctx, &messages.ListCallsRequest{Tracking: running.Tracking, States: []string{"queued"}, Rows: 1, NoTotal: true})
	if err != nil || len(queued.Calls) == 0 {
		return nil
	}
	if why, err := net.Explain(ctx, queued.Calls[0].Id); err == nil && why.Cause == "no_slot" {
		return why
	}
	return nil
}

func LacksSlotText(say view.Wording, why *messages.Explanation) string {
	return say("a call to ", "a call of ") + why.Socket + say(" in the same run cannot start: ", " in its run cannot begin: ") + why.Text
}
