package cluster

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// newInvite returns the command that invites a node on another machine.
func newInvite(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "invite",
		Short: "Print the command that another machine runs to join the network",
		Long: `Print a command that adds a node to this closed network (one that requires authentication).
Run the printed command on the new node's machine.

Keep the invitation secret. Until it expires, anyone who has it can add nodes, and nodes
have full access to the network.`,
		Example: "flowcli node invite --for 10m",
		Args:    command.NoArguments,
	}
	life := &flagvalue.Duration{DefaultUnit: time.Second}
	cmd.Flags().Var(life, "for", "lifetime of the invitation (default 1h)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		net, err := c.Connect()
		if err != nil {
			return err
		}
		invitation, err := net.Invite(cmd.Context(), &messages.InviteRequest{Lifetime: life.Value.Milliseconds()})
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(document.Object{{Name: "invite", Value: invitation.Invite}, {Name: "ends", Value: view.Clock(invitation.Ends)}})
		}
		c.Notef("the invitation is valid until %s; run this on the other machine:", time.UnixMicro(invitation.Ends).Format(time.DateTime))
		_, err = fmt.Fprintln(c.Out, "flow-node --join "+invitation.Invite)
		return err
	}
	return cmd
}
