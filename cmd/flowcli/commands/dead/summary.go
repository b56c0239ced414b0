package dead

import (
	"context"
	"fmt"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// summarizeDead prints dead letter counts by socket and error type, largest first.
func summarizeDead(ctx context.Context, c *cli.CLI, f *calls.DeadFilter) error {
	if f.Tracking != "" || len(f.States) > 0 {
		return messages.Errorf(messages.Invalid, "flowcli ls dead", "", "the only filters that work with --summary are --socket, --type and --since")
	}
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	if err := f.Resolve(ctx, net); err != nil {
		return err
	}
	if err := calls.ForDisplay(c, net).CheckQuorums(ctx); err != nil {
		return err
	}
	m := f.Request(0)
	summary, err := rpc.SummarizeDead(ctx, net, &messages.SummarizeDeadRequest{Socket: m.Socket, Type: m.Type, Since: m.Since})
	if err != nil {
		return err
	}
	var grouped int64
	for _, g := range summary.Groups {
		grouped += g.Count
	}
	if summary.More || grouped < summary.Total {
		if err := c.PartialList("dead letters", fmt.Sprintf("the summary covers only %d dead letters", grouped), "narrow them down with --socket, --type or --since"); err != nil {
			return err
		}
	}
	list, rows := []document.Object{}, [][]string{}
	for _, g := range summary.Groups {
		rows = append(rows, []string{fmt.Sprint(g.Count), g.Socket, g.Type, view.Clock(g.First), view.Clock(g.Last), view.FirstLine(g.Message)})
		list = append(list, document.Object{{Name: "count", Value: g.Count}, {Name: "socket", Value: g.Socket}, {Name: "type", Value: g.Type},
			{Name: "first", Value: view.Clock(g.First)}, {Name: "last", Value: view.Clock(g.Last)}, {Name: "reason", Value: g.Message}})
	}
	if c.Structured() {
		return c.WriteList(list, document.Object{{Name: "groups", Value: list}, {Name: "total", Value: summary.Total}, {Name: "more", Value: summary.More}})
	}
	return c.WriteTable([]string{"Count", "Socket", "Type", "First", "Last", "Reason"}, rows)
}
