package main

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/messages"
)

// newNode is the verb about the machines of the network.
func newNode(c *cli) *cobra.Command {
	ls := &cobra.Command{
		Use:     "ls",
		Short:   "List the nodes of the network",
		Example: "flowcli ls nodes",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.listObjects(cmd.Context(), thingOf(messages.Kind_KIND_NODE), "", 1, 0)
		},
	}
	return verbOf("node", "Manage nodes", `Manage the nodes of the network.

To take a node out of service:

  1. Run "flowcli node drain NAME".
  2. Stop the node's process with SIGTERM.
  3. If the node will not return, run "flowcli delete node NAME".

If a deleted node is started again, it prints an error and exits. It can rejoin with an
empty data directory.`, ls, newInvite(c), newDrain(c), newUndrain(c),
		renamed("remove", newDeleteObject(c, thingOf(messages.Kind_KIND_NODE))))
}
