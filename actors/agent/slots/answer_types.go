package slots

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

// maxDiscardReason is more than a partition stores of the reason for discarding an answer, in bytes.
const maxDiscardReason = 512

// limitAnswerTypes removes the schemas and listed answers that exceed a turn's limits.
func limitAnswerTypes(c *messages.Changes) {
	if len(c.GetAwaits())+len(c.GetDiscarded())+len(c.GetAccepted()) == 0 {
		return
	}
	room := messages.MaxAnswerSchemas
	c.Accepted = c.Accepted[:min(len(c.Accepted), messages.MaxAccepted)]
	for _, w := range c.Awaits {
		if len(w.Schema) > room {
			w.Schema = ""
		}
		room -= len(w.Schema)
	}
	c.Discarded = c.Discarded[:min(len(c.Discarded), messages.MaxAccepted)]
	for i, d := range c.Discarded {
		if i >= messages.MaxDiscarded { // it only gets a dead letter
			d.Reason = ""
		}
		d.Reason = strings.ToValidUTF8(d.Reason[:min(len(d.Reason), maxDiscardReason)], "")
	}
}
