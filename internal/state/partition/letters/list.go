package letters

import (
	"encoding/hex"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/messages"
)

// MaxExamined limits the dead letters that one page examines. With a filter, an empty page can
// still have a next page.
const MaxExamined = 2000

// List returns a page of dead letters, newest first. Given an ID, it returns that letter with the
// arguments for its retry.
func List(view kv.View, q *messages.DeadQuery) *messages.DeadPage {
	page := &messages.DeadPage{}
	if id := messages.CallIDFrom(q.Id); !id.IsZero() {
		if l, ok := dead.Find(view, id); ok {
			page.Letters = append(page.Letters, l.Full(view))
		}
		return page
	}
	rows := min(max(int(q.Rows), 1), messages.MaxDead)
	letters := dead.List(view, decodeCursor(q.Cursor), MaxExamined+1)
	for i, found := range letters {
		if found.At < q.Since {
			return page // the remaining letters are older still
		}
		if i == MaxExamined || len(page.Letters) == rows {
			page.Next = dead.EncodeCursor(letters[i-1].Cursor())
			return page
		}
		l := dead.Open(view, found)
		c := l.Shown()
		if !isOf(q, c) || q.Type != "" && !c.Error.IsA(q.Type) {
			continue
		}
		page.Letters = append(page.Letters, l.Head(view))
	}
	return page
}

// isOf reports whether a letter belongs to the requested socket, by ID or by name. The socket may
// no longer exist.
func isOf(q *messages.DeadQuery, c *messages.Call) bool {
	return q.Socket == "" && q.Name == "" || c.Socket == q.Socket || q.Name != "" && c.Name == q.Name
}

// decodeCursor returns nothing for an invalid cursor, so that the list starts from the beginning.
func decodeCursor(text string) []byte {
	b, err := hex.DecodeString(text)
	if err != nil {
		return nil
	}
	return b
}
