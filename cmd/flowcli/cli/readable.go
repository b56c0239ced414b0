package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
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
func (c *CLI) readable(t table.Table) table.Table {
	if t.Named && c.Format != FormatWide {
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
		header[i] = cmp.Or(plainHeaders[name], name)
	}
	t.Header, t.Rows = header, rows
	t.Wrap = t.Wrap || slices.Contains(header, "Fix")
	return t
}

func (c *CLI) readableCell(header, cell string) string {
	if plain, ok := plainCells[[2]string{header, cell}]; ok {
		return plain
	}
	if c.Format == FormatWide {
		return cell
	}
	if id, err := messages.ParseCallID(cell); header == "ID" && err == nil {
		return id.Short()
	}
	var times []string
	for line := range strings.SplitSeq(cell, "\n") {
		at, err := time.Parse(view.TimeLayout, line)
		if err != nil {
			return cell
		}
		times = append(times, c.relative(at))
	}
	return strings.Join(times, ", ")
}

// relative formats a time as "5m ago" or "in 2h".
func (c *CLI) relative(at time.Time) string {
	age := c.Now().Sub(at)
	if age <= -time.Second {
		return "in " + view.BriefDuration(-age)
	}
	return view.BriefDuration(age) + " ago"
}

// Age formats the time since a timestamp in microseconds.
func (c *CLI) Age(micros int64) string {
	if micros == 0 {
		return ""
	}
	return view.BriefDuration(c.Now().Sub(time.UnixMicro(micros)))
}

// WriteRecord prints the non-empty fields of one object, a line each, without shortening them.
func (c *CLI) WriteRecord(names, values []string) error {
	var lines []string
	width := 0
	for _, name := range names {
		width = max(width, len(cmp.Or(plainHeaders[name], name)))
	}
	for i, name := range names {
		value := cmp.Or(plainCells[[2]string{name, values[i]}], values[i])
		if at, err := time.Parse(view.TimeLayout, value); err == nil && c.Format != FormatWide {
			value = at.Format(time.DateTime) + " UTC (" + c.relative(at) + ")"
		}
		if value != "" {
			lines = append(lines, fmt.Sprintf("%-*s  %s", width+1, cmp.Or(plainHeaders[name], name)+":", c.Paint(c.Out, colourOf(name, value), strings.ReplaceAll(value, "\n", " "))))
		}
	}
	_, err := fmt.Fprintln(c.Out, strings.Join(lines, "\n"))
	return err
}

// Preview shortens a value for a table, unless the format shows whole cells.
func (c *CLI) Preview(value string) string {
	const maxCharacters = 60
	if head := fmt.Sprintf("%.*s", maxCharacters, value); head != value && !c.Delimited && c.Format != FormatWide {
		return head + "…"
	}
	return value
}
