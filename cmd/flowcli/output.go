package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/messages"
)

// What -o takes.
const (
	asJSON    = "json"
	asYAML    = "yaml"
	asWide    = "wide"
	asRows    = "jsonl"   // a document in each line; lists are then whole
	asCSV     = "csv"     // tables for spreadsheets; lists are then whole
	asTSV     = "tsv"     // like csv, with tabs and without a header
	asName    = "name"    // like tsv, with only each row's name or ID
	asTable   = "table"   // the default on a terminal
	asClassic = "classic" // the default in a pipe
)

// formats lists the values of -o.
var formats = []string{asTable, asWide, asClassic, asName, asTSV, asCSV, asJSON, asRows, asYAML}

// structured says that a program reads the output.
func (c *cli) structured() bool { return c.output != "" }

// write puts a document on stdout in the form that was asked for.
func (c *cli) write(v any) error {
	switch c.output {
	case asYAML:
		return document.WriteYAML(c.out, v)
	case asRows:
		return document.WriteLine(c.out, v)
	}
	return document.WriteJSON(c.out, v)
}

// writeList puts a list on stdout: each row in a line of its own, or the document that
// has all of them.
func (c *cli) writeList(rows []document.Object, whole document.Object) error {
	if limited := limitRows(c, rows); len(limited) < len(rows) {
		if rows = limited; len(whole) > 0 {
			whole[0].Value = rows
		}
	}
	if c.output != asRows {
		return c.write(whole)
	}
	for _, row := range rows {
		if err := c.write(row); err != nil {
			return err
		}
	}
	return nil
}

// writeRows is writeList for a document whose first member is its rows.
func (c *cli) writeRows(whole document.Object) error {
	return c.writeList(whole[0].Value.([]document.Object), whole)
}

// wantsAllRows reports whether the output is a format without pages, so that a list must be complete.
func (c *cli) wantsAllRows() bool { return c.csv || c.output == asRows }

// partialList is called before a list is written that lacks rows. It returns an error for the formats
// that must be complete, and prints the reason on stderr for the others.
func (c *cli) partialList(what, reason, hint string) error {
	if c.wantsAllRows() {
		return messages.Errorf(messages.Exhausted, "list", what, "%s", reason).WithHint("%s", hint)
	}
	c.notef("%s; %s", reason, hint)
	return nil
}

// writeCSV puts a table on stdout for spreadsheets. One that goes on has its header once.
func (c *cli) writeCSV(header []string, rows [][]string) error {
	if !slices.Equal(header, c.headed) {
		c.headed = header
		rows = append([][]string{header}, rows...)
	}
	return table.WriteCSV(c.out, rows)
}

// table puts a table on stdout: on a terminal no wider than that, unless all of
// it was asked for.
func (c *cli) table(header []string, rows [][]string) error {
	return c.list(table.Table{Header: header, Rows: rows})
}

// list prints a table in the selected format.
func (c *cli) list(t table.Table) error {
	t.Rows = limitRows(c, t.Rows)
	switch c.format {
	case asCSV:
		return c.writeCSV(t.Header, t.Rows)
	case asTSV:
		return table.WriteTSV(c.out, t.Rows)
	case asName:
		return table.WriteTSV(c.out, keysOf(t))
	}
	if c.colourful(c.out) {
		t.Paint = func(header, cell string) string { return c.paint(c.out, colourOf(header, cell), cell) }
	}
	if !c.forPeople() {
		return t.Write(c.out)
	}
	if !t.Query {
		t = c.readable(t)
	}
	if columns := c.columns(); columns > 0 && c.format != asWide {
		full := true
		if t, full = t.Fit(columns); !full && !c.cut {
			c.cut = true
			defer c.notef("the table was shortened to fit the terminal; use -o wide to see all of it")
		}
	}
	return t.WriteAligned(c.out)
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

// title prints the heading of a section.
func (c *cli) title(text string) {
	if c.forPeople() {
		text = "\n" + c.paint(c.out, bold, text)
	}
	fmt.Fprintln(c.out, text)
}

// titled puts a table below its title.
func (c *cli) titled(title string, header []string, rows [][]string) error {
	return c.section(title, table.Table{Header: header, Rows: rows})
}

// section prints a secondary table below its title. Delimited formats omit it, because it has other columns.
func (c *cli) section(title string, t table.Table) error {
	if c.csv {
		return nil
	}
	c.title(title)
	return c.list(t)
}

// outputFlag is the value of -o.
type outputFlag struct{ *cli }

func (f outputFlag) String() string { return "" }
func (f outputFlag) Type() string   { return "format" }
func (f outputFlag) Set(s string) error {
	if s = lower(s); s == "text" {
		s = ""
	} else if !slices.Contains(formats, s) {
		return messages.Errorf(messages.Invalid, "", "", "output format must be one of %s", strings.Join(formats, ", "))
	}
	f.format, f.output, f.csv = s, "", s == asCSV || s == asTSV || s == asName
	if s == asJSON || s == asYAML || s == asRows {
		f.output = s
	}
	return nil
}
