package values

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

const opBlobs = "store blobs"

func hasBlobs(ctx *apply.Context) bool { return ctx.Partition.Level >= messages.LevelBlobs }

func checkBlobs(ctx *apply.Context, blobs []*messages.BlobRecord) *messages.Error {
	if !hasBlobs(ctx) {
		return messages.Errorf(messages.Unavailable, opBlobs, "", "files and large binary values cannot be stored yet (they need feature level %d); run `flowcli upgrade check` to see if nodes need an upgrade, then try again", messages.LevelBlobs)
	}
	for i, b := range blobs {
		if i >= messages.MaxBlobBatch || len(b.GetHash()) != len(value.Hash{}) || b.Size > messages.MaxBlob || b.Pending == nil {
			return messages.Errorf(messages.Invalid, opBlobs, "", "internal error: blob %d of the request is invalid", i)
		}
	}
	return nil
}

// PutBlobs reserves or renews records, and gives each new placement a ticket.
func PutBlobs(ctx *apply.Context, c *messages.PutBlobs) (*messages.Reply, *messages.Error) {
	if refusal := checkBlobs(ctx, c.Blobs); refusal != nil {
		return nil, refusal
	}
	reply, until := new(messages.BlobRecords), ctx.Now+apply.UnnamedFor.Microseconds()
	for _, put := range c.Blobs {
		b := value.LoadBlob(ctx.Tx, value.Hash(put.Hash))
		if b == nil {
			b = &messages.BlobRecord{Hash: put.Hash, Size: put.Size, Producer: put.Producer}
		} else if put.Pending.Ticket == 0 {
			b.KeepUntil = until // another call may name the blob and be dropped before this writer uses it
		}
		if newest := b.Newest(); newest == nil || newest.Ticket == put.Pending.Ticket {
			b.Pending = &messages.BlobPlacement{Ticket: value.NextBlobVersion(ctx.Tx, ctx.Now), Holders: put.Pending.Holders, Store: put.Pending.Store, Secret: put.Pending.Secret}
			if plant.On(plant.TicketReused) {
				b.Pending.Ticket = newest.GetTicket() + 1
			}
			if b.Sealed != nil && plant.On(plant.RepairDropsFirst) {
				b.Sealed = b.Pending
			}
		}
		saveBlob(ctx, b, until)
		reply.Records = append(reply.Records, b)
	}
	return &messages.Reply{Result: &messages.Reply_Blobs{Blobs: reply}}, nil
}

// SealBlobs seals the placements whose tickets are still pending. The holders of any other ticket
// may have deleted their copies.
func SealBlobs(ctx *apply.Context, c *messages.SealBlobs) (*messages.Reply, *messages.Error) {
	if refusal := checkBlobs(ctx, c.Blobs); refusal != nil {
		return nil, refusal
	}
	reply := new(messages.BlobRecords)
	for _, seal := range c.Blobs {
		b := value.LoadBlob(ctx.Tx, value.Hash(seal.Hash))
		if b == nil {
			b = &messages.BlobRecord{Hash: seal.Hash}
		} else if b.Pending != nil && (b.Pending.Ticket == seal.Pending.Ticket || plant.On(plant.SealStaleTicket)) {
			b.Sealed, b.Pending = b.Pending, nil
			value.NextBlobVersion(ctx.Tx, ctx.Now)
			saveBlob(ctx, b, ctx.Now+apply.UnnamedFor.Microseconds())
		}
		reply.Records = append(reply.Records, b)
	}
	return &messages.Reply{Result: &messages.Reply_Blobs{Blobs: reply}}, nil
}

// saveBlob writes a record. If the blob has no references, the record expires at the given time.
func saveBlob(ctx *apply.Context, b *messages.BlobRecord, expires int64) {
	if b.Expires != 0 {
		timer.Drop(ctx.Tx, BlobTimer(b))
	}
	if b.Expires = 0; b.Names == 0 {
		b.Expires = max(expires, b.KeepUntil)
		ctx.SetTimer(BlobTimer(b))
	}
	value.SaveBlob(ctx.Tx, b)
}

// BlobTimer returns the timer that drops a record without references.
func BlobTimer(b *messages.BlobRecord) timer.Timer {
	return timer.Timer{At: b.Expires, Kind: timer.DropBlob, Target: string(b.Hash)}
}

// nameBlob counts a reference. A blob without a record gets one without a placement, so that only
// the calls that read it fail, and not the partition.
func nameBlob(ctx *apply.Context, r messages.Reference) {
	if !hasBlobs(ctx) {
		return
	}
	b := value.LoadBlob(ctx.Tx, r.Hash)
	if b == nil {
		b = &messages.BlobRecord{Hash: r.Hash[:], Size: r.Size}
	}
	b.Names, b.Released = b.Names+1, 0
	b.KeepUntil = max(b.KeepUntil, ctx.Now+apply.ReadableFor.Microseconds())
	saveBlob(ctx, b, 0)
}

func releaseBlob(ctx *apply.Context, r messages.Reference) {
	b := value.LoadBlob(ctx.Tx, r.Hash)
	if b.GetNames() == 0 {
		return // invalid UTF-8 from before LevelBlobs can look like a handle
	}
	if b.Names--; b.Names == 0 {
		b.Released = ctx.Now
	}
	saveBlob(ctx, b, ctx.Now+apply.ReleasedFor.Microseconds())
}

// DropBlob deletes an expired record. The holders then delete their copies.
func DropBlob(ctx *apply.Context, t timer.Timer) {
	b := value.LoadBlob(ctx.Tx, value.Hash([]byte(t.Target)))
	if b == nil || b.Names > 0 {
		apply.Fail("blob %x has an unexpected deletion timer", t.Target)
	}
	period, until := apply.UnnamedFor.Microseconds(), leasedUntil(ctx, b)
	if since := max(b.Expires-period, b.Released); ctx.Gaps().Due(since, b.Expires-since) > ctx.Now {
		until = max(until, ctx.Now+period) // a record stores only its deadline, so the period starts again
	}
	if until > ctx.Now {
		saveBlob(ctx, b, until)
		return
	}
	value.DeleteBlob(ctx.Tx, b)
	value.NextBlobVersion(ctx.Tx, ctx.Now)
}

// maxBlobPage limits the records in one response.
const maxBlobPage = 4096

// Blobs returns the records that a query selects.
func Blobs(view kv.View, q *messages.BlobsQuery) *messages.BlobRecords {
	page := &messages.BlobRecords{Version: value.BlobVersion(view)}
	for _, hash := range q.Hashes[:min(len(q.Hashes), maxBlobPage)] {
		if len(hash) != len(value.Hash{}) {
			continue
		}
		if b := value.LoadBlob(view, value.Hash(hash)); b != nil {
			page.Records = append(page.Records, b)
		}
	}
	if len(q.Hashes) > 0 || q.Limit == 0 {
		return page
	}
	for b := range value.Blobs(view, q.After) {
		if page.Records = append(page.Records, b); len(page.Records) >= int(min(q.Limit, maxBlobPage)) {
			break
		}
	}
	return page
}
