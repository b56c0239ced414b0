package calls

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// printExpressionWarnings prints the logs of a run's first evaluations, which contain only warnings.
// It ignores errors, because a user who may run a workflow may lack the permission to list its calls.
func printExpressionWarnings(ctx context.Context, c *cli.CLI, net *client.Client, request *messages.RunRequest, ended *messages.CallInfo) {
	const maxCalls, maxEvaluations = 100, 16
	if !view.HasEnded(ended) || ended.Workflow == "" && !strings.Contains(request.Workflow, "csv.decode") { // no other function warns
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cli.ReadTimeout)
	defer cancel()
	page, _ := net.ListCalls(ctx, &messages.ListCallsRequest{Tracking: ended.Tracking, Ascend: true, Rows: maxCalls, NoTotal: true})
	calls := slices.DeleteFunc(page.GetCalls(), func(call *messages.CallInfo) bool { return !strings.HasPrefix(call.Socket, messages.Evaluator) })
	logs := make([]*messages.LogsResponse, min(len(calls), maxEvaluations))
	_ = ForEachConcurrently(calls[:len(logs)], func(i int) (err error) {
		logs[i], err = net.Logs(ctx, calls[i].Id, 0)
		return err
	})
	printed := map[string]bool{"": true}
	for _, response := range logs {
		for _, log := range response.GetLogs() {
			if !printed[log.Text] {
				printed[log.Text] = true
				c.Notef("%s", strings.TrimSpace(log.Text))
			}
		}
	}
}
