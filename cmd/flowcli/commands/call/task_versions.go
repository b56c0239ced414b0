package call

import (
	"context"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// showVersions prints a task's code overrides, newest first.
func showVersions(ctx context.Context, c *cli.CLI, name string) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	found, err := findTask(ctx, net, name)
	if err != nil {
		return err
	}
	task := found.Object.GetTask()
	kept, err := rpc.ListVersions(ctx, net, &messages.ListVersionsRequest{Processor: task.GetProcessor(), Function: task.GetFunction()})
	if err != nil {
		return err
	}
	if c.Structured() {
		list := []document.Object{}
		for _, t := range kept.Texts {
			list = append(list, document.Object{{Name: "time", Value: view.Clock(t.Time)}, {Name: "user", Value: t.User}, {Name: "code", Value: t.Code}})
		}
		return c.WriteList(list, document.Object{{Name: "versions", Value: list}})
	}
	if len(kept.Texts) == 0 {
		c.Notef("task %s has no earlier versions", name)
	}
	for _, t := range kept.Texts {
		fmt.Fprintf(c.Out, "# %s %s\n%s\n\n", view.Clock(t.Time), t.User, strings.TrimRight(t.Code, "\n"))
	}
	return nil
}
