// Package tables shows what the network knows as tables of SQL, to be read. A table reads its rows by
// the methods that everybody uses, so whoever asks sees what they see elsewhere. The language itself is
// an Engine's, which stands in a package of its own: the simulated world has none.
package tables

import (
	"context"

	"github.com/cespare/xxhash/v2"

	"github.com/elasticcode/flow/messages"
)

// Engine runs one statement over tables, and tells its columns and then its rows, until tell says that it
// has enough. A statement that would change something is an error.
type Engine func(ctx context.Context, statement string, tables []*Table, tell Answer) error

// Answer takes what a statement gives. A value is nil, an int64, a float64 or a string.
type Answer interface {
	Columns(names []string)
	Row(values []any) (more bool, err error)
}

// Table is a table as one statement sees it.
type Table struct {
	Name    string
	About   string // what a row is
	Columns []Column
	open    func(ctx context.Context, q *Query) (Rows, error)
	rowID   func(row any) (int64, error)
}

// RowID returns a number that identifies the row that was read last, in every scan of the table.
// The engine uses it to return a row once when it matches several sides of an OR, and in outer joins.
func (t *Table) RowID(row any) (int64, error) { return t.rowID(row) }

// hashID derives a row id from a unique key. It has 63 bits, so a collision among MostRead rows has
// a probability below one in a billion.
func hashID(key string) int64 { return int64(xxhash.Sum64String(key) >> 1) }

// Open begins to read rows. They may be more than the conditions choose: the engine looks at each again.
func (t *Table) Open(ctx context.Context, q *Query) (Rows, error) { return t.open(ctx, q) }

// Column is one value of each row.
type Column struct {
	Name  string
	Type  string // text, integer, real, boolean, time or json
	About string
	// Takes has the conditions on it that spare the table from reading all.
	Takes Takes
	// Orders says when the table can return its rows in the order of this column.
	Orders Orders
	of     func(row any) any
}

// Of gives the value in a row: nil, an int64, a float64 or a string.
func (c *Column) Of(row any) any {
	if g, ok := row.(*group); ok {
		row = g.example
	}
	return c.of(row)
}

// Takes is a set of conditions.
type Takes int

const (
	Equal Takes = 1 << iota
	AtLeast
	AtMost
)

// Orders says when a table can give its rows in the order of a column.
type Orders int

const (
	Never Orders = iota
	Always
	Alone // if every other column that is read is Along
	Along
)

// Rows gives the next row, nil at the end.
type Rows func() (row any, err error)

// Query says what is wanted of a table.
type Query struct {
	Conditions []Condition
	Columns    map[string]bool // that are read
	Order      Order
	By         string // the column of that order
	Most       int64  // rows that are wanted at most, if each fits; 0: all
}

// Condition compares a column with a text. States and times may be compared in any case. All other
// columns are compared byte by byte.
type Condition struct {
	Column  string
	Is      Takes
	Value   string
	Literal bool // the value is written in the statement, and does not come from a row
}

// Order is the order of a column that the table says it has.
type Order int

const (
	AnyOrder Order = iota
	Ascending
	Descending
)

// text gives the value that a column must equal, if there is such a condition.
func (q *Query) text(column string) (value string, ok bool) {
	for _, c := range q.Conditions {
		if c.Column == column && c.Is == Equal {
			return c.Value, true
		}
	}
	return "", false
}

// info describes a table to people.
func (t *Table) info() *messages.TableInfo {
	info := &messages.TableInfo{Name: t.Name, About: t.About}
	for _, c := range t.Columns {
		info.Columns = append(info.Columns, &messages.ColumnInfo{Name: c.Name, Type: c.Type, About: c.About, Narrows: c.Takes != 0})
	}
	return info
}
