package messages

import "slices"

// Limits of live reads, visits and presence.
const (
	MaxLiveResult = MaxInline // bytes of JSON
	MaxVisits     = 1000      // of one actor
	MaxPresence   = 1 << 10   // bytes of JSON
)

// The events for which a method can be a hook.
const (
	OnConnect    = "connect"    // a subject's first visit to the actor has begun
	OnDisconnect = "disconnect" // its last one has ended
)

// LiveTag marks a run of a read-only method for a live read. If the run is a stored call, it triggers no
// plug or sink, and is otherwise treated like one with DraftTag.
const LiveTag = "flow.live=true"

// IsLiveRead reports whether a call with these tags runs for a live read.
func IsLiveRead(kind FunctionKind, tags []string) bool {
	return kind == FunctionKind_FUNCTION_READONLY_METHOD && slices.Contains(tags, LiveTag)
}
