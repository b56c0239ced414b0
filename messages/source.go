package messages

import "strings"

// LevelSources is the first level with sources, broker connections and sinks that publish to them.
const LevelSources = 10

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
