package main

import (
	"context"
	"log/slog"
	"strings"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/sim/twin"
)

// denials is a log handler that also tells the host when a server's allow-list lacks a type of
// request. The simulated worker nodes are honest, so the list should cover all that they send.
// It also reports the panics and invalid state transitions of actors, which do not stop the node.
type denials struct{ slog.Handler }

func (d denials) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn || d.Handler.Enabled(ctx, level)
}

func (d denials) WithAttrs(attrs []slog.Attr) slog.Handler {
	return denials{d.Handler.WithAttrs(attrs)}
}

func (d denials) Handle(ctx context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if a.Key == "reason" && r.Message == actors.PanicText {
			twin.Note("panicked " + a.Value.String())
		}
		if a.Key == "reason" && r.Message == actors.InvalidTransitionText {
			twin.Note("invalid-transition " + a.Value.String())
		}
		if a.Key == "reason" && strings.Contains(a.Value.String(), "worker nodes are not allowed to") {
			twin.Note("denied " + a.Value.String())
		}
	}
	if !d.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return d.Handler.Handle(ctx, r)
}
