// Package tables shows what the network knows as tables of SQL, to be read. A table reads its rows by
// the methods that everybody uses, so whoever asks sees what they see elsewhere. The language itself is
// an Engine's, which stands in a package of its own: the simulated world has none.
package tables

import (
	"context"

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
}

// Open begins to read rows. They may be more than the conditions choose: the engine looks at each again.
func (t *Table) Open(ctx context.Context, q *Query) (Rows, error) { return t.open(ctx, q) }

// Column is one value of each row.
type Column struct {
	Name  string
	Type  string // text, integer, real, boolean, time or json
	About string
	// Takes has the conditions on it that spare the table from reading all.
	Takes Takes
	// Orders says that rows come in its order, if that is asked for: always, or when no other column is read but
	// those that have one value.
	Orders Orders
	of     func(row any) any
}

// Of gives the value in a row: nil, an int64, a float64 or a string.
func (c *Column) Of(row any) any { return c.of(row) }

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
	Alone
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

// Condition is one that a column takes. Value is nil, an int64, a float64 or a string.
type Condition struct {
	Column string
	Is     Takes
	Value  any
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
			value, _ = c.Value.(string)
			return value, true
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
