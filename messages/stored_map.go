package messages

// Limits of stored maps and notifications. Package mapkey has those of keys.
const (
	MaxMaps              = 64        // of one actor
	MaxMapValue          = 64 << 10  // bytes of JSON
	MaxActorWrites       = 4096      // map writes and notifications of one method
	MaxActorWriteBytes   = 256 << 10 // their keys and values together
	MaxMapPage           = 1000      // entries of one read
	MaxMapPageBytes      = 256 << 10 // a read ends with the entry that reaches this size
	MaxNotificationBytes = 1 << 20   // stored for one actor
	MaxSeenEntries       = 256 << 10 // bytes of Complete.SeenEntries
)

// MapRead is one read of a stored map, as a recording has it.
type MapRead struct {
	Range *MapRange `json:"range"`
	Page  *MapPage  `json:"page"`
}

// MapReader starts a read of the version of an actor's maps that tag names. It does not block, and
// calls respond once.
type MapReader func(tag string, r *MapRange, respond func(*MapPage, error))
