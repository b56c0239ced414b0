package durable

import (
	"cmp"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/messages"
)

// noteDiscarded adds the answers that a turn has discarded to the call's history and to the dead letters, and
// returns what the journal stores of them. It ignores inputs that are not answers which the function has received.
func noteDiscarded(ctx *apply.Context, rec *call.Record, h *journal.Head, reported []*messages.DiscardedAnswer) (stored []*messages.DiscardedAnswer) {
	if ctx.Partition.Level < messages.LevelAnswerTypes {
		return nil
	}
	for i, d := range reported[:min(len(reported), messages.MaxAccepted)] {
		if d.Input == 0 || d.Input > h.Next.Through {
			continue
		}
		in, _ := h.Input(ctx.Tx, d.Input)
		if in.Kind != messages.InputKind_INPUT_EVENT {
			continue
		}
		if len(in.Ask) == 0 && !in.AskAgain { // an ask fails instead, and a reused answer was delivered once
			buryRefused(ctx, rec.Call, "the function discarded an answer to "+in.Event+": "+cmp.Or(d.Reason, "its value does not fit"))
		}
		if i < messages.MaxDiscarded {
			rec.Note(ctx.Now, call.Discarded, in.Event+": "+d.Reason)
			stored = append(stored, &messages.DiscardedAnswer{Input: d.Input, Reason: call.Cut(d.Reason, maxText)})
		}
	}
	return stored
}
