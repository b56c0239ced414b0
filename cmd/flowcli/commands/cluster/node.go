package cluster

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
)

// NewNode is the verb about the machines of the network.
func NewNode(c *cli.CLI) *cobra.Command {
	return command.Group("node", "Manage nodes", `Manage the nodes of the network.

To take a node out of service:

  1. Run "flowcli node drain NAME".
  2. Stop the node's process with SIGTERM.
  3. If the node will not return, run "flowcli delete node NAME".

If a deleted node is started again, it prints an error and exits. It can rejoin with an
empty data directory.`, newInvite(c), newDrain(c), newUndrain(c))
}
