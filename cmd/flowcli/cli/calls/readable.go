package calls

import (
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// duration formats how long a call has run, or returns "" if it has not started.
func duration(c *cli.CLI, call *messages.CallInfo) string {
	start, end := view.StartTime(call), call.Finished
	if start == 0 {
		return ""
	}
	if end == 0 {
		end = c.Now().UnixMicro()
	}
	d := time.Duration(max(end-start, 0)) * time.Microsecond
	switch {
	case d >= time.Minute:
		d = d.Round(time.Second)
	case d >= time.Second:
		d = d.Round(100 * time.Millisecond)
	case d >= time.Millisecond:
		d = d.Round(time.Millisecond)
	}
	return d.String()
}

// Columns returns the header of a table of calls, and a function that returns a call's row.
func Columns(c *cli.CLI) (header []string, row func(*messages.CallInfo) []string) {
	if !c.HumanReadable() {
		return slices.Clone(view.CallHeader), view.CallRow
	}
	header = []string{"ID", "Socket", "State", "Age", "Duration", "Owner"}
	if c.Format == cli.FormatWide {
		header = append(header, "Started", "Finished", "Node")
	}
	return header, func(call *messages.CallInfo) []string {
		return []string{call.Id, socketAndStep(call), view.ShownState(call), c.Age(call.Received), duration(c, call), call.Owner, view.Clock(view.StartTime(call)), view.Clock(call.Finished), call.Node}[:len(header):len(header)]
	}
}

// socketAndStep returns a call's socket. For a step, it adds the step's name.
func socketAndStep(call *messages.CallInfo) string {
	if call.StepName == "" {
		return call.Socket
	}
	return call.Socket + ", step " + call.StepName
}

// callRecord prints a call's fields and history.
func callRecord(c *cli.CLI, call *messages.CallInfo) error {
	unless := func(id, same string) string {
		if id == same {
			return ""
		}
		return id
	}
	err := c.WriteRecord(
		[]string{"ID", "Socket", "State", "Owner", "Received", "Duration", "Run", "Parent", "Task parent", "Workflow", "Trace", "Tags"},
		[]string{call.Id, socketAndStep(call), view.ShownState(call), call.Owner, view.Clock(call.Received), duration(c, call),
			unless(call.Tracking, call.Id), call.Parent, unless(call.Taskparent, call.Parent), call.Flowparent, call.TraceId, strings.Join(call.Tags, ", ")})
	if err != nil || len(call.Events) == 0 {
		return err
	}
	events := table.Table{Header: []string{"Time (UTC)", "Event", "Attempt", "Node", "Note"}, Wrap: true}
	for _, e := range call.Events {
		events.Rows = append(events.Rows, []string{time.UnixMicro(e.Time).UTC().Format("01-02 15:04:05.000"), e.Name, attempt(e.Attempt), e.Node, e.Note})
	}
	if call.Failures() == 0 || call.Kind.Durable() { // the numbers then count turns or withdrawn assignments
		const column = 2
		events.Header = slices.Delete(events.Header, column, column+1)
		for i, row := range events.Rows {
			events.Rows[i] = slices.Delete(row, column, column+1)
		}
	}
	c.WriteTitle("Events")
	return c.WriteCustomTable(events)
}
