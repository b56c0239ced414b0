package main

import (
	"context"
	"log/slog"
	"slices"

	"github.com/elasticcode/flow/sim/twin"
)

// repairEvents are the log events from which the host follows repairs.
var repairEvents = []string{"damage_found", "node_parked", "repair_blocked", "repair_started", "repair_completed", "purge_reported"}

// repairs is a log handler that also tells the host about repairEvents.
type repairs struct{ slog.Handler }

func (r repairs) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || r.Handler.Enabled(ctx, level)
}

func (r repairs) WithAttrs(attrs []slog.Attr) slog.Handler {
	return repairs{r.Handler.WithAttrs(attrs)}
}

func (r repairs) Handle(ctx context.Context, record slog.Record) error {
	for a := range record.Attrs {
		if a.Key == "event" && slices.Contains(repairEvents, a.Value.String()) {
			twin.Note(a.Value.String())
		}
	}
	if !r.Handler.Enabled(ctx, record.Level) {
		return nil
	}
	return r.Handler.Handle(ctx, record)
}
