package object

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// NodeCommands returns `node ls` and `node remove`.
func NodeCommands(c *cli.CLI) []*cobra.Command {
	ls := &cobra.Command{
		Use:     "ls",
		Short:   "List the nodes of the network",
		Example: "flowcli ls nodes",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return listObjects(cmd.Context(), c, kinds.Of(messages.Kind_KIND_NODE), "", 1, 0)
		},
	}
	return []*cobra.Command{ls, renamed("remove", newDeleteObject(c, kinds.Of(messages.Kind_KIND_NODE)))}
}
