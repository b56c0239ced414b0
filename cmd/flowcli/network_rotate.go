package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// newRotate returns the command that rotates the network secret.
func newRotate(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the secret key that the nodes share, without downtime",
		Long: `Replace the secret key that the nodes of a closed network (one that requires authentication)
share. The network keeps running, and tokens and passwords stay valid. A machine that has only
the old secret, such as a former node, cannot join afterwards.

Certificates are derived from the secret. After a rotation, clients on other machines
need the new authority.pem from a node (see "flowcli login --authority").`,
		Example: "flowcli network rotate",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			net, err := c.connect()
			if err != nil {
				return err
			}
			return c.rotate(cmd.Context(), net)
		},
	}
}

// rotate rotates the network secret, and prints the follow-up steps.
func (c *cli) rotate(ctx context.Context, net *client.Client) error {
	done, err := net.Rotate(ctx)
	if err != nil {
		return err
	}
	if c.structured() {
		return c.write(messageDocument(done.ProtoReflect()))
	}
	fmt.Fprintf(c.out, c.say("Rotated the network secret on: %s\n", "The network has another secret: %s\n"), strings.Join(done.Nodes, ", "))
	if len(done.Away) > 0 {
		invite, err := net.Invite(ctx, &messages.InviteRequest{})
		if err != nil {
			return err
		}
		fmt.Fprintf(c.out, c.say("Offline: %s. Start each node once with its previous flags and --join %s (valid for an hour; flowcli node invite prints a new invitation)\n", "Away: %s. Start each once with its flags of before, and --join %s (good for an hour; flowcli node invite prints another)\n"), strings.Join(done.Away, ", "), invite.Invite)
	}
	c.notef("clients on other machines need the new authority.pem from a node: flowcli login --authority FILE")
	return nil
}
