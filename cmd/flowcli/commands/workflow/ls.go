package workflow

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// listWorkflows lists workflows, or only those that wait for an answer. It lists one page if the user
// asks for one. By default it lists all, except that tables and documents of all runs have pages.
func listWorkflows(ctx context.Context, c *cli.CLI, f *calls.ListFlags, waiting bool) error {
	if f.ID != "" && f.ID != calls.NoValue && !waiting {
		return calls.List(ctx, c, f)
	}
	if f.Page < 1 || f.Rows < 1 || f.Rows > messages.MaxPageRows {
		return messages.Errorf(messages.Invalid, "list workflows", "", "--page must be at least 1, and --rows must be from 1 to %d", messages.MaxPageRows)
	}
	if waiting {
		return listAwaiting(ctx, c, f)
	}
	if !f.All || c.DocumentFormat != cli.FormatJSONLines && !c.Delimited && (f.ID != calls.NoValue || c.Structured()) {
		return calls.List(ctx, c, f)
	}
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	request := &messages.ListCallsRequest{Workflows: true, States: f.States, Unfinished: f.Unfinished, Tags: f.Tags(), Rows: calls.ScanPageRows}
	write := func(listed []*messages.CallInfo) error {
		listed = slices.DeleteFunc(listed, f.IsUnlisted)
		switch {
		case c.Structured():
			if err := calls.WithValues(ctx, net, listed, true); err != nil {
				return err
			}
			return c.WriteList(view.CallDocuments(listed), nil)
		case f.ID == calls.NoValue:
			return calls.PrintIDs(c, &messages.ListCallsResponse{Calls: listed}, f)
		}
		return calls.PrintPage(ctx, c, &messages.ListCallsResponse{Calls: listed}, f)
	}
	if err := write(nil); err != nil { // the header of a CSV file
		return err
	}
	return calls.ForEachWorkflow(ctx, calls.ForDisplay(c, net), request, write)
}

// listAwaiting lists the events that workflows wait for.
func listAwaiting(ctx context.Context, c *cli.CLI, f *calls.ListFlags) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	around := calls.NewAncestors(net)
	var listed []*messages.CallInfo
	err = calls.ForEachWorkflow(ctx, calls.ForDisplay(c, net), &messages.ListCallsRequest{Workflows: true, Awaiting: true, Tags: f.Tags(), Rows: calls.ScanPageRows}, func(page []*messages.CallInfo) error {
		listed = append(listed, slices.DeleteFunc(page, func(call *messages.CallInfo) bool {
			return f.HasOtherName(call) && f.HasOtherName(around.Outermost(ctx, call))
		})...)
		return nil
	})
	if err != nil {
		return err
	}
	if f.All {
		f.Rows = max(f.Rows, len(listed))
	}
	end := min(f.Page*f.Rows, len(listed))
	found := &messages.ListCallsResponse{Total: int64(len(listed)), Calls: listed[min((f.Page-1)*f.Rows, end):end]}
	switch {
	case c.Structured():
		err = c.WriteList(view.CallDocuments(found.Calls), calls.PageDocument(found, f))
	case f.ID == calls.NoValue:
		return calls.PrintIDs(c, found, f)
	default:
		err = awaitingTable(ctx, c, around, found.Calls)
	}
	if err == nil && end < len(listed) {
		c.NoteMoreRows(f.Page, messages.MaxPageRows)
	}
	return err
}

func awaitingTable(ctx context.Context, c *cli.CLI, around calls.Ancestors, calls []*messages.CallInfo) error {
	var rows [][]string
	for _, call := range calls {
		name := call.Name
		if outer := around.Outermost(ctx, call).Socket; !c.Delimited && outer != call.Socket {
			name += ", within " + outer
		}
		for _, e := range call.Awaits {
			until := ""
			if e.Until != 0 {
				until = view.Clock(e.Until)
			}
			rows = append(rows, []string{call.Id, name, view.EventName(e.Event, e.Match), e.Path, view.Clock(e.Since), until})
		}
	}
	if err := c.WriteTable([]string{"ID", "Name", "Event", "Path", "Since", "Until"}, rows); err != nil || c.Delimited {
		return err
	}
	if len(calls) > 0 {
		c.Notef("to see a request, run: flowcli workflow show ID; to answer it, run: flowcli approve ID or flowcli reject ID")
	}
	return nil
}

func newWorkflowLs(c *cli.CLI) *cobra.Command {
	f := &calls.ListFlags{Page: 1, Workflows: true}
	cmd := &cobra.Command{
		Use:   "ls [NAME]",
		Short: "List workflows, or the runs of a named workflow, newest first",
		Long: `List workflows, or the runs of a named workflow, newest first. Calls of durable
functions are also listed, with the function's socket as the workflow name.

--waiting, -i, -o jsonl and --csv list all workflows, unless you pass --page or --rows.
Otherwise, table, JSON and YAML output show one page and indicate whether there are more.

--match lists the stored answers of one durable function, and the calls that are waiting for
them. Without a value, it lists the newest answers with any match.`,
		Example: "flowcli ls workflows\nflowcli ls workflows nightly --state failed\nflowcli ls workflows --waiting\nflowcli ls workflows --saved\n" +
			"flowcli ls workflows -s shop.fulfil --match pay_7",
		Args: command.AtMostOne,
	}
	flags := cmd.Flags()
	waiting := flags.Bool("waiting", false, "list only workflows that are waiting for an answer, and show the event")
	stalled := flags.Bool("stalled", false, "list all durable calls that are stalled and cannot continue, and show the reason")
	saved := flags.Bool("saved", false, "list saved workflows")
	socket := flags.String("socket", "", "list only the calls of this durable function; the same as NAME")
	argv.Short(flags, "socket", "s")
	c.CompleteFlag(cmd, "socket", c.CompleteNames(messages.Kind_KIND_SOCKET))
	match := flags.String("match", "", "list the stored answers and the waiting calls that have this match; without a value, list the newest answers")
	argv.Optional(flags, "match", calls.NoValue)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *socket != "" && len(args) > 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--socket", "the flag cannot be combined with a name")
		}
		f.Name = command.ObjectName(cmp.Or(*socket, cmp.Or(args...)))
		if cmd.Flag("match").Changed {
			return listAnswers(c, cmd, f, *match)
		}
		if *saved && f.Name != "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), f.Name, "--saved lists all saved workflows, so it cannot be used with a name").WithHint("flowcli workflow show %s", f.Name)
		}
		if *saved && len(f.Tags()) > 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--tag", "only runs have tags, so this flag cannot be used with --saved")
		}
		if *saved {
			return listSaved(cmd.Context(), c)
		}
		if *stalled {
			return listStalled(cmd.Context(), c, f)
		}
		f.All = !cmd.Flag("page").Changed && !cmd.Flag("rows").Changed
		return listWorkflows(cmd.Context(), c, f, *waiting)
	}
	flags.StringVar(&f.ID, "id", "", "filter by workflow ID; without a value, print only IDs")
	argv.Optional(flags, "id", calls.NoValue)
	flags.IntVar(&f.Page, "page", 1, "page number")
	flags.IntVar(&f.Rows, "rows", cli.DefaultRows, "rows per page, up to 1000, or up to 100 for JSON and YAML")
	flags.BoolVar(&f.Unfinished, "unfinished", false, "list only workflows that have not completed")
	f.DefineTag(cmd)
	flags.StringSliceVar(&f.States, "state", nil, "filter by state")
	for long, short := range map[string]string{"id": "i", "page": "p", "rows": "r", "unfinished": "u"} {
		argv.Short(flags, long, short)
	}
	c.CompleteFlag(cmd, "state", cobra.FixedCompletions([]string{"finished", "failed", "cancelled"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// listSaved lists the saved workflows.
func listSaved(ctx context.Context, c *cli.CLI) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	var rows [][]string
	list := []any{}
	_, err = cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_PROCESSOR}, math.MaxInt, func(o *messages.Object) {
		saved := objects.SavedWorkflow(o)
		if saved == nil {
			return
		}
		root, err := tree.Read([]byte(saved.Code))
		if err != nil {
			return
		}
		rows = append(rows, []string{o.Name, strconv.FormatUint(saved.Version, 10), o.Owner, view.Clock(o.Lastupdated), strings.Replace(o.Status, "running", "ready", 1)})
		list = append(list, document.Object{{Name: "name", Value: o.Name}, {Name: "version", Value: saved.Version}, {Name: "owner", Value: o.Owner},
			{Name: "status", Value: o.Status}, {Name: "workflow", Value: root}})
	})
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteDocument(cli.LimitRows(c, list))
	}
	return c.WriteTable([]string{"Name", "Version", "Owner", "Last Updated", "Status"}, rows)
}
