package apply

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/mailbox"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// Coalesced holds similar calls that consecutive commands of an entry sent to one socket. They are
// answered and counted individually, but written as one block. Calls that find a free credit start
// immediately. The rest form one range in the mailbox and one in the index, and get their own
// record only when they are leased.
//
// Every other operation calls FlushCoalesced first, so it never sees an unwritten call.
type Coalesced struct {
	call.Row
	socket *socket.Socket
	alike  *messages.Call // the shared fields, with the first call's position
	size   uint64         // size of the latest call's arguments
	latest int64          // newest ID timestamp among all earlier calls
}

// Fits reports whether a command's call can be added.
func (r *Coalesced) Fits(e *messages.Enqueue, now int64) bool {
	return r.Len() > 0 && e.Socket == r.socket.ID && e.Owner == r.alike.Owner && e.Priority == r.alike.Priority && now == r.alike.Received && plain(e) &&
		e.Policy.Equal(r.alike.Policy) && slices.Equal(e.Tags, r.alike.Tags) && e.RunTags.Equal(r.alike.RunTags)
}

// plain reports whether a call comes from a client and starts its own run.
func plain(e *messages.Enqueue) bool {
	return !e.ToGate && len(e.Tracking)+len(e.Parent)+len(e.Taskparent)+len(e.Flowparent)+len(e.Trace) == 0
}

// Coalesce adds a call to the current block or starts a new block with it. It declines a call that
// expires or has large values, because such a call needs a record. A call that starts immediately
// is never placed after waiting calls.
func (ctx *Context) Coalesce(k *socket.Socket, id messages.CallID, e *messages.Enqueue, size uint64, direct bool) bool {
	fits := plain(e) && k.Config.MessageTtl <= 0 && len(e.Arguments.References()) == 0 && (len(e.Tags) == 0 || ctx.Partition.Level >= messages.LevelRunTags)
	if direct && ctx.Coalesced.Begun() < ctx.Coalesced.Len() {
		ctx.FlushCoalesced()
	}
	if !fits || !ctx.Coalesced.Add(id, e.Content, e.Arguments, size) {
		ctx.FlushCoalesced()
		if !fits || !ctx.Coalesced.Add(id, e.Content, e.Arguments, size) {
			return false
		}
	}
	latest := ctx.Partition.Latest
	ctx.AssignPlaces(id, &ctx.Partition.Seq, 1)
	if ctx.Coalesced.Len() == 1 {
		ctx.Coalesced.socket, ctx.Coalesced.latest = k, latest
		first := &call.Record{Call: &messages.Call{
			Socket: k.ID, Name: k.Config.Name, State: messages.CallState_QUEUED,
			Owner: e.Owner, Received: ctx.Now, Seq: ctx.Partition.Seq, Priority: e.Priority, Policy: e.Policy, Tags: e.Tags, RunTags: e.RunTags,
		}}
		ctx.ShareDeadline(k, first.Call)
		first.Note(ctx.Now, call.Received, "")
		ctx.Coalesced.alike = first.Call
	}
	ctx.Coalesced.size = size
	return true
}

// BeginLatest returns the record of the latest coalesced call, which starts immediately.
func (r *Coalesced) BeginLatest() *call.Record { return r.Begin(r.alike, r.size) }

// CountWaiting counts the latest coalesced call as queued.
func (ctx *Context) CountWaiting(k *socket.Socket, size uint64) {
	k.Box.Await()
	ctx.Enter(k, messages.CallState_QUEUED, size)
	ctx.Settle(k)
}

// FlushCoalesced writes the coalesced calls as one block.
func (ctx *Context) FlushCoalesced() {
	r := &ctx.Coalesced
	n, begun := uint64(r.Len()), uint64(r.Begun())
	if n == 0 {
		return
	}
	calls := seqrange.Range{First: r.alike.Seq + begun, Last: r.alike.Seq + n - 1}
	if n == 1 {
		ctx.putSingle()
	} else {
		calls.Block = calls.Last
		ctx.Recent.Calls.PutRow(ctx.Tx, r.alike, &r.Row, r.latest)
		if r.alike.SharesDeadline {
			ctx.SetTimer(call.BlockDeadlineTimer(calls.Block, r.alike.DeadlineAt))
		}
	}
	stateindex.AddTags(ctx.Tx, r.alike.AllTags(), seqrange.Range{First: r.alike.Seq, Last: calls.Last, Block: calls.Block})
	if begun < n {
		seqrange.Put(ctx.Tx, stateindex.Socket(r.socket.Number, stateindex.Open), calls)
		r.socket.Box.PutAwaited(ctx.Tx, mailbox.Entry{Priority: r.alike.Priority, Range: calls})
	}
	r.Clear()
}

// putSingle writes a call that was not coalesced with any other.
func (ctx *Context) putSingle() {
	rec, arguments := ctx.Coalesced.Only(ctx.Coalesced.alike, ctx.Coalesced.size)
	call.Remember(ctx.Tx, rec.ID(), rec.Seq)
	call.PutEncoded(ctx.Tx, rec.Seq, arguments)
	if rec.SharesDeadline {
		rec.SharesDeadline = false
		ctx.SetTimer(rec.DeadlineTimer())
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}
