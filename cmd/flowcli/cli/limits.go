package cli

import "github.com/elasticcode/flow/messages"

// HasEnoughRows reports whether a list that has more pages can stop, and prints a note if so.
func (c *CLI) HasEnoughRows(rows int, what string) bool {
	if c.Limit == 0 && (c.WantsAllRows() || rows < messages.MaxPageRows) || rows < c.Limit {
		return false
	}
	c.Notef("there are more %s; to list all, use -o jsonl or -o csv without --limit", what)
	return true
}

// LimitRows applies --limit to a list that the network returned in full.
func LimitRows[T any](c *CLI, rows []T) []T {
	if c.Limit == 0 || len(rows) <= c.Limit {
		return rows
	}
	c.Notef("showing %d of %d rows; raise --limit to see more", c.Limit, len(rows))
	return rows[:c.Limit]
}

// NoteMoreRows says beside a page that it is not the last one, where stdout does not.
func (c *CLI) NoteMoreRows(page, most int) {
	c.Notef("more rows are available; use --page %d, or --rows up to %d", page+1, most)
}

const (
	DefaultRows   = 10  // calls that a page shows
	MaxResultRows = 100 // calls that a page may have when their results come along
)
