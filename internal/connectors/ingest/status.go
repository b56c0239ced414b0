package ingest

import (
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

// maxReason limits the reason for a state or a dead letter, in bytes.
const maxReason = 1024

// condition is a source's state with its reason.
type condition struct {
	state, reason string
	stuck         bool // as in Status
}

var running = condition{state: messages.SourceRunning}

func waiting(reason string) condition {
	return condition{state: messages.SourceWaiting, reason: reason}
}

func failing(err error) condition {
	return condition{state: messages.SourceFailing, reason: err.Error(), stuck: true}
}

// status is what a stream reports. It is not stored, because the lag changes all the time.
type status struct {
	mu     sync.Mutex
	report *messages.SourceReport
	stuck  bool
}

// set reports whether the state has changed.
func (s *status) set(c condition, connectionType string) (changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if changed = s.report.State != c.state; changed {
		s.report.Since = time.Now().UnixMicro()
	}
	s.report.State, s.report.Reason, s.report.Type, s.stuck = c.state, shorten(c.reason, maxReason), connectionType, c.stuck
	return changed
}

// setLag replaces the lag. why returns the reason why a part does not advance.
func (s *status) setLag(lag broker.Lag, why func(part string) string) {
	parts := make([]*messages.SourceLag, len(lag.Parts))
	for i, p := range lag.Parts {
		parts[i] = &messages.SourceLag{Name: shorten(p.Name, maxReason), Lag: p.Lag, Offset: p.Offset, Reason: why(p.Name)}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.report.Lag, s.report.Lags = &lag.Total, parts
}

func (s *status) forgetLag() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.report.Lag, s.report.Lags = nil, nil
}

// shorten returns valid UTF-8 of about limit bytes at most.
func shorten(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "\uFFFD")
}
