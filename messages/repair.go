package messages

// LevelRewind is the first level at which durable calls can be rewound.
const LevelRewind = 12

// LevelRetryNow is the first level at which a user can end a retry delay.
const LevelRetryNow = 12

// LevelSocketPause is the first level at which a socket can be paused.
const LevelSocketPause = 12

// LevelFailedAttempts is the first level at which sockets track their failed attempts.
const LevelFailedAttempts = 12

// LevelSuccessors is the first level at which a call of a deleted socket can be rerun on a new socket
// of the same name.
const LevelSuccessors = 12

// The values of SocketWarning.Kind.
const (
	WarningRetrying = "retrying"
	WarningBlocked  = "blocked"
	WarningStalled  = "stalled"
	WarningPaused   = "paused"
)
