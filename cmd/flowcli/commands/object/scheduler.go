package object

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// NewScheduler returns the scheduler commands in pyfi's word order.
func NewScheduler(c *cli.CLI) *cobra.Command {
	t := kinds.Of(messages.Kind_KIND_SCHEDULER)
	cmd := listing(c, t, "Manage schedulers (named groups of nodes)")
	cmd.AddCommand(renamed("add", newAddObject(c, t)), renamed("update", newUpdateObject(c, t)), renamed("delete", newDeleteObject(c, t)))
	otherWords(c, cmd, "nodes schedule work automatically; to list timed schedules, run: flowcli ls schedules")
	return cmd
}

// NewWorker returns pyfi's alias for `ls workers`.
func NewWorker(c *cli.CLI) *cobra.Command {
	cmd := listing(c, kinds.Of(messages.Kind_KIND_WORKER), "List workers")
	otherWords(c, cmd, "nodes start workers automatically, up to the processor's concurrency; to change it, run: flowcli update processor -n NAME -w NUMBER")
	argv.Guess(cmd, "to run the app that is installed here, use flow-node worker with the same flags", "--app", "--celery", "--django")
	return cmd
}

// listing returns a command that is named after a kind and lists its objects.
func listing(c *cli.CLI, t kinds.Kind, short string) *cobra.Command {
	cmd := &cobra.Command{Use: t.Name, Short: short, Hidden: true, Args: command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return listObjects(cmd.Context(), c, t, "", 1, 0) }}
	cmd.AddCommand(renamed("ls", newLsObjects(c, t)))
	return cmd
}

// renamed renames a command for use under another parent.
func renamed(name string, cmd *cobra.Command) *cobra.Command {
	cmd.Use, cmd.Aliases = name+strings.TrimPrefix(cmd.Use, cmd.Name()), nil
	return cmd
}

// otherWords makes start, stop and any other unknown subcommand succeed with a note that there is nothing
// to do.
func otherWords(c *cli.CLI, verb *cobra.Command, why string) {
	start := cli.NothingToDo(c, "start", "Not needed", why)
	start.RunE = func(*cobra.Command, []string) error { return c.NotNeeded(verb.CommandPath(), why) }
	argv.Otherwise(verb, start)
}
