package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/archive/export/csvfile"
	"github.com/elasticcode/flow/internal/archive/export/fieldtype"
	"github.com/elasticcode/flow/messages"
)

// CSV says how to read a file in which each row is an actor.
type CSV struct {
	Class   string
	ID      string            // the header of the actors' IDs
	Columns map[string]string // fields by header; "" skips the column
	Dates   string            // "mdy", "dmy", or "" if the cells must show it
	Decimal string            // ".", ",", or "" likewise

	PostgresText bool // the file has the text format of PostgreSQL's COPY, with a header
}

// table is a CSV file whose columns are matched to a class.
type table struct {
	CSV
	force    bool // store doubtful cells as they are
	in       *Input
	class    *fieldtype.Class
	warnings *warnings
	header   csvfile.Header
	columns  []*column // those that are stored
	id       int       // the position of the IDs
	padded   bool      // the header shows that spaces around cells are only for layout
}

// column is a column that has a field.
type column struct {
	*fieldtype.Column
	position   int
	field      string
	hasDefault bool
}

// openTable reads the class and the header, and finds out how each column spells dates and numbers.
func (r *run) openTable(ctx context.Context) error {
	if r.whole {
		return messages.Errorf(messages.Invalid, op, r.name, "--class is only for CSV files, and an export names its own classes")
	}
	response, err := r.to.Import(ctx, &messages.ImportRequest{Class: r.CSV.Class, DryRun: true})
	if err != nil {
		return err
	}
	t := &table{CSV: *r.CSV, force: r.Force, in: r.Input, class: fieldtype.Parse(response.StateSchema, response.App), warnings: &r.warnings}
	if t.class == nil {
		return messages.Errorf(messages.Invalid, op, r.name, "the fields of class %s are unknown", t.Class).
			WithHint("deploy the class with this release, or import JSON Lines")
	}
	if err := t.readHeader(); err != nil {
		return err
	}
	r.table, r.Manifest = t, nil
	return t.findLocales(ctx)
}

// invalid returns an error that names a cell.
func (t *table) invalid(row, position int, format string, args ...any) *messages.Error {
	return messages.Errorf(messages.Invalid, op, t.place(row, position), format, args...)
}

func (t *table) place(row, position int) string {
	place := fmt.Sprintf("%s row %d, column %d", t.in.name, row, position+1)
	if position < len(t.header.Cells) && !t.header.Cells[position].IsBlank() {
		place += fmt.Sprintf(" (%.60s)", strings.Join(strings.Fields(t.header.Cells[position].Text), " "))
	}
	return place
}

func (t *table) unreadable(err error) error {
	if e, ok := errors.AsType[*csvfile.Error](err); ok {
		return t.invalid(e.Row, e.Column-1, "%s", e.Reason)
	}
	return err
}

func (t *table) newReader() *csvfile.Reader {
	if t.PostgresText {
		return csvfile.NewPostgresReader(t.in.file)
	}
	return csvfile.NewReader(t.in.file, t.header.Delimiter)
}

// eachRow visits the rows below the header. Each has a cell for every named column.
func (t *table) eachRow(ctx context.Context, visit func(csvfile.Row) error) error {
	if _, err := t.in.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	for r := t.newReader(); ctx.Err() == nil; {
		row, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return t.unreadable(err)
		}
		if row.Number <= t.header.Number {
			continue
		}
		if err := t.checkShape(row); err != nil {
			return err
		}
		for i, cell := range row.Cells {
			if t.header.Delimiter == '\t' && cell.HasPostgresEscape() && !t.force {
				return t.invalid(row.Number, i, "the cell has a backslash that may start an escape").
					WithHint("pass --postgres-text for the text format of PostgreSQL's COPY, or --force to store backslashes as they are")
			}
			if t.padded && !cell.Quoted {
				row.Cells[i].Text = strings.TrimSpace(cell.Text)
			}
		}
		if err := visit(row); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (t *table) checkShape(row csvfile.Row) error {
	header := t.header.Cells
	if len(row.Cells) != len(header) { // even a blank cell can be the sign of a shifted row
		return t.invalid(row.Number, min(len(row.Cells), len(header)), "the row has %d cells, but the header has %d", len(row.Cells), len(header)).
			WithHint("give each row a cell for every column, and quote the cells that contain %q", t.header.Delimiter)
	}
	if slices.EqualFunc(row.Cells, header, func(a, b csvfile.Cell) bool { return strings.TrimPrefix(a.Text, "\ufeff") == b.Text }) {
		return t.invalid(row.Number, 0, "the row repeats the header")
	}
	_, isMapped := t.Columns[""]
	for i, cell := range row.Cells {
		if !isMapped && header[i].IsBlank() && !cell.IsBlank() {
			return t.invalid(row.Number, i, "the column has no header").WithHint("add a header, or skip such columns with --column =")
		}
	}
	return nil
}

// roundedID matches what a spreadsheet makes of a long number.
var roundedID = regexp.MustCompile(`^\d[.,]\d+E\+\d\d$`)

// doubtfulID matches the label of a row of sums, and an integer that has become a floating-point number.
var doubtfulID = regexp.MustCompile(`^(?i:(grand |sub)?totals?:?|sum|\d+\.0)$`)

// actor converts a row.
func (t *table) actor(row csvfile.Row) (*line, error) {
	id := row.Cells[t.id]
	switch {
	case id.IsBlank():
		return nil, t.invalid(row.Number, t.id, "the actor's ID is empty")
	case !id.Quoted && id.Text != strings.TrimSpace(id.Text):
		return nil, t.invalid(row.Number, t.id, "the ID %.60q has spaces around it", id.Text).WithHint("remove them, or quote the cell to keep them")
	case roundedID.MatchString(id.Text):
		return nil, t.invalid(row.Number, t.id, "the ID %.60q is a rounded number", id.Text).WithHint("format the column as text, and save the file again")
	case doubtfulID.MatchString(id.Text) && !t.force:
		return nil, t.invalid(row.Number, t.id, "the ID %.60q looks like a total or a reformatted number", id.Text).WithHint("correct the file, or pass --force to import it as it is")
	}
	members := make([]string, 0, len(t.columns)+len(t.class.Conversions))
	for _, c := range t.columns {
		value, err := t.convert(row, c)
		if err != nil {
			return nil, err
		}
		if value != "" {
			members = append(members, fieldtype.Quote(c.field)+":"+value)
		}
	}
	for _, c := range t.class.Conversions { // otherwise older code would read its default after a rollback
		members = append(members, fieldtype.Quote(c.From)+`:{"$flow.moved":`+fieldtype.Quote(c.To)+"}")
	}
	l := &line{number: row.Number, class: t.Class, id: id.Text}
	if err := l.setActor(&fields{State: []byte("{" + strings.Join(members, ",") + "}")}); err != nil {
		return nil, t.in.invalid(row.Number, "%v", err)
	}
	return l, nil
}

// convert returns the JSON of a cell, or "" if its field keeps its default.
func (t *table) convert(row csvfile.Row, c *column) (string, error) {
	cell := row.Cells[c.position]
	value, err := c.Convert(cell.Text, cell.Quoted || !c.hasDefault && !c.IsNullable())
	warn := func(text string) {
		if t.warnings.isNew(c.field, text) {
			t.warnings.print(t.place(row.Number, c.position) + ": " + text)
		}
	}
	switch {
	case err != nil:
		return "", t.invalid(row.Number, c.position, "%.60q %v", cell.Text, err)
	case c.KeepsText() && !cell.Quoted && (cell.Text == "NULL" || cell.Text == `\N`) && !t.force:
		return "", t.invalid(row.Number, c.position, "%s would be stored as text, because only an empty cell is null", cell.Text).
			WithHint("empty the cell, or quote it or pass --force to store the text")
	case value == "" && !c.hasDefault:
		warn("the cell is empty, and its field has no known default, so the actor may lack that field")
	case c.IsUntyped():
		warn("the field does not declare a single type, so this column is stored as text")
	case c.HasUntypedItems(cell.Text):
		warn("the field does not declare the type of its items, so they are stored as text")
	case c.AssumesUTC(cell.Text):
		warn("times without an offset are stored as UTC")
	}
	return value, nil
}
