package calls

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A start lists the changes of types since its state and arguments were stored. The slot has the values,
// so it decides whether they are affected, and then reports a misfit of the type processor.ChangedType.

// AddChanges adds them to a start that runs the serving code. A journal is checked by its replay.
func AddChanges(view kv.View, start *messages.Start, p *processor.Processor, rec *call.Record) {
	if len(p.Config.GetPeriods()) == 0 || start.Commit != p.Config.Commit || rec.Kind.IsStep() {
		return
	}
	if t := start.Turn; t == nil || t.Round == 0 && t.Turn.GetNumber() <= 1 {
		start.Changes = changesSince(view, p, start.Function, rec)
	}
}

// changesSince returns the changes since a call's arguments were written, and since the time of its actor's state.
func changesSince(view kv.View, p *processor.Processor, function string, rec *call.Record) (changes []*messages.ValueChange) {
	// A commit from git gets only the pinned calls that were meant for it.
	if isPinned := rec.Step.GetCommit() != "" || rec.Step.GetPinned() != 0; !isPinned || messages.IsVersion(p.Config.GetCommit()) {
		changes = p.PeriodAt(function, lineage.Written(rec.Call)).GetChanges()
	}
	if stored := stateOf(view, rec).Updated; stored != 0 {
		changes = slices.Concat(changes, p.PeriodAt(processor.StatesOf(function), stored).GetChanges())
	}
	return changes
}

// isChangedType reports whether a slot has found a value that one of those changes affects.
func isChangedType(ctx *apply.Context, c *messages.Complete) bool {
	return ctx.Partition.Level >= messages.Level080 && c.Outcome == messages.Outcome_STALLED && c.Failure.GetType() == processor.ChangedType
}

// ChangeAccepted is the note of a call that runs again because of IsChangeAccepted.
const ChangeAccepted = "the change of types was accepted"

// IsChangeAccepted reports whether a call has stalled on a change of types that no longer applies.
func IsChangeAccepted(view kv.View, p *processor.Processor, k *socket.Socket, rec *call.Record) bool {
	return rec.Misfit != "" && rec.LastError.GetType() == processor.ChangedType && len(changesSince(view, p, k.Config.Function, rec)) == 0
}

// writeTime returns the time for the state that an attempt commits. If other code has started to serve
// during the attempt, the state still belongs to the period of its own code.
func writeTime(ctx *apply.Context, rec *call.Record) int64 {
	k := ctx.MustSocket(rec.Socket)
	if p := ctx.Processor(k.Config.Processor); len(p.Config.GetPeriods()) > 0 && rec.Commit != p.Config.Commit {
		for _, period := range slices.Backward(p.Config.Periods) {
			if period.Subject == processor.StatesOf(k.Config.Function) && rec.Received <= period.Switched {
				return min(ctx.Now, period.Switched-1)
			}
		}
	}
	return ctx.Now
}
