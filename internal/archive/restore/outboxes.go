package restore

import (
	"bytes"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// maxDeliveryRounds limits the rounds of deliverOutboxes. No code runs and no timer fires, so a message causes
// only a few others.
const maxDeliveryRounds = 1000

// deliverOutboxes applies the messages that are on their way to partitions, and those that they cause. A reader
// then finds each call that was sent before the backup in the partition that runs it.
func (b *workspace) deliverOutboxes(now time.Time) error {
	for range maxDeliveryRounds {
		delivered := false
		for _, from := range b.groups {
			for _, to := range b.groups[messages.Meta+1:] {
				n, err := from.deliverTo(to, now)
				if err != nil {
					return fmt.Errorf("cannot deliver the messages from %s to %s: %w", from.id.Name(), to.id.Name(), err)
				}
				delivered = delivered || n > 0
			}
		}
		if !delivered {
			return nil
		}
	}
	return fmt.Errorf("the partitions still exchange messages after %d rounds", maxDeliveryRounds)
}

// deliverTo applies the messages that a partition lacks, and returns their number. They stay in the outbox.
func (g *group) deliverTo(to *group, now time.Time) (n int, err error) {
	applied, err := to.appliedFrom(g.id)
	for err == nil {
		var commands []proto.Message
		err = g.View(func(view kv.View) error {
			for m := range outbox.PendingAfter(view, to.id, applied) {
				d, _ := outbox.Pack(g.id, []outbox.Message{m})
				commands = append(uploads(view, m), d)
				break
			}
			return nil
		})
		if err != nil || len(commands) == 0 {
			break
		}
		before := applied
		if err = to.applyAll(commands, now); err == nil {
			applied, err = to.appliedFrom(g.id)
		}
		if err == nil && applied == before {
			err = fmt.Errorf("message %d was refused", before+1)
		}
		n++
	}
	return n, err
}

func (g *group) appliedFrom(from messages.GroupID) (seq uint64, err error) {
	err = g.View(func(view kv.View) error {
		seq = outbox.AppliedFrom(view, from)
		return nil
	})
	return seq, err
}

// uploads returns the commands that store a message's blobs and large values in its receiver. All partitions of
// a workspace share the blobs' files, so those need only records.
func uploads(view kv.View, m outbox.Message) (commands []proto.Message) {
	refs := values.Sent(view, m.To, m.Seq, m.Seq)
	for _, r := range values.BlobsOf(view, refs) {
		commands = append(commands, &messages.PutBlobs{Blobs: []*messages.BlobRecord{{Hash: r.Hash[:], Size: r.Size, Pending: &messages.BlobPlacement{}}}})
	}
	for _, r := range refs {
		for i := uint32(0); !r.Blob && i < r.Chunks(); i++ {
			for _, data := range values.Chunks(view, r.Hash[:], i, 1) {
				blobs := messages.PackBlobs(value.ChunkBlobs(view, value.ChunkID(r.Hash, i)))
				commands = append(commands, &messages.PutChunk{Hash: r.Hash[:], Size: r.Size, Index: i, Data: bytes.Clone(data), Blobs: blobs})
			}
		}
	}
	return commands
}

// applyAll applies commands to a partition, and seals the blobs that they put. It ignores refusals, because a
// refused message still counts as delivered.
func (g *group) applyAll(commands []proto.Message, now time.Time) error {
	for _, m := range commands {
		reply, err := g.apply(m, now)
		if records := reply.GetBlobs().GetRecords(); err == nil && len(records) > 0 && records[0].Sealed == nil {
			_, err = g.apply(&messages.SealBlobs{Blobs: records}, now)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *group) apply(m proto.Message, now time.Time) (reply *messages.Reply, err error) {
	c, err := messages.NewCommand(m)
	if err != nil {
		return nil, err
	}
	err = g.replica.Change(1, now, func(tx kv.Tx, index uint64, now int64) error {
		results, err := g.machine.ApplyEntry(tx, index, now, []messages.Command{c})
		if err == nil {
			reply = results[0].Reply
		}
		return err
	})
	return reply, err
}
