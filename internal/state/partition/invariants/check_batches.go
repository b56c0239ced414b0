package invariants

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
)

// batches checks that each leased batch and its members refer to each other, and that no other call does.
func (c *check) batches() {
	leased, batchOf := map[uint64]bool{}, map[uint64]uint64{}
	for _, l := range c.slots {
		for _, lease := range l.Leases {
			leased[lease.Seq] = true
		}
	}
	for _, batch := range c.list {
		isLeased := batch.Kind.IsBatch() && leased[batch.Seq]
		c.that(isLeased == (batch.LeasedBatch != nil), "call %s has a list of members that disagrees with its kind and lease", batch.ID())
		c.that(!batch.Kind.IsBatch() || isLeased || !isOpen(batch) && batch.Size == 0, "batch %s has no lease, but is %s and has %d bytes of arguments", batch.ID(), batch.State, batch.Size)
		running := uint32(0)
		for i, seq := range batches.Members(batch) {
			m := c.calls[seq]
			batchOf[seq] = batch.Seq
			c.that(bytes.Equal(m.Id, batch.Parents[i]) && bytes.Equal(m.Batch, batch.Id) && m.Kind.IsBatchMember() && !m.Permit, "call %s is not member %d of batch %s", m.ID(), i, batch.ID())
			c.that(m.State == messages.CallState_RUNNING || m.Stopped(), "call %s is %s, but its batch %s has a lease", m.ID(), m.State, batch.ID())
			if m.State == messages.CallState_RUNNING {
				running++
			}
		}
		c.that(!isLeased || running == batch.LeasedBatch.GetOpen() && isOpen(batch) == (running > 0), "batch %s is %s and counts %d running members, but has %d", batch.ID(), batch.State, batch.LeasedBatch.GetOpen(), running)
	}
	for _, rec := range c.list {
		c.that(rec.BatchSeq == batchOf[rec.Seq], "call %s refers to the batch at position %d, but is in that at %d", rec.ID(), rec.BatchSeq, batchOf[rec.Seq])
	}
}

// fillsLocalBatch reports whether a key's next call joined a batch of this shard before its socket got per.
func (c *check) fillsLocalBatch(key *keyed.Key) bool {
	next := c.calls[key.Next.Seq]
	return next.Kind.IsBatchMember() && (key.Name == "" || next.KeyedByRunTags)
}
