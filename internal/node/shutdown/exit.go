package shutdown

import (
	"log/slog"
	"time"
)

// ExitDelay is the time for logging and for closing the sockets before a forced exit.
const ExitDelay = time.Second

// LogAndExit ends the process with err as the last line of its log, unless the log hangs.
func LogAndExit(log *slog.Logger, err error, exit func(error)) {
	time.AfterFunc(ExitDelay, func() { exit(err) })
	LogAbort(log, err)
	exit(err)
}

// LogAbort logs that the node exits without a clean stop.
func LogAbort(log *slog.Logger, err error) {
	log.Error("this node is exiting without a clean stop", "event", "node_aborted", "error", err)
}
