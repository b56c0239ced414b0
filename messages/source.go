package messages

import (
	"strings"
	"time"
)

// Limits of sources.
const (
	MaxSources      = 256  // in a network
	MaxInvalidInRow = 1000 // consecutive dead letters after which a source pauses
)

// The values of Source.Format.
const (
	FormatJSON    = "json"
	FormatText    = "text"
	FormatMessage = "message"
	FormatFull    = "full"
)

// The values of Source.Start, other than a time.
const (
	StartEarliest    = "earliest"
	StartLatest      = "latest"
	StartGroupPrefix = "group:"
)

// The values of SourceReport.State.
const (
	SourceStarting = "starting"
	SourceRunning  = "running"
	SourceWaiting  = "waiting"
	SourcePaused   = "paused"
	SourceFailing  = "failing"
)

// Origin returns the name of the source's connection, and of its topic, queue or table.
func (s *Source) Origin() (connection, topic string) {
	connection, topic, _ = strings.Cut(s.GetFrom(), "/")
	return connection, topic
}

// Target returns the kind and the name of the source's target. For an outbox, the name is a pattern.
func (s *Source) Target() (Kind, string) {
	if name, ok := strings.CutPrefix(s.GetTo(), "queue:"); ok {
		return Kind_KIND_QUEUE, name
	}
	return Kind_KIND_SOCKET, s.GetTo()
}

// ParseStartTime parses a value of Source.Start that is a date or a time.
func ParseStartTime(start string) (at time.Time, ok bool) {
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.ParseInLocation(layout, start, time.UTC); err == nil {
			return at, true
		}
	}
	return at, false
}

// RowLetterID returns the first of the IDs for the dead letters of equal outbox rows, which differ only
// in their index. digest is as in OutboxRow.
func RowLetterID(socket, key string, digest []byte, partition GroupID) CallID {
	return DeriveCallID(string(digest)+key, "outbox "+socket, 0, partition)
}
