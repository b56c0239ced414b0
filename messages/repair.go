package messages

// The values of SocketWarning.Kind.
const (
	WarningRetrying = "retrying"
	WarningBlocked  = "blocked"
	WarningStalled  = "stalled"
	WarningSnoozing = "snoozing"
	WarningPaused   = "paused"
	WarningExpected = "expected"
	WarningNodeLoss = "node_loss"

	WarningSubscription = "subscription" // a subscriber's backlog grows
)
