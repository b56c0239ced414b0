package doctor

import (
	"context"
	"errors"
	"fmt"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// examineStalled reports stalled calls, if there are any.
func examineStalled(ctx context.Context, net *client.Client) []Finding {
	stalled, _ := net.ListCalls(ctx, &messages.ListCallsRequest{Stalled: true, Rows: 1}) // other checks report errors
	if len(stalled.GetCalls()) == 0 || stalled.Calls[0].Stalled == "" {
		return nil
	}
	noun, fix := "call", "fix the cause, then run: flowcli retry --stalled"
	if durable, _ := net.ListCalls(ctx, &messages.ListCallsRequest{Durable: true, Stalled: true, Rows: 1}); durable.GetTotal() >= stalled.Total {
		noun, fix = "durable call", "list them with flowcli workflow ls --stalled"
	}
	first := stalled.Calls[0]
	return []Finding{{"stalled calls", Warn, fmt.Sprintf("%s cannot continue; %s: %s", view.Counted(max(stalled.Total, 1), noun), first.Socket, first.Stalled), fix}}
}

// examineStallNotices reports the processors whose on_stall names no task of theirs.
func examineStallNotices(ctx context.Context, net *client.Client) (findings []Finding) {
	for o, err := range net.All(ctx, messages.Kind_KIND_PROCESSOR, "") {
		if err != nil {
			break
		}
		name := o.GetProcessor().GetOnStall()
		if name == "" {
			continue
		}
		found, err := net.Get(ctx, messages.Kind_KIND_SOCKET, name)
		if s := found.GetObject().GetSocket(); errors.Is(err, messages.NotFound) || err == nil && (s.GetProcessor() != o.Id || s.GetKind().Method()) {
			findings = append(findings, Finding{"processor " + o.Name, Warn, "stalls are not reported, because " + name + " is not one of its tasks",
				"flowcli update processor " + o.Name + " --on-stall SOCKET"})
		}
	}
	return findings
}
