package durable

import (
	"math"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/messages"
)

// resumeChildren gives the stalled steps and children of a call one more attempt, later in the command,
// if their code has changed by then.
func resumeChildren(ctx *apply.Context, h *journal.Head) {
	if h.Open == 0 || ctx.Partition.Level < messages.LevelStalls || journal.StalledCount(ctx.Tx, 0) == 0 {
		return
	}
	open := h.Children(ctx.Tx, 0, math.MaxInt)
	ctx.Later(func() {
		for _, child := range open {
			resumeChild(ctx, child.ID)
		}
	})
}

// resumeChild also visits the steps of a child workflow. Pinned calls are in their parent's partition.
func resumeChild(ctx *apply.Context, id messages.CallID) {
	place, ok := call.Find(ctx.Tx, id)
	if !ok {
		return
	}
	if rec := call.At(ctx.Tx, place); calls.IsStalled(rec) {
		calls.ResumeOnNewCode(ctx, rec.Seq)
	} else if rec.Step.GetInherited() != nil {
		for _, step := range wait.Steps(ctx.Tx, rec.Seq, 0, math.MaxInt) {
			resumeChild(ctx, step.ID)
		}
	}
}

// RetryStalled resumes a durable call that has stalled, and reports whether it had. A pause remains.
func RetryStalled(ctx *apply.Context, rec *call.Record, note string) bool {
	if !rec.Resumes() || rec.Stalled == "" {
		return false
	}
	k := ctx.MustSocket(rec.Socket)
	rec.Note(ctx.Now, call.Resumed, note)
	calls.SetStalled(ctx, k, rec, "")
	settle(ctx, k, rec, journal.MustLoad(ctx.Tx, rec.Seq))
	return true
}
