package objects

import (
	"context"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// RotateSecret rotates the network secret, and prints the follow-up steps.
func RotateSecret(ctx context.Context, c *cli.CLI, net *client.Client) error {
	done, err := net.Rotate(ctx)
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteDocument(view.MessageDocument(done.ProtoReflect()))
	}
	fmt.Fprintf(c.Out, c.Say("Rotated the network secret on: %s\n", "The network has another secret: %s\n"), strings.Join(done.Nodes, ", "))
	if len(done.Away) > 0 {
		invite, err := net.Invite(ctx, &messages.InviteRequest{})
		if err != nil {
			return err
		}
		fmt.Fprintf(c.Out, c.Say("Offline: %s. Start each node once with its previous flags and --join %s (valid for an hour; flowcli node invite prints a new invitation)\n", "Away: %s. Start each once with its flags of before, and --join %s (good for an hour; flowcli node invite prints another)\n"), strings.Join(done.Away, ", "), invite.Invite)
	}
	c.Notef("clients on other machines need the new authority.pem from a node: flowcli login --authority FILE")
	return nil
}

// Network returns the network object.
func Network(ctx context.Context, c *cli.CLI, connect func() (*client.Client, error)) (*messages.Object, error) {
	net, err := connect()
	if err != nil {
		return nil, err
	}
	found, err := net.List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_NETWORK})
	if err != nil {
		return nil, err
	}
	if len(found.Objects) == 0 {
		return nil, messages.Errorf(messages.Unavailable, "find", "the network", "Flow is still starting up").WithHint("try again in a moment")
	}
	return found.Objects[0], nil
}
