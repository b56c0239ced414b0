package calls

import (
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/plugs"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/item"
	"github.com/elasticcode/flow/internal/partition/state/slot"
	"github.com/elasticcode/flow/internal/partition/state/value"
	"github.com/elasticcode/flow/internal/partition/values"
	"github.com/elasticcode/flow/messages"
)

const opAppend = "append items"

// AppendItems commits items and a checkpoint of a running attempt, and fires the ITEM plugs.
func AppendItems(ctx *apply.Context, c *messages.AppendItems) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(c.Call)
	l, ok := ctx.Slot(slot.Name{Session: c.Session, Slot: c.Slot})
	if !ok {
		return stale(ctx, id), nil
	}
	i := l.Find(id, c.Attempt)
	if i < 0 || l.Leases[i].Aborting {
		return stale(ctx, id), nil
	}
	rec := Load(ctx, l.Leases[i].Seq)
	stream, last := item.Load(ctx.Tx, rec.Seq), uint64(0)
	if stream.Attempt == c.Attempt {
		last = stream.Number
	}
	if c.Number <= last {
		return ctx.Unchanged(apply.Completed(false, rec)), nil
	}
	if refusal := checkAppend(ctx, rec, c, last); refusal != nil {
		return nil, refusal
	}
	if refusal := values.CheckPresent(ctx, opAppend, id.String, append(storedBlobs(ctx, c.Items...), storedBlobs(ctx, c.Checkpoint)...)); refusal != nil {
		return nil, refusal
	}
	k := ctx.MustSocket(rec.Socket)
	if plug := k.FullItemPlug(); plug != nil && len(c.Items) > 0 && !apply.IsExempt(ctx.Tx, k, messages.CallIDFrom(rec.Tracking)) {
		refusal := messages.Errorf(messages.Exhausted, opAppend, "call "+id.String(), "cannot forward the generator's items yet: the queue of the receiving function %s is full (connected by plug %s)", plug.TargetName, plug.Name)
		refusal.RetryAfter = apply.FullRetry
		return nil, refusal
	}

	items, offset, owner := c.Items, stream.Next, value.ItemsOwner(rec.Seq)
	if len(c.Checkpoint) > 0 {
		values.Exchange(ctx, owner, messages.BlobsIn(c.Checkpoint), messages.BlobsIn(item.Checkpoint(ctx.Tx, rec.Seq)))
		item.SetCheckpoint(ctx.Tx, rec.Seq, c.Checkpoint)
		rec.Crashes, rec.Lost = 0, 0 // the call is making progress
		if plant.On(plant.CheckpointBeforeItem) && len(items) > 1 {
			items = items[:len(items)-1]
		}
	}
	values.Exchange(ctx, owner, storedBlobs(ctx, items...), stream.Append(ctx.Tx, items))
	stream.Attempt, stream.Number = c.Attempt, c.Number
	stream.Save(ctx.Tx)
	rec.Items, rec.Appended, rec.Expires, rec.Lastupdated = stream.Next, true, 0, ctx.Now
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	reply := apply.Completed(false, rec)
	for _, m := range plugs.Items(k.Config.Plugs, rec, offset, items) {
		post(ctx, m)
	}
	return reply, nil
}

func checkAppend(ctx *apply.Context, rec *call.Record, c *messages.AppendItems, last uint64) *messages.Error {
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, opAppend, "call "+rec.ID().String(), format, args...)
	}
	hasBlobs := func(text []byte) bool { return len(messages.BlobsIn(text)) > 0 }
	if !hasStateBlobs(ctx) && (hasBlobs(c.Checkpoint) || slices.ContainsFunc(c.Items, hasBlobs)) {
		return invalid("items and checkpoints cannot contain files or stored blobs")
	}
	isValue := func(text []byte) bool { return plugs.IsText(ctx.Partition.Level, text) && messages.IsJSON(text) }
	size := 0
	for _, one := range c.Items {
		if size += len(one); !isValue(one) {
			return invalid("an item is not JSON")
		}
	}
	switch {
	case rec.Kind.Method() || rec.Kind.Durable():
		return invalid("methods and durable functions cannot have items or checkpoints")
	case c.Number != last+1:
		return invalid("items or checkpoints arrived out of order: got message %d, want %d", c.Number, last+1)
	case len(c.Items) > messages.MaxAppendItems || size > messages.MaxInline:
		return invalid("%d items with %d bytes exceed the limit of %d items and %d bytes", len(c.Items), size, messages.MaxAppendItems, messages.MaxInline)
	case len(c.Checkpoint) > messages.MaxState:
		return invalid("the checkpoint is too large: %d bytes (limit %d)", len(c.Checkpoint), messages.MaxState)
	case len(c.Checkpoint) > 0 && !isValue(c.Checkpoint):
		return invalid("the checkpoint is not JSON")
	}
	return nil
}
