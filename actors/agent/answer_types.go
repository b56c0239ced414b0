package agent

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

// maxDiscardReason is more than a partition stores of the reason for discarding an answer, in bytes.
const maxDiscardReason = 512

// limitAnswerTypes removes the schemas and listed answers that exceed a turn's limits. Below their feature
// level it removes all, because a leader of an earlier release refuses unknown fields.
func limitAnswerTypes(c *messages.Changes, level func() uint32) {
	if len(c.GetAwaits())+len(c.GetDiscarded())+len(c.GetAccepted()) == 0 {
		return
	}
	room := messages.MaxAnswerSchemas
	if level() < messages.LevelAnswerTypes {
		room, c.Discarded = 0, nil
	}
	if level() < messages.LevelJournalChecks {
		c.Accepted = nil
		for _, w := range c.Awaits {
			w.QuestionHash = ""
		}
	}
	c.Accepted = c.Accepted[:min(len(c.Accepted), messages.MaxAccepted)]
	for _, w := range c.Awaits {
		if len(w.Schema) > room {
			w.Schema = ""
		}
		room -= len(w.Schema)
	}
	c.Discarded = c.Discarded[:min(len(c.Discarded), messages.MaxDiscarded)]
	for _, d := range c.Discarded {
		d.Reason = strings.ToValidUTF8(d.Reason[:min(len(d.Reason), maxDiscardReason)], "")
	}
}
