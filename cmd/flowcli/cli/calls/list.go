package calls

import (
	"context"
	"fmt"
	"strconv"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NoValue is the value of a flag that stands alone: show that column, or only the
// ids. No object has this name, since a name has no control characters.
const NoValue = "\x00show"

// ListFlags are what `ls calls` takes.
type ListFlags struct {
	Filter
	Page, Rows int
	All        bool // nobody asked for a page
	Ascend     bool
	Workflows  bool // only these
	atLeast    bool // the total that was found is not that of all
	ID         string
	Name       string // only workflows of this name
	Actor      string // PROCESSOR.CLASS/ID
}

func List(ctx context.Context, c *cli.CLI, f *ListFlags) error {
	if f.Page < 1 || f.Rows < 1 || f.Rows > messages.MaxPageRows {
		return messages.Errorf(messages.Invalid, "list calls", "", "--page must be at least 1, and --rows must be from 1 to %d", messages.MaxPageRows)
	}
	if c.Structured() && f.Rows > cli.MaxResultRows && !f.All {
		return messages.Errorf(messages.Invalid, "list calls", "", "with %s output, --rows is limited to %d, because each row includes the call's result", c.DocumentFormat, cli.MaxResultRows)
	}
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	if err := f.resolve(ctx, c, net); err != nil {
		return err
	}
	if f.All && c.WantsAllRows() && (f.ID == "" || f.ID == NoValue) {
		return allCalls(ctx, c, net, f)
	}
	found, err := findCalls(ctx, c, net, f)
	if err != nil {
		return err
	}
	switch {
	case c.Structured():
		if err := withArguments(ctx, net, found.Calls); err != nil {
			return err
		}
		if (f.All || f.Workflows || c.WantsAllRows()) && found.Total > int64(f.Page)*int64(f.Rows) {
			defer c.NoteMoreRows(f.Page, cli.MaxResultRows)
		}
		return c.WriteList(view.CallDocuments(found.Calls), PageDocument(found, f))
	case f.ID == NoValue:
		return PrintIDs(c, found, f)
	case c.Delimited && found.Total > int64(f.Page)*int64(f.Rows):
		defer c.NoteMoreRows(f.Page, messages.MaxPageRows)
	}
	if err := PrintPage(ctx, c, found, f); err != nil || f.Name == "" || found.Total > 0 {
		return err
	}
	if _, err := net.Get(ctx, messages.Kind_KIND_SOCKET, f.Name); err == nil {
		c.Notef("to list the calls of socket %s, whose IDs also work with `workflow show`, run: flowcli ls calls --socket %[1]s", f.Name)
	}
	return nil
}

// resolve looks up the run, the call and the actor that the flags name.
func (f *ListFlags) resolve(ctx context.Context, c *cli.CLI, net *client.Client) (err error) {
	if f.Tracking, err = ResolveRun(ctx, c, net, f.Tracking); err != nil {
		return err
	}
	if f.ID, err = ExpandID(ctx, net, f.ID); err != nil || f.Actor == "" {
		return err
	}
	if f.Ascend {
		return messages.Errorf(messages.Invalid, "list calls", "--ascend", "this flag cannot be used with --actor, because searches always list the newest calls first")
	}
	f.Search.actor, err = cli.FindActor(ctx, c, net, f.Actor)
	return err
}

// PrintIDs prints the IDs of a page's calls, a line each.
func PrintIDs(c *cli.CLI, found *messages.ListCallsResponse, f *ListFlags) error {
	for _, call := range found.Calls {
		fmt.Fprintln(c.Out, call.Id)
	}
	if found.Total > int64(f.Page)*int64(f.Rows) {
		c.NoteMoreRows(f.Page, messages.MaxPageRows)
	}
	return nil
}

func findCalls(ctx context.Context, c *cli.CLI, net *client.Client, f *ListFlags) (*messages.ListCallsResponse, error) {
	if f.ID != "" && f.ID != NoValue {
		call, err := net.GetCall(ctx, f.ID, false)
		if err != nil {
			return nil, err
		}
		return &messages.ListCallsResponse{Calls: []*messages.CallInfo{call}, Total: 1}, nil
	}
	request, err := f.chosen().request(ctx, net)
	if err != nil {
		return nil, err
	}
	if request.Search != nil {
		if f.Ascend {
			return nil, messages.Errorf(messages.Invalid, "list calls", "--ascend", "this flag cannot be used with --text, --type, --until or --argument, because searches always list the newest calls first")
		}
		found, err := searchPage(ctx, c, net, request, f.Rows, f.Page)
		f.atLeast = found.GetTotal() > int64(f.Page)*int64(f.Rows) // the search stopped there
		return found, err
	}
	if f.Workflows {
		found, all, err := someWorkflows(ctx, c, net, request.ListCallsRequest, f)
		f.atLeast = !all
		return found, err
	}
	request.Ascend, request.Rows, request.Page, request.Results = f.Ascend, int32(f.Rows), int32(f.Page), c.Structured()
	request.Arguments = request.Results
	var found *messages.ListCallsResponse
	err = withoutSteps(request, func() (err error) {
		found, err = ForDisplay(c, net)(ctx, request.ListCallsRequest)
		return err
	})
	return found, err
}

// withoutSteps runs list so that it omits the steps of durable functions, as the SQL table call does. A
// search, a run and the stalled calls keep their steps. So does a network below level 16, whose lists also
// lack arguments.
func withoutSteps(q *Query, list func() error) error {
	if q.Search == nil && q.Socket+q.Tracking == "" && !q.Stalled && !q.Workflows {
		q.DurableSteps = new(false)
	}
	err := list()
	if messages.CodeOf(err) == messages.ErrorCode_UPGRADE_REQUIRED && (q.DurableSteps != nil || q.Arguments) {
		q.DurableSteps, q.Arguments = nil, false
		err = list()
	}
	return err
}

// chosen is the filter alone: -t and -tk may only ask for a column.
func (f *ListFlags) chosen() *Filter {
	filter := f.Filter
	if filter.Tracking == NoValue {
		filter.Tracking = ""
	}
	if filter.Task == NoValue {
		filter.Task = ""
	}
	return &filter
}

// allCalls writes all calls that are chosen, a page at a time as they come.
func allCalls(ctx context.Context, c *cli.CLI, net *client.Client, f *ListFlags) error {
	request, err := f.chosen().request(ctx, net)
	if err != nil {
		return err
	}
	request.Ascend, request.Workflows = f.Ascend, f.Workflows
	if c.Structured() {
		request.Rows, request.Results, request.Arguments = cli.MaxResultRows, true, true
	}
	written := false
	write := func(calls []*messages.CallInfo) error {
		written = true
		if c.Delimited {
			return PrintPage(ctx, c, &messages.ListCallsResponse{Calls: calls}, f)
		}
		if err := withArguments(ctx, net, calls); err != nil {
			return err
		}
		return c.WriteList(view.CallDocuments(calls), nil)
	}
	err = withoutSteps(request, func() error { return ForEachMatch(ctx, c, net, request, write) })
	if err == nil && c.Delimited && !written { // a header says that it is empty
		return PrintPage(ctx, c, &messages.ListCallsResponse{}, f)
	}
	return err
}

// socketOfTask finds the one socket in front of a task, since calls are kept
// by socket. A task is named by its name, its id, or its function alone.
func socketOfTask(ctx context.Context, net *client.Client, task string) (string, error) {
	var sockets []string
	tasks := map[string]bool{task: true}
	_, err := cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_TASK}, cli.MaxNames, func(o *messages.Object) {
		if o.Name == task {
			tasks[o.Id] = true
		}
	})
	if err != nil {
		return "", err
	}
	_, err = cli.ForEachObject(ctx, net, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, cli.MaxNames, func(o *messages.Object) {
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

func PrintPage(ctx context.Context, c *cli.CLI, found *messages.ListCallsResponse, f *ListFlags) error {
	place := []string{"Page", "Row"}
	if c.Delimited || c.HumanReadable() {
		place = nil
	}
	columns, cells := Columns(c)
	header := append(place, columns...)
	showRun := f.Tracking == NoValue || f.Tracking != "" && !c.HumanReadable()
	if showRun {
		header = append(header, "Tracking")
	}
	functions := map[string]string{}
	if f.Task != "" {
		header = append(header, "Task")
		_, err := cli.ForEachObject(ctx, c.Client, &messages.ListRequest{Kind: messages.Kind_KIND_SOCKET}, cli.MaxNames, func(o *messages.Object) {
			functions[o.Name], functions[o.Id] = o.GetSocket().GetFunction(), o.GetSocket().GetFunction()
		})
		if err != nil {
			return err
		}
	}
	var rows [][]string
	for i, call := range found.Calls {
		row := append([]string{strconv.Itoa(f.Page), strconv.Itoa((f.Page-1)*f.Rows + i + 1)}[:len(place)], cells(call)...)
		if showRun {
			row = append(row, call.Tracking)
		}
		if f.Task != "" {
			row = append(row, functions[call.Socket])
		}
		rows = append(rows, row)
	}
	if err := c.WriteTable(header, rows); err != nil || c.Delimited {
		return err
	}
	line := view.PageLine(c.Say, f.Page, f.Rows, found.Total)
	if f.atLeast {
		line = fmt.Sprintf("Page %d of at least %d records", f.Page, found.Total)
	}
	if !c.HumanReadable() || f.Page > 1 || found.Total > int64(f.Rows) {
		if _, err := fmt.Fprintln(c.Out, line); err != nil {
			return err
		}
	}
	if found.AtGates > 0 {
		_, err := fmt.Fprintf(c.Out, c.Say("Not listed: %d messages that are waiting at gates for other inputs; see flowcli ls gates\n", "Not listed: %d messages that wait at gates for others, and are no calls yet; see: flowcli ls gates\n"), found.AtGates)
		return err
	}
	return nil
}

func PageDocument(found *messages.ListCallsResponse, f *ListFlags) document.Object {
	return document.Object{
		{Name: "calls", Value: view.CallDocuments(found.Calls)},
		{Name: "page", Value: f.Page},
		{Name: "pages", Value: max(1, (found.Total+int64(f.Rows)-1)/int64(f.Rows))},
		{Name: "rows", Value: f.Rows},
		{Name: "total", Value: found.Total},
		{Name: "at_gates", Value: found.AtGates},
	}
}

// HasOtherName reports whether a name filter excludes call.
func (f *ListFlags) HasOtherName(call *messages.CallInfo) bool {
	return f.Name != "" && call.Socket != f.Name
}
