// Package calls finds, sends, awaits, lists and prints calls. It has the logic that several command
// families share, and defines no commands.
package calls

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// TakesCall makes a command be about one call. Its id follows from the key that it was
// given and its socket's partition, so those two name it as well.
func TakesCall(c *cli.CLI, cmd *cobra.Command, run func(cmd *cobra.Command, id string) error) {
	cmd.Flags().String("socket", "", "look up the call on this socket by its idempotency key; pass the key instead of a call ID")
	argv.Short(cmd.Flags(), "socket", "s")
	c.CompleteFields(cmd)
	command.TakesID(cmd, "call", func(cmd *cobra.Command, id string) error {
		id, err := ResolveIDOrKey(c, cmd, id)
		if err != nil {
			return err
		}
		return run(cmd, id)
	})
}

// ResolveIDOrKey is like Resolve, but takes an idempotency key if the command has --socket.
func ResolveIDOrKey(c *cli.CLI, cmd *cobra.Command, id string) (string, error) {
	if socket := cmd.Flag("socket").Value.String(); socket != "" {
		net, err := c.Connect()
		if err != nil {
			return "", err
		}
		found, err := net.Get(cmd.Context(), messages.Kind_KIND_SOCKET, socket)
		if err != nil {
			return "", err
		}
		id, _ = ByKey(cmd.Context(), net, found.Object, id) // the command reports a missing call
	}
	typed := id
	id, err := Resolve(c, cmd, typed)
	if errors.Is(err, messages.Invalid) && !view.IsShortID(typed) {
		_, hint := cli.SplitError(err)
		return "", command.WithHint(err, fmt.Sprintf("%s; if this is an idempotency key that was set with --key, also specify the socket: %s %s -s SOCKET", hint, cmd.CommandPath(), typed))
	}
	return id, err
}
