package partition

import (
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
	"github.com/elasticcode/flow/messages"
)

// retryNow ends the retry delay or the stall of a call. For a durable call, it does so for the steps among its open
// children, because the list of a socket's calls does not include steps.
func retryNow(ctx *apply.Context, m *messages.RetryNow) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(m.Call)
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return nil, retention.Missing(ctx.Tx, "retry", id)
	}
	retry, note := calls.RetryNow, "the retry delay was skipped "
	if m.Stalled && ctx.Partition.Level >= messages.LevelStalls {
		retry, note = retryStalled, "the call was retried "
	}
	note = strings.TrimSpace(note + workflows.By(m.By))
	retried := retry(ctx, call.At(ctx.Tx, place), note)
	if h, ok := journal.Load(ctx.Tx, place.Seq); ok {
		limit := apply.MaxWork
		if ctx.Partition.Level >= messages.Level080 {
			limit = messages.MaxJournalEntries // all of them, so that the reply covers every step
		}
		for _, child := range h.Children(ctx.Tx, 0, limit) {
			if at, ok := call.Find(ctx.Tx, child.ID); ok {
				if step := call.At(ctx.Tx, at); step.Kind.IsStep() && retry(ctx, step, note) {
					retried = true
				}
			}
		}
	}
	if !retried {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	return calls.CallReply(&messages.Call{Id: m.Call}), nil
}

func retryStalled(ctx *apply.Context, rec *call.Record, note string) bool {
	return calls.RetryStalled(ctx, rec, note) || durable.RetryStalled(ctx, rec, note)
}
