package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

const (
	defaultRows   = 10  // calls that a page shows
	maxResultRows = 100 // calls that a page may have when their results come along
)

// show is the value of a flag that stands alone: show that column, or only the
// ids. No object has this name, since a name has no control characters.
const show = "\x00show"

// callsFlags are what `ls calls` takes.
type callsFlags struct {
	callFilter
	page, rows int
	whole      bool // nobody asked for a page
	ascend     bool
	workflows  bool // only these
	atLeast    bool // the total that was found is not that of all
	id         string
	name       string // only workflows of this name
}

func newLsCalls(c *cli) *cobra.Command {
	f := &callsFlags{}
	cmd := &cobra.Command{
		Use:   "calls",
		Short: "List calls, newest first",
		Long: `List calls, newest first, one page at a time.

-i, -t and -tk can be used without a value. -i then prints only IDs, -t adds a column for
the run, and -tk adds a column for the function.

-o jsonl and --csv stream all matching calls, one per line, unless you request a page.
JSON output includes each call's arguments and result.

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
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.whole = !cmd.Flag("page").Changed && !cmd.Flag("rows").Changed
			return c.listCalls(cmd.Context(), f)
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&f.page, "page", 1, "page number")
	flags.IntVar(&f.rows, "rows", defaultRows, "rows per page, up to 1000; JSON and YAML output includes results, so it is limited to 100")
	flags.BoolVar(&f.unfinished, "unfinished", false, "select only calls that have not completed")
	flags.BoolVar(&f.ascend, "ascend", false, "oldest first")
	flags.StringVar(&f.id, "id", "", "filter by call ID; without a value, print only IDs")
	flags.StringVar(&f.tracking, "tracking", "", "filter by tracking ID, which a call shares with all calls that it triggers; without a value, add a column with the tracking ID")
	flags.StringVar(&f.task, "task", "", "filter by task; without a value, add a column for the function")
	flags.StringVar(&f.socket, "socket", "", "filter by socket")
	f.defineSince(cmd)
	f.defineTag(cmd)
	f.search.define(cmd)
	flags.StringSliceVar(&f.states, "state", nil, "filter by state")
	for long, short := range map[string]string{"page": "p", "rows": "r", "unfinished": "u", "ascend": "a", "id": "i", "tracking": "t", "task": "tk", "socket": "s"} {
		argv.Short(flags, long, short)
	}
	for _, long := range []string{"id", "tracking", "task"} {
		argv.Optional(flags, long, show)
	}
	c.completeFields(cmd)
	c.register(cmd, "state", cobra.FixedCompletions([]string{"queued", "running", "finished", "failed", "cancelled", "expired"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func (c *cli) listCalls(ctx context.Context, f *callsFlags) error {
	if f.page < 1 || f.rows < 1 || f.rows > messages.MaxPageRows {
		return messages.Errorf(messages.Invalid, "list calls", "", "--page must be at least 1, and --rows must be from 1 to %d", messages.MaxPageRows)
	}
	if c.structured() && f.rows > maxResultRows && !f.whole {
		return messages.Errorf(messages.Invalid, "list calls", "", "with %s output, --rows is limited to %d, because each row includes the call's result", c.output, maxResultRows)
	}
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	if f.tracking, err = c.resolveRun(ctx, net, f.tracking); err != nil {
		return err
	}
	if f.id, err = expandID(ctx, net, f.id); err != nil {
		return err
	}
	if f.whole && c.wantsAllRows() && (f.id == "" || f.id == show) {
		return c.allCalls(ctx, net, f)
	}
	found, err := c.findCalls(ctx, net, f)
	if err != nil {
		return err
	}
	switch {
	case c.structured():
		if err := withArguments(ctx, net, found.Calls); err != nil {
			return err
		}
		if (f.whole || f.workflows || c.wantsAllRows()) && found.Total > int64(f.page)*int64(f.rows) {
			defer c.more(f.page, maxResultRows)
		}
		return c.writeList(callDocuments(found.Calls), callsDocument(found, f))
	case f.id == show:
		return c.printIDs(found, f)
	case c.csv && found.Total > int64(f.page)*int64(f.rows):
		defer c.more(f.page, messages.MaxPageRows)
	}
	if err := c.callsTable(ctx, found, f); err != nil || f.name == "" || found.Total > 0 {
		return err
	}
	if _, err := net.Get(ctx, messages.Kind_KIND_SOCKET, f.name); err == nil {
		c.notef("to list the calls of socket %s, whose IDs also work with `workflow show`, run: flowcli ls calls --socket %[1]s", f.name)
	}
	return nil
}

// printIDs prints the IDs of a page's calls, a line each.
func (c *cli) printIDs(found *messages.ListCallsResponse, f *callsFlags) error {
	for _, call := range found.Calls {
		fmt.Fprintln(c.out, call.Id)
	}
	if found.Total > int64(f.page)*int64(f.rows) {
		c.more(f.page, messages.MaxPageRows)
	}
	return nil
}

func (c *cli) findCalls(ctx context.Context, net *client.Client, f *callsFlags) (*messages.ListCallsResponse, error) {
	if f.id != "" && f.id != show {
		call, err := net.GetCall(ctx, f.id, false)
		if err != nil {
			return nil, err
		}
		return &messages.ListCallsResponse{Calls: []*messages.CallInfo{call}, Total: 1}, nil
	}
	request, err := f.chosen().request(ctx, net)
	if err != nil {
		return nil, err
	}
	if request.search != nil {
		if f.ascend {
			return nil, messages.Errorf(messages.Invalid, "list calls", "--ascend", "this flag cannot be used with --text, --type or --until, because searches always list the newest calls first")
		}
		found, err := c.searchPage(ctx, net, request, f.rows, f.page)
		f.atLeast = found.GetTotal() > int64(f.page)*int64(f.rows) // the search stopped there
		return found, err
	}
	if f.workflows {
		found, all, err := c.someWorkflows(ctx, net, request.ListCallsRequest, f)
		f.atLeast = !all
		return found, err
	}
	request.Ascend, request.Rows, request.Page, request.Results = f.ascend, int32(f.rows), int32(f.page), c.structured()
	return net.ListCalls(ctx, request.ListCallsRequest)
}

// chosen is the filter alone: -t and -tk may only ask for a column.
func (f *callsFlags) chosen() *callFilter {
	filter := f.callFilter
	if filter.tracking == show {
		filter.tracking = ""
	}
	if filter.task == show {
		filter.task = ""
	}
	return &filter
}

// allCalls writes all calls that are chosen, a page at a time as they come.
func (c *cli) allCalls(ctx context.Context, net *client.Client, f *callsFlags) error {
	request, err := f.chosen().request(ctx, net)
	if err != nil {
		return err
	}
	request.Ascend, request.Workflows = f.ascend, f.workflows
	if c.structured() {
		request.Rows, request.Results = maxResultRows, true
	}
	written := false
	err = c.everyCall(ctx, net, request, func(calls []*messages.CallInfo) error {
		written = true
		if c.csv {
			return c.callsTable(ctx, &messages.ListCallsResponse{Calls: calls}, f)
		}
		if err := withArguments(ctx, net, calls); err != nil {
			return err
		}
		return c.writeList(callDocuments(calls), nil)
	})
	if err == nil && c.csv && !written { // a header says that it is empty
		return c.callsTable(ctx, &messages.ListCallsResponse{}, f)
	}
	return err
}

// socketOfTask finds the one socket in front of a task, since calls are kept
// by socket. A task is named by its name, its id, or its function alone.
func socketOfTask(ctx context.Context, net *client.Client, task string) (string, error) {
	var sockets []string
	tasks := map[string]bool{task: true}
	_, err := everyObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_TASK}, maxNames, func(o *messages.Object) {
		if o.Name == task {
			tasks[o.Id] = true
		}
	})
	if err != nil {
		return "", err
	}
	_, err = everyObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, maxNames, func(o *messages.Object) {
		if s := o.GetSocket(); tasks[s.GetTask()] || s.GetFunction() == task {
			sockets = append(sockets, o.Name)
		}
	})
	switch {
	case err != nil:
		return "", err
	case len(sockets) == 0:
		return "", messages.Errorf(messages.NotFound, "list calls", "task "+task, "no socket (call queue) matches this task name").
			WithHint("flowcli ls sockets")
	case len(sockets) > 1:
		return "", messages.Errorf(messages.Invalid, "list calls", "task "+task, "several sockets (call queues) match this task name: %v", sockets).
			WithHint("select one with --socket")
	}
	return sockets[0], nil
}

func (c *cli) callsTable(ctx context.Context, found *messages.ListCallsResponse, f *callsFlags) error {
	place := []string{"Page", "Row"}
	if c.csv || c.forPeople() {
		place = nil
	}
	columns, cells := c.callColumns()
	header := append(place, columns...)
	showRun := f.tracking == show || f.tracking != "" && !c.forPeople()
	if showRun {
		header = append(header, "Tracking")
	}
	functions := map[string]string{}
	if f.task != "" {
		header = append(header, "Task")
		_, err := everyObject(ctx, c.network, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, maxNames, func(o *messages.Object) {
			functions[o.Name], functions[o.Id] = o.GetSocket().GetFunction(), o.GetSocket().GetFunction()
		})
		if err != nil {
			return err
		}
	}
	var rows [][]string
	for i, call := range found.Calls {
		row := append([]string{strconv.Itoa(f.page), strconv.Itoa((f.page-1)*f.rows + i + 1)}[:len(place)], cells(call)...)
		if showRun {
			row = append(row, call.Tracking)
		}
		if f.task != "" {
			row = append(row, functions[call.Socket])
		}
		rows = append(rows, row)
	}
	if err := c.table(header, rows); err != nil || c.csv {
		return err
	}
	line := pageLine(c.say, f.page, f.rows, found.Total)
	if f.atLeast {
		line = fmt.Sprintf("Page %d of at least %d records", f.page, found.Total)
	}
	if !c.forPeople() || f.page > 1 || found.Total > int64(f.rows) {
		if _, err := fmt.Fprintln(c.out, line); err != nil {
			return err
		}
	}
	if found.AtGates > 0 {
		_, err := fmt.Fprintf(c.out, c.say("Not listed: %d messages that are waiting at gates for other inputs; see flowcli ls gates\n", "Not listed: %d messages that wait at gates for others, and are no calls yet; see: flowcli ls gates\n"), found.AtGates)
		return err
	}
	return nil
}

// callHeader and callRow are the columns that every table of calls has.
var callHeader = []string{"Name", "ID", "Owner", "Last Updated", "Socket", "Started", "Finished", "State"}

func callRow(call *messages.CallInfo) []string {
	return []string{firstOf(call.StepName, call.Name), call.Id, call.Owner, clock(call.Lastupdated), call.Socket, clock(startOf(call)), clock(call.Finished), shownState(call)}
}

// startOf returns when a call started. No worker starts a workflow, so it starts when it is received.
func startOf(call *messages.CallInfo) int64 {
	if call.IsWorkflow || call.Kind.Durable() && call.Started != 0 { // Started is the time of the last turn
		return call.Received
	}
	return call.Started
}

func shownState(call *messages.CallInfo) string {
	switch {
	case call.Stalled != "":
		return "stalled"
	case callinfo.IsPaused(call):
		return "paused"
	case call.Held == messages.Hold_HOLD_DELAYED.Word():
		return call.Held
	}
	return stateOf(call)
}

func callDocuments(calls []*messages.CallInfo) []document.Object {
	list := []document.Object{}
	for _, call := range calls {
		list = append(list, callDocument(call))
	}
	return list
}

func callsDocument(found *messages.ListCallsResponse, f *callsFlags) document.Object {
	return document.Object{
		{Name: "calls", Value: callDocuments(found.Calls)},
		{Name: "page", Value: f.page},
		{Name: "pages", Value: max(1, (found.Total+int64(f.rows)-1)/int64(f.rows))},
		{Name: "rows", Value: f.rows},
		{Name: "total", Value: found.Total},
		{Name: "at_gates", Value: found.AtGates},
	}
}
