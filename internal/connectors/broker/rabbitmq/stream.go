package rabbitmq

import (
	"encoding/json"
	"fmt"
	"hash/fnv"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

// streamOffset names a consumer's start in a stream, and the header with a message's offset.
const streamOffset = "x-stream-offset"

// mark identifies a message of a stream. A stream has no ID, so only its messages show whether it was
// created again.
type mark struct {
	Offset int64  `json:"offset"`
	Digest uint64 `json:"digest"`
}

func markOf(m broker.Message, offset int64) mark {
	h := fnv.New64a()
	_, _ = fmt.Fprintf(h, "%q %q %d %s", m.ID, m.Key, m.Time.Unix(), m.Body) // a hash cannot fail
	return mark{offset, h.Sum64()}
}

// position is what a source stores of a stream, whose broker ignores acknowledgements.
type position struct {
	Head *mark `json:"head"` // the oldest message, when it was last checked
	Last *mark `json:"last"` // the last one that was read
}

func (p position) encode() []byte {
	text, _ := json.Marshal(p) // a position always has a JSON form
	return text
}

// phase is what a cursor expects next.
type phase int

const (
	expectHead phase = iota
	expectLast
	expectNew
)

// action is what a reader does with a delivery.
type action int

const (
	deliver action = iota
	skip
	seek // start a new consumer
)

// cursor follows a stream. Before it continues from a position, it reads both of its marks again.
type cursor struct {
	position
	phase   phase
	onlyNew bool  // an earlier release may have read the stream, and stored no position
	missed  int64 // not reported yet
	warning string
}

// start returns the offset for a new consumer.
func (c *cursor) start() any {
	switch {
	case c.phase == expectLast:
		return c.Last.Offset
	case c.Last == nil && c.onlyNew:
		c.phase = expectNew
		return "next"
	}
	c.phase = expectHead
	return "first"
}

func (c *cursor) receive(m mark) action {
	if c.phase == expectHead {
		if c.Head != nil && m.Offset <= c.Head.Offset && m != *c.Head {
			c.reset()
		}
		if c.Head = &m; c.Last != nil && m.Offset <= c.Last.Offset {
			c.phase = expectLast
			return seek
		}
	}
	switch {
	case c.phase == expectNew || c.Last == nil:
	case m == *c.Last:
		c.phase = expectNew
		return skip
	case m.Offset <= c.Last.Offset:
		c.reset()
		return seek
	default:
		c.missed += m.Offset - c.Last.Offset - 1
	}
	c.Last, c.phase = &m, expectNew
	return deliver
}

func (c *cursor) reset() {
	*c = cursor{warning: "the stream was created again or restored, so the source has started at its first message"}
}

// lag estimates how many of the stream's messages are unread.
func (c *cursor) lag(total int64) int64 {
	switch {
	case c.Last == nil:
		return total
	case c.Head == nil:
		return 0
	case c.phase == expectLast: // if the stream has lost that message, the source must not appear to be idle
		return max(1, c.Head.Offset+total-c.Last.Offset-1)
	}
	return max(0, c.Head.Offset+total-c.Last.Offset-1)
}
