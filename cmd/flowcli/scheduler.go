package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/messages"
)

var strategies = []string{"BALANCED", "EFFICIENT"}

var schedulerFields = []field{
	{path: "scheduler.strategy", long: "strategy", short: "s", form: asChoice, choices: strategies,
		usage: "how to place workers: BALANCED spreads them across nodes; EFFICIENT fills one node at a time (default BALANCED)"},
	{path: "scheduler.restricted", long: "restricted", form: asSwitch,
		usage: "do not trust the scheduler's machines: its processors can call only their own sockets and those that you grant, and their code cannot declare schedules or webhooks"},
}

var schedulerColumns = standard(
	text("Strategy", func(o *messages.Object) string { return o.GetScheduler().GetStrategy() }),
	status,
)

// newScheduler returns the scheduler commands in pyfi's word order.
func newScheduler(c *cli) *cobra.Command {
	t := thingOf(messages.Kind_KIND_SCHEDULER)
	cmd := listing(c, t, "Manage schedulers (named groups of nodes)")
	cmd.AddCommand(renamed("add", newAddObject(c, t)), renamed("update", newUpdateObject(c, t)), renamed("delete", newDeleteObject(c, t)))
	otherWords(c, cmd, "nodes schedule work automatically; to list timed schedules, run: flowcli ls schedules")
	return cmd
}

// newWorker returns pyfi's alias for `ls workers`.
func newWorker(c *cli) *cobra.Command {
	cmd := listing(c, thingOf(messages.Kind_KIND_WORKER), "List workers")
	otherWords(c, cmd, "nodes start workers automatically, up to the processor's concurrency; to change it, run: flowcli update processor -n NAME -w NUMBER")
	argv.Guess(cmd, "to run the app that is installed here, use flow-node worker with the same flags", "--app", "--celery", "--django")
	return cmd
}

// listing returns a command that is named after a kind and lists its objects.
func listing(c *cli, t thing, short string) *cobra.Command {
	cmd := &cobra.Command{Use: t.name, Short: short, Hidden: true, Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return c.listObjects(cmd.Context(), t, "", 1, 0) }}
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
func otherWords(c *cli, verb *cobra.Command, why string) {
	start := nothingToDo(c, "start", "Not needed", why)
	start.RunE = func(*cobra.Command, []string) error { return c.notNeeded(verb.CommandPath(), why) }
	argv.Otherwise(verb, start)
}
