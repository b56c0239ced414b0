package object

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// NewSocket returns the commands that only sockets have. addGrammar adds the standard verbs.
func NewSocket(c *cli.CLI) *cobra.Command {
	return command.Group("socket", "Manage sockets", "",
		newSocketPause(c, "pause", "Stop starting a socket's calls", true),
		newSocketPause(c, "resume", "Resume a paused socket", false))
}

func newSocketPause(c *cli.CLI, action, short string, paused bool) *cobra.Command {
	cmd := &cobra.Command{
		Use:   action + " [NAME]",
		Short: short,
		Long: short + `.

A paused socket accepts calls, but starts no call and no retry, even after a deployment.
Calls that have already started continue, including durable calls.`,
		Example:           "flowcli socket " + action + " shop.crawl",
		Args:              command.AtMostOne,
		ValidArgsFunction: c.CompleteNames(messages.Kind_KIND_SOCKET),
	}
	command.NameFlags(cmd, "socket")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		r, err := net.Update(cmd.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_SOCKET, Name: name, Fields: []string{"socket.calls_paused"},
			Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{CallsPaused: paused}}}})
		if err != nil {
			return command.WithOperation(action, err)
		}
		if !c.Structured() {
			c.Notef("socket %s: %sd", name, action)
			if !paused && r.GetObject().GetSocket().GetExpected() {
				c.Notef("its calls still wait, because no version declares it yet")
			}
		}
		return objects.PrintUpdated(c, r)
	}
	return cmd
}
