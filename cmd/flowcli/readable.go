package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/messages"
)

// plainHeaders maps classic column headers to those on a terminal.
var plainHeaders = map[string]string{
	"Is": "Details", "To do": "Fix", "Died": "Failed at", "Good For": "Permissions", "Privileges": "Permissions", "Ends": "Expires",
	"Who": "User", "Left out": "Skipped", "Times": "Schedule", "In its zone": "Local time", "A row is": "Description", "Narrows": "Indexed",
	"Losses tolerated": "Fault tolerance", "Ended": "Completed", "Size of queued": "Queued size", "Behind": "Backlog", "Arrived": "Delivered",
	"Keep": "Retention", "Keep Calls": "Max calls", "Keep Dead": "Dead letter retention", "As of": "Created", "Last Updated": "Updated",
}

// plainCells maps fixed values to those on a terminal. The key is a classic header and a value.
var plainCells = map[[2]string]string{
	{"Status", "fine"}: "OK", {"Status", "look"}: "WARN", {"Status", "wrong"}: "FAIL",
	{"State", "well"}: "healthy", {"State", "in trouble"}: "failing", {"State", "runs"}: "running", {"State", "there"}: "received",
	{"Check", "losses"}: "fault tolerance", {"Check", "losses tolerated"}: "fault tolerance", {"Check", "answer"}: "response time",
	{"Full", "yes: what comes is a dead letter"}: "yes: new messages become dead letters",
	{"Full", "yes: sources are held back"}:       "yes: backpressure on sources",
	{"Good For", "all that its user may do"}:     "all",
}

// readable converts a classic table for people. Unless -o wide is set, it shows relative times and
// short call IDs, and omits the IDs of named objects.
func (c *cli) readable(t table.Table) table.Table {
	if t.Named && c.format != asWide {
		t = t.Without("ID")
	}
	rows := make([][]string, len(t.Rows))
	for r, row := range t.Rows {
		for i, cell := range row {
			rows[r] = append(rows[r], c.readableCell(t.Header[i], cell))
		}
	}
	header := make([]string, len(t.Header))
	for i, name := range t.Header {
		header[i] = firstOf(plainHeaders[name], name)
	}
	t.Header, t.Rows = header, rows
	t.Wrap = t.Wrap || slices.Contains(header, "Fix")
	return t
}

func (c *cli) readableCell(header, cell string) string {
	if plain, ok := plainCells[[2]string{header, cell}]; ok {
		return plain
	}
	if c.format == asWide {
		return cell
	}
	if id, err := messages.ParseCallID(cell); header == "ID" && err == nil {
		return id.Short()
	}
	var times []string
	for line := range strings.SplitSeq(cell, "\n") {
		at, err := time.Parse(display.TimeLayout, line)
		if err != nil {
			return cell
		}
		times = append(times, c.relative(at))
	}
	return strings.Join(times, ", ")
}

// relative formats a time as "5m ago" or "in 2h".
func (c *cli) relative(at time.Time) string {
	age := c.now().Sub(at)
	if age <= -time.Second {
		return "in " + briefDuration(-age)
	}
	return briefDuration(age) + " ago"
}

// age formats the time since a timestamp in microseconds.
func (c *cli) age(micros int64) string {
	if micros == 0 {
		return ""
	}
	return briefDuration(c.now().Sub(time.UnixMicro(micros)))
}

// briefDuration formats a duration with one unit.
func briefDuration(d time.Duration) string {
	return strings.NewReplacer(" min", "m", " ", "").Replace(ageText(d))
}

// duration formats how long a call has run, or returns "" if it has not started.
func (c *cli) duration(call *messages.CallInfo) string {
	start, end := startOf(call), call.Finished
	if start == 0 {
		return ""
	}
	if end == 0 {
		end = c.now().UnixMicro()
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

// callColumns returns the header of a table of calls, and a function that returns a call's row.
func (c *cli) callColumns() (header []string, row func(*messages.CallInfo) []string) {
	if !c.forPeople() {
		return slices.Clone(callHeader), callRow
	}
	header = []string{"ID", "Socket", "State", "Age", "Duration", "Owner"}
	if c.format == asWide {
		header = append(header, "Started", "Finished", "Node")
	}
	return header, func(call *messages.CallInfo) []string {
		return []string{call.Id, call.Socket, shownState(call), c.age(call.Received), c.duration(call), call.Owner, clock(startOf(call)), clock(call.Finished), call.Node}[:len(header):len(header)]
	}
}

// record prints the non-empty fields of one object, a line each, without shortening them.
func (c *cli) record(names, values []string) error {
	var lines []string
	width := 0
	for _, name := range names {
		width = max(width, len(firstOf(plainHeaders[name], name)))
	}
	for i, name := range names {
		value := firstOf(plainCells[[2]string{name, values[i]}], values[i])
		if at, err := time.Parse(display.TimeLayout, value); err == nil && c.format != asWide {
			value = at.Format(time.DateTime) + " UTC (" + c.relative(at) + ")"
		}
		if value != "" {
			lines = append(lines, fmt.Sprintf("%-*s  %s", width+1, firstOf(plainHeaders[name], name)+":", c.paint(c.out, colourOf(name, value), strings.ReplaceAll(value, "\n", " "))))
		}
	}
	_, err := fmt.Fprintln(c.out, strings.Join(lines, "\n"))
	return err
}

// callRecord prints a call's fields and history.
func (c *cli) callRecord(call *messages.CallInfo) error {
	unless := func(id, same string) string {
		if id == same {
			return ""
		}
		return id
	}
	err := c.record(
		[]string{"ID", "Socket", "State", "Owner", "Received", "Duration", "Run", "Parent", "Task parent", "Workflow", "Trace"},
		[]string{call.Id, call.Socket, shownState(call), call.Owner, clock(call.Received), c.duration(call),
			unless(call.Tracking, call.Id), call.Parent, unless(call.Taskparent, call.Parent), call.Flowparent, call.TraceId})
	if err != nil || len(call.Events) == 0 {
		return err
	}
	events := table.Table{Header: []string{"Time (UTC)", "Event", "Attempt", "Node", "Note"}, Wrap: true}
	for _, e := range call.Events {
		events.Rows = append(events.Rows, []string{time.UnixMicro(e.Time).UTC().Format("01-02 15:04:05.000"), e.Name, attempt(e.Attempt), e.Node, e.Note})
	}
	c.title("Events")
	return c.list(events)
}
