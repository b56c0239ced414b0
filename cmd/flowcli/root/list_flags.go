package root

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// addListFlags adds --limit and --watch to a command that prints a list, unless it has them.
func addListFlags(c *cli.CLI, cmd *cobra.Command) {
	flags := cmd.Flags()
	if flags.Lookup("watch") != nil {
		return
	}
	usage := "maximum number of rows to show"
	if flags.Lookup("rows") != nil {
		usage += "; an alternative to --rows"
	}
	limit := flags.Int("limit", 0, usage)
	watch := flags.Bool("watch", false, "keep running, and print the list again when it changes")
	argv.Short(flags, "limit", "L")
	list := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if flags.Changed("limit") {
			if err := setLimit(c, cmd, *limit); err != nil {
				return err
			}
		}
		if *watch {
			return c.Watch(cmd.Context(), func() error { return list(cmd, args) })
		}
		err := list(cmd, args)
		if c.Limit > cli.MaxResultRows && errors.Is(err, messages.Invalid) {
			if _, hint := cli.SplitError(err); hint == "" {
				return command.WithHint(err, "--limit sets --rows; to get all rows, omit it and use -o jsonl, csv or tsv")
			}
		}
		return err
	}
}

func setLimit(c *cli.CLI, cmd *cobra.Command, limit int) error {
	switch flags := cmd.Flags(); {
	case limit < 1:
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), fmt.Sprint("--limit ", limit), "value must be at least 1")
	case flags.Changed("rows"):
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "--limit and --rows cannot be used together")
	case flags.Lookup("rows") != nil:
		c.Limit = limit
		return flags.Set("rows", strconv.Itoa(limit))
	}
	c.Limit = limit
	return nil
}
