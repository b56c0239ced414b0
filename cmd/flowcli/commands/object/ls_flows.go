package object

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newLsFlows(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:   "flows",
		Short: "List flows (groups of connected functions), least healthy first",
		Long: `List flows, least healthy first. A flow is a group of sockets that are connected by
plugs, and is named after its first socket.

A flow is shown as "in trouble" if any of its sockets is full, is under backpressure or
has dead letters.`,
		Example: "flowcli ls flows",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			net, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			found, err := rpc.ListFlows(cmd.Context(), net, &messages.ListFlowsRequest{})
			if err != nil {
				return err
			}
			if more := found.Total - int64(len(found.Flows)); more > 0 {
				if err := c.PartialList("flows", "the list omits "+view.Counted(more, "flow")+" with better health", "flowcli ls plugs lists every connection"); err != nil {
					return err
				}
			}
			var rows [][]string
			list := []document.Object{}
			for _, f := range found.Flows {
				state := "well"
				if f.Stuck {
					state = "in trouble"
				}
				rows = append(rows, []string{f.Name, fmt.Sprint(f.Sockets), fmt.Sprint(f.Waiting), fmt.Sprint(f.Failed), state})
				list = append(list, view.MessageDocument(f.ProtoReflect()))
			}
			if c.Structured() {
				return c.WriteList(list, document.Object{{Name: "flows", Value: list}, {Name: "total", Value: found.Total}})
			}
			return c.WriteTable([]string{"Flow", "Sockets", "Waiting", "Failed", "State"}, rows)
		},
	}
}
