package sinkurl

import "time"

// What is kept of one socket for a sink that is behind. Partitions apply these bounds, and flowcli tells them.
const (
	HeldCalls = 100_000
	HeldBytes = 1 << 30
	HeldFor   = 24 * time.Hour
)
