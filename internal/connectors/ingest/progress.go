package ingest

import (
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

// stallTime is how long a source can receive none of its unread messages and still be running. It exceeds
// the visibility timeout of SQS.
const stallTime = 45 * time.Second

// progress returns the condition of a source that has asked for messages, and has stored some or none.
func (s *stream) progress(stored bool) condition {
	unread, held := s.unread()
	if stored || unread+s.lag.Uncommitted == 0 || s.advanced.IsZero() {
		s.advanced = time.Now()
	}
	switch stalled := time.Since(s.advanced) >= stallTime; {
	case stalled && unread > 0:
		return waiting(fmt.Sprintf("the broker has %d unread messages, but delivers none; another consumer may hold them", unread))
	case stalled:
		return waiting(fmt.Sprintf("%d records cannot be read until a producer completes its open transaction", s.lag.Uncommitted))
	case held != "" && time.Since(s.stored) >= lagInterval:
		return waiting(held)
	}
	return condition{state: messages.SourceRunning, reason: s.lag.Warning}
}

// unread returns the number of messages that the source should receive, and why some of its rows stay in
// an outbox. Rows outside its pattern can belong to another source.
func (s *stream) unread() (n int64, held string) {
	if !s.plan.isOutbox() {
		return s.lag.Total, ""
	}
	for _, part := range s.lag.Parts {
		if why := s.whyRowsStay(part.Name); why == "" {
			n += part.Lag
		} else if held == "" && messages.MatchesName(s.plan.To, part.Name) {
			held = fmt.Sprintf("the rows for %s stay in the table: %s", part.Name, why)
		}
	}
	return n, held
}

func (s *stream) setLag(lag broker.Lag) {
	if lag.Warning != "" && lag.Warning != s.lag.Warning {
		s.logger.Warn("source has a warning", "reason", lag.Warning)
	}
	s.lag = lag
	s.status.setLag(lag, s.whyRowsStay)
}
