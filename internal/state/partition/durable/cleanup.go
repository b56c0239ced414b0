package durable

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// maxDeletes limits the keys of a journal or an inbox that one command deletes.
const maxDeletes = 4096

// Ended releases what an ended call holds. If its function did not end it, its open children are
// cancelled.
func (Journals) Ended(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	if rec.Kind.Durable() {
		defer noteUnread(ctx, rec) // after abort, which can return answers to the inbox
		if box := inbox.Of(rec.Call); ctx.Partition.Level >= messages.LevelAsks && box.Used(ctx.Tx) {
			ctx.Later(func() { failAsks(ctx, box, ctx.Cap(asksInline)) })
		}
		if h, ok := journal.Load(ctx.Tx, rec.Seq); ok {
			if !h.Over {
				abort(ctx, k, rec, h)
			}
			return
		}
	}
	unpin(ctx, k, rec.Step.GetCommit())
}

func abort(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head) {
	orphanUnseen(ctx, rec, h, nil)
	if h.Stopping = h.Open > 0; h.Stopping {
		ctx.Later(func() { stopChildren(ctx, h.Seq, 0) })
	}
	closeJournal(ctx, k, rec, h, nil)
}

// closeJournal writes the head of a call that is ending, without its timer, waits and pins.
// unread lists the inputs that the function received and did not consume.
func closeJournal(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head, unread []*messages.JournalRef) {
	if ctx.Partition.Level >= messages.LevelReplay2 {
		keepUnread(ctx, rec, h, unread)
	}
	setDeadline(ctx, h, 0)
	setWaits(ctx, h, nil)
	h.RemoveHeir(ctx.Tx)
	announceHeir(ctx, rec, h, true)
	calls.SetStalled(ctx, k, rec, "")
	unpin(ctx, k, h.Pin)
	unpin(ctx, k, h.Trial)
	if h.Upgrading {
		h.UpgradeError = "the call ended before it was upgraded"
	}
	h.Over, h.Trial, h.Upgrading, h.Next, rec.Paused = true, "", false, journal.Plan{}, false
	h.Save(ctx.Tx)
}

// sweep deletes entries of earlier rounds, and sets a timer for those that do not fit in one
// command. The caller writes the head.
func sweep(ctx *apply.Context, h *journal.Head) {
	refs, done := h.Sweep(ctx.Tx, ctx.Cap(maxDeletes))
	values.DropNames(ctx, refs)
	if !done {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.SweepJournal, Target: timer.Seq(h.Seq)})
	}
}

// Drop deletes the journal and the inbox of an ended call, and reports whether they are gone.
func (Journals) Drop(ctx *apply.Context, seq uint64) bool {
	refs, done := inbox.Inbox(seq).Clear(ctx.Tx, ctx.Cap(maxDeletes))
	values.DropNames(ctx, refs)
	h, ok := journal.Load(ctx.Tx, seq)
	if !ok || !done || h.Stopping {
		return !ok && done
	}
	if !h.Dropping {
		h.Round, h.Dropping = journal.Round{Number: h.Number + 1}, true // all entries are now of earlier rounds
	}
	sweep(ctx, h)
	if h.Swept < h.Number {
		h.Save(ctx.Tx)
		return false
	}
	h.Delete(ctx.Tx)
	return true
}
