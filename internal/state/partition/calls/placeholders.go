package calls

import (
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// A call that ends without a result sends a placeholder through its RESULT plugs, and sockets without a gate
// pass it on. The placeholder must take the position that the result would have had. So each socket holds
// it back until a younger call finishes, or until no older one is open.

// maxUnsent limits the placeholders that a socket holds back. Above it, the oldest is sent early.
const maxUnsent = 1024

// maxItemHops limits how far a placeholder follows ITEM plugs that may form a cycle.
const maxItemHops = 8

func placeholderOf(rec *call.Record) *messages.Placeholder {
	return &messages.Placeholder{Call: rec.Id, Socket: rec.Name, State: rec.State, Origin: lineage.Replaced(rec.Call), Run: rec.Tracking}
}

func sendsPlaceholders(ctx *apply.Context, k *socket.Socket) bool {
	return sendsPlaceholdersThrough(ctx, k, messages.ResultPlug)
}

func sendsPlaceholdersThrough(ctx *apply.Context, k *socket.Socket, plugType string) bool {
	return ctx.Partition.Level >= messages.Level080 &&
		slices.ContainsFunc(k.Config.Plugs, func(p *messages.PlugTo) bool { return p.Type == plugType })
}

// sendMissingItems sends a placeholder for a generator's missing items through its ITEM plugs. It does not wait
// for older calls, because items do not either. It has its own origin, because no single value can replace it.
func sendMissingItems(ctx *apply.Context, k *socket.Socket, p *messages.Placeholder, hops uint32) {
	if !sendsPlaceholdersThrough(ctx, k, messages.ItemPlug) {
		return
	}
	failed := messages.CallIDFrom(p.Call)
	origin := messages.DeriveCallID(failed.String(), "items", 0, failed.Partition())
	items := &messages.Placeholder{Call: p.Call, Socket: p.Socket, State: p.State, Origin: origin.Bytes(), Run: p.Run, Items: true}
	ctx.Later(func() { sendThrough(ctx, k, messages.ItemPlug, items, hops) }) // after the items of the last turn
}

// firePlugs sends the messages of a call that has just ended, and the placeholders that are due.
func firePlugs(ctx *apply.Context, k *socket.Socket, rec *call.Record, e plugs.Ending) {
	if rec.State == messages.CallState_FINISHED {
		sendUnsent(ctx, k, rec.Seq)
	}
	for _, m := range plugs.Outgoing(plugsOf(ctx, k, rec), rec, e) {
		if ctx.Partition.Level >= messages.Level080 {
			m.Replaces = lineage.Replaced(rec.Call)
		}
		if rec.Kind.Durable() && rec.Appended {
			ctx.Later(func() { post(ctx, m) }) // after the items of the last turn
		} else {
			post(ctx, m)
		}
	}
	if rec.State != messages.CallState_FINISHED && sendsPlaceholders(ctx, k) && plugs.Fires(rec, e) {
		holdBack(ctx, k, rec.Seq, placeholderOf(rec), 0)
	}
	if rec.State != messages.CallState_FINISHED && len(k.Config.Plugs) > 0 && plugs.Fires(rec, e) {
		sendMissingItems(ctx, k, placeholderOf(rec), 0)
	}
	sendUnblocked(ctx, k)
}

// plugsOf returns the plugs that an ended call of a socket fires.
func plugsOf(ctx *apply.Context, k *socket.Socket, rec *call.Record) []*messages.PlugTo {
	if rec.PlugsOf != "" && rec.State == messages.CallState_FINISHED {
		if source, ok := ctx.Socket(rec.PlugsOf); ok {
			return source.Config.Plugs
		}
	}
	return k.Config.Plugs
}

// standIn lets the result of a new call fill the placeholder of an open call that it is about to replace. All
// calls that it replaces share one placeholder. The caller writes rec.
func standIn(ctx *apply.Context, k *socket.Socket, rec *call.Record, replaced uint64) {
	if !sendsPlaceholders(ctx, k) {
		return
	}
	old := Load(ctx, replaced)
	if len(rec.Replaces) == 0 {
		rec.Replaces = lineage.Replaced(old.Call)
	} else if len(old.Replaces) == 0 {
		old.Replaces = rec.Replaces
	}
	ctx.Recent.Calls.Put(ctx.Tx, old)
}

// PassPlaceholder sends a placeholder on from a socket that would have made a call of the missing value.
func PassPlaceholder(ctx *apply.Context, k *socket.Socket, p *messages.Placeholder, hops uint32) {
	if !p.Dropped && hops <= messages.MaxHops {
		sendMissingItems(ctx, k, p, hops)
	}
	switch {
	case !sendsPlaceholders(ctx, k) || hops > messages.MaxHops:
	case p.Dropped:
		sendDropped(ctx, k, p, hops)
	default:
		holdBack(ctx, k, ctx.Partition.Seq, p, hops)
		sendUnblocked(ctx, k)
	}
}

// DropPlaceholders tells the gates that a failed call will not be retried.
func DropPlaceholders(ctx *apply.Context, rec *call.Record) {
	if k := ctx.MustSocket(rec.Socket); sendsPlaceholders(ctx, k) {
		p := placeholderOf(rec)
		p.Dropped = true
		sendDropped(ctx, k, p, 0)
	}
}

// sendDropped sends a dropped placeholder immediately, or after the original if that is still held back.
// It cannot wait for other calls, because the stalled gate may apply backpressure to them.
func sendDropped(ctx *apply.Context, k *socket.Socket, p *messages.Placeholder, hops uint32) {
	if after, held := gate.FindUnsent(ctx.Tx, k.Number, p.Call); held {
		holdBack(ctx, k, after, p, hops)
	} else {
		sendPlaceholder(ctx, k, p, hops)
	}
}

func holdBack(ctx *apply.Context, k *socket.Socket, after uint64, p *messages.Placeholder, hops uint32) {
	gate.Unsent{Socket: k.Number, After: after, Order: ctx.NextOrder(), Hops: hops, Placeholder: p}.Save(ctx.Tx)
	if k.Unsent++; k.Unsent > maxUnsent {
		sendOldest(ctx, k, math.MaxUint64)
	}
}

// sendUnblocked sends the placeholders that no open call precedes.
func sendUnblocked(ctx *apply.Context, k *socket.Socket) {
	if k.Unsent > 0 {
		sendUnsent(ctx, k, oldestOpen(ctx, k))
	}
}

// oldestOpen returns the position of a socket's oldest open call, or the maximum if all are delayed.
func oldestOpen(ctx *apply.Context, k *socket.Socket) uint64 {
	oldest := uint64(math.MaxUint64)
	if queued := waitingCalls(ctx, k, 0, 1); len(queued) > 0 && k.Counts.Queued > k.Delayed {
		oldest = queued[0].Seq
	}
	if k.Counts.Running == 0 {
		return oldest
	}
	p := ctx.Processor(k.Config.Processor)
	for _, index := range p.Credits.Indexes() {
		for _, lease := range peekLeases(ctx, p, index) {
			if lease.Seq >= oldest && !k.Config.Kind.IsBatchMember() { // a batch is younger than its members
				continue
			}
			switch rec, ok := call.Get(ctx.Tx, lease.Seq); {
			case !ok || rec.State != messages.CallState_RUNNING:
			case rec.Socket == k.ID:
				oldest = min(oldest, lease.Seq)
			case rec.Socket == messages.BatchSocket(k.ID):
				oldest = slices.Min(append(batches.Running(ctx.Tx, rec), oldest))
			}
		}
	}
	return oldest
}

// peekLeases returns the leases of a slot, without making the command write it.
func peekLeases(ctx *apply.Context, p *processor.Processor, index uint16) []slot.Lease {
	name, _ := slot.Named(ctx.Tx, p.ID, index)
	l, ok := ctx.Slots.Peek(name)
	if !ok {
		if l, ok = slot.Load(ctx.Tx, name); !ok {
			return nil
		}
	}
	return l.Leases
}

// sendUnsent sends the placeholders that precede the call at a position.
func sendUnsent(ctx *apply.Context, k *socket.Socket, before uint64) {
	for more := true; more && k.Unsent > 0; {
		more = sendOldest(ctx, k, before)
	}
}

// sendOldest sends the socket's oldest placeholder if it precedes a position, and reports whether it did.
func sendOldest(ctx *apply.Context, k *socket.Socket, before uint64) bool {
	var oldest gate.Unsent
	for oldest = range gate.UnsentOf(ctx.Tx, k.Number) {
		break
	}
	if oldest.After >= before {
		return false
	}
	oldest.Delete(ctx.Tx)
	k.Unsent--
	sendPlaceholder(ctx, k, oldest.Placeholder, oldest.Hops)
	return true
}

func sendPlaceholder(ctx *apply.Context, k *socket.Socket, p *messages.Placeholder, hops uint32) {
	sendThrough(ctx, k, messages.ResultPlug, p, hops)
}

// sendThrough sends a placeholder through a socket's plugs of one type. Only its first plug can be in a
// cycle, or its first few if they are ITEM plugs, which also count as cyclic if they stay in their processor.
func sendThrough(ctx *apply.Context, k *socket.Socket, plugType string, p *messages.Placeholder, hops uint32) {
	avoidsCycles := hops > 0 && (plugType != messages.ItemPlug || hops > maxItemHops)
	for _, plug := range k.Config.Plugs {
		if plug.Type != plugType || plug.Cyclic && avoidsCycles {
			continue
		}
		m := &messages.SendPlaceholder{Socket: plug.Target, Plug: plug.Plug, PlugName: plug.Name, Argument: plug.Argument, Placeholder: p, Hops: hops + 1}
		if to := messages.GroupID(plug.Partition); to != ctx.Group {
			values.Mail(ctx, to, m)
		} else {
			ctx.ReceivePlaceholder(ctx, m)
		}
	}
}
