package letters

import (
	"encoding/hex"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/gates"
	"github.com/elasticcode/flow/internal/partition/state/dead"
	"github.com/elasticcode/flow/messages"
)

// WouldRedrive gives what a command to send letters again would be answered.
func WouldRedrive(view kv.View, group messages.GroupID, now int64, c *messages.RedriveDead) (*messages.Replies, error) {
	ctx := apply.New(kv.NewOverlay(view), group, now, new(apply.Recent), gates.Deliver) // which nobody carries over
	reply, refusal := Redrive(ctx, c)
	if refusal != nil {
		return nil, refusal
	}
	return reply.GetReplies(), nil
}

// MaxExamined bounds the letters that one page looks at: with a filter a page may
// be empty, and the list go on all the same.
const MaxExamined = 2000

// List gives a page of dead letters, the latest first, or the one with an
// id, with the arguments that it is sent again with.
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
			return page // all behind it died earlier still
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

// isOf says whether a letter is of the socket that is asked for: of the one with
// the id, or of one that had the name and may be gone.
func isOf(q *messages.DeadQuery, c *messages.Call) bool {
	return q.Socket == "" && q.Name == "" || c.Socket == q.Socket || q.Name != "" && c.Name == q.Name
}

// decodeCursor gives nothing for what is no cursor: the list begins at its start.
func decodeCursor(text string) []byte {
	b, err := hex.DecodeString(text)
	if err != nil {
		return nil
	}
	return b
}
