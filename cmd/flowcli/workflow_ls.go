package main

import (
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/workflow"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// isMember reports whether a workflow is a member of another workflow's map. A member has its parent's
// name, and was not submitted by a user.
func isMember(call *messages.CallInfo) bool {
	return call.IsWorkflow && call.Flowparent != "" && call.Path != ""
}

// hasOtherName reports whether a name filter excludes call.
func (f *callsFlags) hasOtherName(call *messages.CallInfo) bool {
	return f.name != "" && call.Socket != f.name
}

// someWorkflows returns a page of workflows, applying the filters that the network does not support. It
// stops when the page is full. If all is false, the total counts only the workflows found so far.
func (c *cli) someWorkflows(ctx context.Context, net *client.Client, request *messages.ListCallsRequest, f *callsFlags) (found *messages.ListCallsResponse, all bool, err error) {
	var calls []*messages.CallInfo
	rows, end := max(f.rows, 0), max(f.rows, 0)*max(f.page, 1)
	for pages := newWorkflowPages(net, request); !all && len(calls) <= end; all = pages.done() {
		next, err := pages.next(ctx)
		if err != nil {
			return nil, false, err
		}
		calls = append(calls, slices.DeleteFunc(next, f.isUnlisted)...)
	}
	found = &messages.ListCallsResponse{Total: int64(len(calls)), Calls: calls[min(end-rows, len(calls)):min(end, len(calls))]}
	if c.structured() { // structured output includes results
		err = withValues(ctx, net, found.Calls, false)
	}
	return found, all, err
}

// listWorkflows lists workflows, or only those that wait for an answer. It lists one page if the user
// asks for one. By default it lists all, except that tables and documents of all runs have pages.
func (c *cli) listWorkflows(ctx context.Context, f *callsFlags, waiting bool) error {
	if f.id != "" && f.id != show && !waiting {
		return c.listCalls(ctx, f)
	}
	if f.page < 1 || f.rows < 1 || f.rows > messages.MaxPageRows {
		return messages.Errorf(messages.Invalid, "list workflows", "", "--page must be at least 1, and --rows must be from 1 to %d", messages.MaxPageRows)
	}
	if waiting {
		return c.listAwaiting(ctx, f)
	}
	if !f.whole || c.output != asRows && !c.csv && (f.id != show || c.structured()) {
		return c.listCalls(ctx, f)
	}
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	request := &messages.ListCallsRequest{Workflows: true, States: f.states, Unfinished: f.unfinished, Rows: scanPageRows}
	write := func(calls []*messages.CallInfo) error {
		calls = slices.DeleteFunc(calls, f.isUnlisted)
		switch {
		case c.structured():
			if err := withValues(ctx, net, calls, true); err != nil {
				return err
			}
			return c.writeList(callDocuments(calls), nil)
		case f.id == show:
			return c.printIDs(&messages.ListCallsResponse{Calls: calls}, f)
		}
		return c.callsTable(ctx, &messages.ListCallsResponse{Calls: calls}, f)
	}
	if err := write(nil); err != nil { // the header of a CSV file
		return err
	}
	return everyWorkflow(ctx, net, request, write)
}

// isUnlisted reports whether `workflow ls` leaves a workflow out.
func (f *callsFlags) isUnlisted(call *messages.CallInfo) bool {
	return isMember(call) || f.hasOtherName(call)
}

// withValues replaces listed calls with complete ones. A call that has since been deleted stays as listed.
func withValues(ctx context.Context, net *client.Client, calls []*messages.CallInfo, arguments bool) error {
	return forEachConcurrently(calls, func(i int) error {
		call, err := net.GetCall(ctx, calls[i].Id, arguments)
		switch {
		case errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone):
			return nil
		case err == nil:
			calls[i] = call
		}
		return err
	})
}

// listAwaiting lists the events that workflows wait for.
func (c *cli) listAwaiting(ctx context.Context, f *callsFlags) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	around := newAncestors(net)
	var calls []*messages.CallInfo
	err = everyWorkflow(ctx, net, &messages.ListCallsRequest{Workflows: true, Awaiting: true, Rows: scanPageRows}, func(page []*messages.CallInfo) error {
		calls = append(calls, slices.DeleteFunc(page, func(call *messages.CallInfo) bool {
			return f.hasOtherName(call) && f.hasOtherName(around.outermost(ctx, call))
		})...)
		return nil
	})
	if err != nil {
		return err
	}
	if f.whole {
		f.rows = max(f.rows, len(calls))
	}
	end := min(f.page*f.rows, len(calls))
	found := &messages.ListCallsResponse{Total: int64(len(calls)), Calls: calls[min((f.page-1)*f.rows, end):end]}
	switch {
	case c.structured():
		err = c.writeList(callDocuments(found.Calls), callsDocument(found, f))
	case f.id == show:
		return c.printIDs(found, f)
	default:
		err = c.awaitingTable(ctx, around, found.Calls)
	}
	if err == nil && end < len(calls) {
		c.more(f.page, messages.MaxPageRows)
	}
	return err
}

func (c *cli) awaitingTable(ctx context.Context, around ancestors, calls []*messages.CallInfo) error {
	var rows [][]string
	for _, call := range calls {
		name := call.Name
		if outer := around.outermost(ctx, call).Socket; !c.csv && outer != call.Socket {
			name += ", within " + outer
		}
		for _, e := range call.Awaits {
			until := ""
			if e.Until != 0 {
				until = clock(e.Until)
			}
			rows = append(rows, []string{call.Id, name, e.Event, e.Path, clock(e.Since), until})
		}
	}
	if err := c.table([]string{"ID", "Name", "Event", "Path", "Since", "Until"}, rows); err != nil || c.csv {
		return err
	}
	if len(calls) > 0 {
		c.notef("to see a request, run: flowcli workflow show ID; to answer it, run: flowcli approve ID or flowcli reject ID")
	}
	return nil
}

func newWorkflowLs(c *cli) *cobra.Command {
	f := &callsFlags{page: 1, workflows: true}
	cmd := &cobra.Command{
		Use:   "ls [NAME]",
		Short: "List workflows, or the runs of a named workflow, newest first",
		Long: `List workflows, or the runs of a named workflow, newest first. Calls of durable
functions are also listed, with the function's socket as the workflow name.

--waiting, -i, -o jsonl and --csv list all workflows, unless you pass --page or --rows.
Otherwise, table, JSON and YAML output show one page and indicate whether there are more.`,
		Example: "flowcli ls workflows\nflowcli ls workflows nightly --state failed\nflowcli ls workflows --waiting\nflowcli ls workflows --saved",
		Args:    atMostOne,
	}
	flags := cmd.Flags()
	waiting := flags.Bool("waiting", false, "list only workflows that are waiting for an answer, and show the event")
	stalled := flags.Bool("stalled", false, "list all durable calls that are stalled and cannot continue, and show the reason")
	saved := flags.Bool("saved", false, "list saved workflows")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.name = objectName(firstOf(args...))
		if *saved && f.name != "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), f.name, "--saved lists all saved workflows, so it cannot be used with a name").WithHint("flowcli workflow show %s", f.name)
		}
		if *saved {
			return c.listSaved(cmd.Context())
		}
		if *stalled {
			return c.listStalled(cmd.Context(), f)
		}
		f.whole = !cmd.Flag("page").Changed && !cmd.Flag("rows").Changed
		return c.listWorkflows(cmd.Context(), f, *waiting)
	}
	flags.StringVar(&f.id, "id", "", "filter by workflow ID; without a value, print only IDs")
	argv.Optional(flags, "id", show)
	flags.IntVar(&f.page, "page", 1, "page number")
	flags.IntVar(&f.rows, "rows", defaultRows, "rows per page, up to 1000, or up to 100 for JSON and YAML")
	flags.BoolVar(&f.unfinished, "unfinished", false, "list only workflows that have not completed")
	flags.StringSliceVar(&f.states, "state", nil, "filter by state")
	for long, short := range map[string]string{"id": "i", "page": "p", "rows": "r", "unfinished": "u"} {
		argv.Short(flags, long, short)
	}
	c.register(cmd, "state", cobra.FixedCompletions([]string{"finished", "failed", "cancelled"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// listSaved lists the saved workflows.
func (c *cli) listSaved(ctx context.Context) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	var rows [][]string
	list := []any{}
	_, err = everyObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_PROCESSOR}, math.MaxInt, func(o *messages.Object) {
		saved := workflow.SavedIn(o)
		if saved == nil {
			return
		}
		root, err := tree.Read([]byte(saved.Code))
		if err != nil {
			return
		}
		rows = append(rows, []string{o.Name, strconv.FormatUint(saved.Version, 10), o.Owner, clock(o.Lastupdated), strings.Replace(o.Status, "running", "ready", 1)})
		list = append(list, document.Object{{Name: "name", Value: o.Name}, {Name: "version", Value: saved.Version}, {Name: "owner", Value: o.Owner},
			{Name: "status", Value: o.Status}, {Name: "workflow", Value: root}})
	})
	if err != nil {
		return err
	}
	if c.structured() {
		return c.write(limitRows(c, list))
	}
	return c.table([]string{"Name", "Version", "Owner", "Last Updated", "Status"}, rows)
}
