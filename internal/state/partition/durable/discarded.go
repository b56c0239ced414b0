package durable

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/messages"
)

// noteDiscarded adds the answers that a turn has discarded to the call's history, and returns what the
// journal stores of them. It ignores inputs that are not answers which the function has received.
func noteDiscarded(ctx *apply.Context, rec *call.Record, h *journal.Head, reported []*messages.DiscardedAnswer) (stored []*messages.DiscardedAnswer) {
	if ctx.Partition.Level < messages.LevelAnswerTypes {
		return nil
	}
	for _, d := range reported[:min(len(reported), messages.MaxDiscarded)] {
		if d.Input == 0 || d.Input > h.Next.Through {
			continue
		}
		if in, _ := h.Input(ctx.Tx, d.Input); in.Kind == messages.InputKind_INPUT_EVENT {
			rec.Note(ctx.Now, call.Discarded, in.Event+": "+d.Reason)
			stored = append(stored, &messages.DiscardedAnswer{Input: d.Input, Reason: call.Cut(d.Reason, maxText)})
		}
	}
	return stored
}
