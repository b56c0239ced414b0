package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/messages"
)

// wordsBetween bounds how many words stand without a flag.
func wordsBetween(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < least {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing argument").WithHint("%s", usageLine(cmd))
		}
		return noArguments(cmd, args[min(most, len(args)):])
	}
}

// takesID makes a command be about one thing that has no name: its id stands as
// a word, or behind --id.
func takesID(cmd *cobra.Command, what string, run func(cmd *cobra.Command, id string) error) {
	cmd.Args = atMostOne
	cmd.Flags().String("id", "", "ID of the "+what)
	argv.Short(cmd.Flags(), "id", "i")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id, err := named(cmd, args)
		if err != nil {
			return err
		}
		return run(cmd, id)
	}
}

// takesCall makes a command be about one call. Its id follows from the key that it was
// given and its socket's partition, so those two name it as well.
func (c *cli) takesCall(cmd *cobra.Command, run func(cmd *cobra.Command, id string) error) {
	socket := cmd.Flags().String("socket", "", "look up the call on this socket by its idempotency key; pass the key instead of a call ID")
	argv.Short(cmd.Flags(), "socket", "s")
	c.completeFields(cmd)
	takesID(cmd, "call", func(cmd *cobra.Command, id string) error {
		if *socket != "" {
			net, err := c.connect()
			if err != nil {
				return err
			}
			found, err := net.Get(cmd.Context(), messages.Kind_KIND_SOCKET, *socket)
			if err != nil {
				return err
			}
			id, _ = callinfo.ByKey(cmd.Context(), net, found.Object, id) // the command reports a missing call
		}
		typed := id
		id, err := c.resolveCall(cmd, typed)
		if errors.Is(err, messages.Invalid) && !callinfo.IsShortID(typed) {
			_, hint := sentence(err)
			return hinted{err, fmt.Sprintf("%s; if this is an idempotency key that was set with --id, also specify the socket: %s %s -s SOCKET", hint, cmd.CommandPath(), typed)}
		}
		if err != nil {
			return err
		}
		return run(cmd, id)
	})
}

// shortName gives --name its short form.
func shortName(cmd *cobra.Command) { argv.Short(cmd.Flags(), "name", "n") }
