package flownode

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strings"
)

// A dependency of Raft's log store imports capnslog, whose init function takes over package log.
func init() {
	if strings.Contains(fmt.Sprintf("%T", log.Writer()), "capnslog.") {
		log.SetOutput(os.Stderr)
		log.SetFlags(log.LstdFlags)
	}
}

// warningsOnly drops the records below slog.LevelWarn.
type warningsOnly struct{ slog.Handler }

func (h warningsOnly) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.Handler.Enabled(ctx, level)
}

func (h warningsOnly) WithAttrs(attrs []slog.Attr) slog.Handler {
	return warningsOnly{h.Handler.WithAttrs(attrs)}
}

func (h warningsOnly) WithGroup(name string) slog.Handler {
	return warningsOnly{h.Handler.WithGroup(name)}
}

// lineLogger logs the lines that flow-node would print.
type lineLogger struct{ *slog.Logger }

func (l lineLogger) Write(line []byte) (int, error) {
	l.Info("flow: " + strings.TrimSpace(string(line)))
	return len(line), nil
}
