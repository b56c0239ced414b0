package call

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

func NewShow(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "call [ID]",
		Short: "Show a call's origin and history",
		Long: `Show a call's origin and history. With --name, show the latest call with that name.

JSON output includes these counters:

  attempts  times the call was assigned to a slot, even if it did not start there
  tries     attempts that failed or timed out
  crashes   attempts whose worker crashed
  lost      attempts whose node was lost`,
		Example: `flowcli ls call --id 0193a1b2-c3d4-7001-8f00-0123456789ab -r
flowcli ls call -n pyfi.processors.sample.do_this
flowcli ls call --id 0193a1b2-c3d4-7001-8f00-0123456789ab --tree
flowcli ls call 0193a1b2-c3d4-7001-8f00-0123456789ab --flow
flowcli -o json ls call --id 0193a1b2-c3d4-7001-8f00-0123456789ab`,
		Args: command.AtMostOne,
	}
	command.NameFlags(cmd, "call")
	c.CompleteFlag(cmd, "name", c.CompleteNames(messages.Kind_KIND_SOCKET))
	result := cmd.Flags().Bool("result", false, "include the result of the call")
	argv.Short(cmd.Flags(), "result", "r")
	tree := cmd.Flags().Bool("tree", false, "show the tree of calls that this call triggered, with the state of each unfinished call")
	argv.Short(cmd.Flags(), "tree", "t")
	graph := cmd.Flags().Bool("graph", false, "show a graph of this call and all related calls (those with the same tracking ID)")
	argv.Short(cmd.Flags(), "graph", "g")
	flow := cmd.Flags().Bool("flow", false, "list the calls of the same workflow, and draw a graph of their sockets; outside a workflow, list the calls with the same tracking ID")
	argv.Short(cmd.Flags(), "flow", "f")
	web := cmd.Flags().Bool("web", false, "print the URL of the call's page in the web UI")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id, err := callNamed(c, cmd, args)
		if err != nil {
			return err
		}
		switch {
		case *web:
			return linkCall(cmd.Context(), c, id)
		case *flow:
			return showFlow(cmd.Context(), c, id)
		case *graph:
			return drawCalls(cmd.Context(), c, id, true)
		case *tree:
			return drawTree(cmd.Context(), c, id)
		}
		return calls.Show(cmd.Context(), c, id, calls.Parts{Result: *result})
	}
	return cmd
}

// drawTree draws what a call caused: of a workflow its parts, which may be thousands of calls, and of a
// loop the latest round.
func drawTree(ctx context.Context, c *cli.CLI, id string) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	call, err := net.GetCall(ctx, id, false)
	if err != nil {
		return err
	}
	if call.IsWorkflow {
		return calls.ShowWorkflow(ctx, c, id)
	}
	if call.Workflow != "" {
		if latest, err := net.GetCall(ctx, call.Workflow, false); err == nil && latest.Round > 1 {
			return calls.ShowWorkflow(ctx, c, id)
		}
	}
	return drawCalls(ctx, c, id, false)
}

// callNamed is the id of the call that is meant. A name is that of many calls;
// the latest is meant.
func callNamed(c *cli.CLI, cmd *cobra.Command, args []string) (string, error) {
	name, err := command.Named(cmd, args)
	if err != nil {
		return name, err
	}
	if !cmd.Flag("name").Changed {
		return calls.Resolve(c, cmd, name)
	}
	net, err := c.ConnectToRead()
	if err != nil {
		return "", err
	}
	latest, err := net.ListLatestCalls(cmd.Context(), &messages.ListCallsRequest{Socket: name, Rows: 1, Page: 1})
	if err != nil {
		return "", err
	}
	if len(latest.Calls) == 0 {
		return "", messages.Errorf(messages.NotFound, "show call", name, "no call has this name").WithHint("flowcli ls calls")
	}
	return latest.Calls[0].Id, nil
}

func NewList(c *cli.CLI) *cobra.Command {
	f := &calls.ListFlags{}
	cmd := &cobra.Command{
		Use:   "calls",
		Short: "List calls, newest first",
		Long: `List calls, newest first, one page at a time.

-i, -t and -tk can be used without a value. -i then prints only IDs, -t adds a column for
the run, and -tk adds a column for the function.

-o jsonl and --csv stream all matching calls, one per line, unless you request a page.
JSON output includes each call's arguments and result.

The steps of durable functions are listed only with -t ID, --stalled or a search such as
--text. The table "step" of "flowcli sql" has all of them.

Messages that are waiting at a gate for other arguments are not calls yet, so they are not
listed. The number of such messages appears below the table, or as "at_gates" in JSON. At
most 1,000 are counted per partition.
Use "flowcli ls gates" to find them, and "flowcli call show ID" to show one.`,
		Example: `flowcli ls calls
flowcli ls calls -p 2 -r 20 -u
flowcli ls calls -s pyfi.processors.sample.do_this --state failed
flowcli ls calls -t 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli ls calls --state failed --since 1d -o csv > failed.csv
flowcli ls calls --text "order 17" --since 2026-01-31`,
		Args: command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.All = !cmd.Flag("page").Changed && !cmd.Flag("rows").Changed
			return calls.List(cmd.Context(), c, f)
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&f.Page, "page", 1, "page number")
	flags.IntVar(&f.Rows, "rows", cli.DefaultRows, "rows per page, up to 1000; JSON and YAML output includes results, so it is limited to 100")
	flags.BoolVar(&f.Unfinished, "unfinished", false, "select only calls that have not completed")
	flags.BoolVar(&f.Ascend, "ascend", false, "oldest first")
	flags.StringVar(&f.ID, "id", "", "filter by call ID; without a value, print only IDs")
	flags.StringVar(&f.Tracking, "tracking", "", "filter by tracking ID, which a call shares with all calls that it triggers; without a value, add a column with the tracking ID")
	flags.StringVar(&f.Task, "task", "", "filter by task; without a value, add a column for the function")
	flags.StringVar(&f.Socket, "socket", "", "filter by socket")
	flags.StringVar(&f.Actor, "actor", "", "filter by actor, as PROCESSOR.CLASS/ID")
	f.DefineSince(cmd)
	f.DefineTag(cmd)
	flags.BoolVar(&f.Stalled, "stalled", false, "select only calls and steps that have stalled")
	f.Search.Define(cmd)
	flags.StringSliceVar(&f.States, "state", nil, "filter by state")
	for long, short := range map[string]string{"page": "p", "rows": "r", "unfinished": "u", "ascend": "a", "id": "i", "tracking": "t", "task": "tk", "socket": "s"} {
		argv.Short(flags, long, short)
	}
	for _, long := range []string{"id", "tracking", "task"} {
		argv.Optional(flags, long, calls.NoValue)
	}
	c.CompleteFields(cmd)
	c.CompleteFlag(cmd, "state", cobra.FixedCompletions([]string{"queued", "running", "finished", "failed", "cancelled", "expired"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}
