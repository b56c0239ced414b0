package cluster

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
)

// newRotate returns the command that rotates the network secret.
func newRotate(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the secret key that the nodes share, without downtime",
		Long: `Replace the secret key that the nodes of a closed network (one that requires authentication)
share. The network keeps running, and tokens and passwords stay valid. A machine that has only
the old secret, such as a former node, cannot join afterwards.

Certificates are derived from the secret. After a rotation, clients on other machines
need the new authority.pem from a node (see "flowcli login --authority").`,
		Example: "flowcli network rotate",
		Args:    command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			net, err := c.Connect()
			if err != nil {
				return err
			}
			return objects.RotateSecret(cmd.Context(), c, net)
		},
	}
}
