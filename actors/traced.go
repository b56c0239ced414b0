package actors

import "github.com/elasticcode/flow/messages"

// traceOf is what a function is told of its place in a trace: nothing, unless the call was sent in one, or this
// node tells of all. A tracestate follows the traceparent after a NUL.
func (s *System) traceOf(m *messages.Start) string {
	if s.Traced == nil && len(m.Trace) == 0 {
		return ""
	}
	spanOf := s.Span
	if spanOf == nil {
		spanOf = messages.SpanOf
	}
	span := spanOf(&messages.Call{Id: m.Call, Tracking: m.Tracking, Trace: m.Trace})
	if span.State == "" {
		return span.String()
	}
	return span.String() + "\x00" + span.State
}
