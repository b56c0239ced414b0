package cli

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/command"
)

// NotNeeded says in one line why there is nothing to do, and succeeds.
func (c *CLI) NotNeeded(what, why string) error {
	c.Notef("%s: nothing to do: %s", what, why)
	return nil
}

func NothingToDo(c *CLI, name, short, why string) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: short, Hidden: true, DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.NotNeeded(command.CommandLine(cmd, args), why)
		},
	}
}
