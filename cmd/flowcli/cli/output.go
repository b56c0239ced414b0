package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// What -o takes.
const (
	FormatJSON      = "json"
	FormatYAML      = "yaml"
	FormatWide      = "wide"
	FormatJSONLines = "jsonl"   // a document in each line; lists are then whole
	FormatCSV       = "csv"     // tables for spreadsheets; lists are then whole
	FormatTSV       = "tsv"     // like csv, with tabs and without a header
	FormatName      = "name"    // like tsv, with only each row's name or ID
	FormatTable     = "table"   // the default on a terminal
	FormatClassic   = "classic" // the default in a pipe
)

// Formats lists the values of -o.
var Formats = []string{FormatTable, FormatWide, FormatClassic, FormatName, FormatTSV, FormatCSV, FormatJSON, FormatJSONLines, FormatYAML}

// Structured says that a program reads the output.
func (c *CLI) Structured() bool { return c.DocumentFormat != "" }

// WriteDocument puts a document on stdout in the form that was asked for.
func (c *CLI) WriteDocument(v any) error {
	switch c.DocumentFormat {
	case FormatYAML:
		return document.WriteYAML(c.Out, v)
	case FormatJSONLines:
		return document.WriteLine(c.Out, v)
	}
	return document.WriteJSON(c.Out, v)
}

// WriteList puts a list on stdout: each row in a line of its own, or the document that
// has all of them.
func (c *CLI) WriteList(rows []document.Object, whole document.Object) error {
	if limited := LimitRows(c, rows); len(limited) < len(rows) {
		if rows = limited; len(whole) > 0 {
			whole[0].Value = rows
		}
	}
	if c.DocumentFormat != FormatJSONLines {
		return c.WriteDocument(whole)
	}
	return document.WriteLines(c.Out, rows)
}

// WriteRows is WriteList for a document whose first member is its rows.
func (c *CLI) WriteRows(whole document.Object) error {
	return c.WriteList(whole[0].Value.([]document.Object), whole)
}

// WantsAllRows reports whether the output is a format without pages, so that a list must be complete.
func (c *CLI) WantsAllRows() bool { return c.Delimited || c.DocumentFormat == FormatJSONLines }

// PartialList is called before a list is written that lacks rows. It returns an error for the formats
// that must be complete, and prints the reason on stderr for the others.
func (c *CLI) PartialList(what, reason, hint string) error {
	if c.WantsAllRows() {
		return messages.Errorf(messages.Exhausted, "list", what, "%s", reason).WithHint("%s", hint)
	}
	c.Notef("%s; %s", reason, hint)
	return nil
}

// writeCSV puts a table on stdout for spreadsheets. One that goes on has its header once.
func (c *CLI) writeCSV(header []string, rows [][]string) error {
	if !slices.Equal(header, c.headed) {
		c.headed = header
		rows = append([][]string{header}, rows...)
	}
	return table.WriteCSV(c.Out, rows)
}

// WriteTable puts a table on stdout: on a terminal no wider than that, unless all of
// it was asked for.
func (c *CLI) WriteTable(header []string, rows [][]string) error {
	return c.WriteCustomTable(table.Table{Header: header, Rows: rows})
}

// WriteCustomTable prints a table in the selected format.
func (c *CLI) WriteCustomTable(t table.Table) error {
	t.Rows = LimitRows(c, t.Rows)
	switch c.Format {
	case FormatCSV:
		return c.writeCSV(t.Header, t.Rows)
	case FormatTSV:
		return table.WriteTSV(c.Out, t.Rows)
	case FormatName:
		return table.WriteTSV(c.Out, keysOf(t))
	}
	if c.colourful(c.Out) {
		t.Paint = func(header, cell string) string { return c.Paint(c.Out, colourOf(header, cell), cell) }
	}
	if !c.HumanReadable() {
		return t.Write(c.Out)
	}
	if !t.Query {
		t = c.readable(t)
	}
	if columns := c.Columns(); columns > 0 && c.Format != FormatWide {
		full := true
		if t, full = t.Fit(columns); !full && !c.cut {
			c.cut = true
			defer c.Notef("the table was shortened to fit the terminal; use -o wide to see all of it")
		}
	}
	return t.WriteAligned(c.Out)
}

// keysOf returns the column that identifies each row: a call's ID, or else the first column.
func keysOf(t table.Table) (keys [][]string) {
	column := 0
	if !t.Named && !t.Query {
		column = max(slices.Index(t.Header, "ID"), 0)
	}
	for _, row := range t.Rows {
		keys = append(keys, row[column:column+1])
	}
	return keys
}

// WriteTitle prints the heading of a section.
func (c *CLI) WriteTitle(text string) {
	if c.HumanReadable() {
		text = "\n" + c.Paint(c.Out, view.Bold, text)
	}
	fmt.Fprintln(c.Out, text)
}

// WriteTitledTable puts a table below its title.
func (c *CLI) WriteTitledTable(title string, header []string, rows [][]string) error {
	return c.WriteSection(title, table.Table{Header: header, Rows: rows})
}

// WriteSection prints a secondary table below its title. Delimited formats omit it, because it has other columns.
func (c *CLI) WriteSection(title string, t table.Table) error {
	if c.Delimited {
		return nil
	}
	c.WriteTitle(title)
	return c.WriteCustomTable(t)
}

// OutputFlag is the value of -o.
type OutputFlag struct{ *CLI }

func (f OutputFlag) String() string { return "" }
func (f OutputFlag) Type() string   { return "format" }
func (f OutputFlag) Set(s string) error {
	if s = strings.ToLower(s); s == "text" {
		s = ""
	} else if !slices.Contains(Formats, s) {
		return messages.Errorf(messages.Invalid, "", "", "output format must be one of %s", strings.Join(Formats, ", "))
	}
	f.Format, f.DocumentFormat, f.Delimited = s, "", s == FormatCSV || s == FormatTSV || s == FormatName
	if s == FormatJSON || s == FormatYAML || s == FormatJSONLines {
		f.DocumentFormat = s
	}
	return nil
}
