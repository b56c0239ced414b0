package backup

import (
	"context"
	"errors"
	"io"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// ReadIndex returns an index up to which a group has committed everything acknowledged so far.
type ReadIndex func(context.Context, messages.GroupID) (uint64, error)

// Local takes a snapshot of a replica on this node. If after has an index for the group, the
// snapshot holds only that log position, and no state.
func Local(ctx context.Context, replica *raftstore.Group, readIndex ReadIndex, after []uint64) (Snapshot, error) {
	c := &replicaSnapshot{replica: replica, readIndex: readIndex}
	if err := c.catchUp(ctx); err != nil {
		return nil, err
	}
	if id := replica.ID(); int(id) < len(after) {
		c.after = after[id]
		return c, nil
	}
	held, err := replica.Copy()
	if err != nil {
		return nil, err
	}
	c.held, c.after = held, held.Index()
	return c, nil
}

// replicaSnapshot is a snapshot of a local replica.
type replicaSnapshot struct {
	replica   *raftstore.Group
	readIndex ReadIndex
	held      *raftstore.Copy // nil if only the log was requested
	after     uint64
	to        uint64 // the index that catchUp last waited for
}

// catchUp waits until the replica has applied everything acknowledged so far.
func (c *replicaSnapshot) catchUp(ctx context.Context) (err error) {
	if c.to, err = c.readIndex(ctx, c.replica.ID()); err != nil {
		return err
	}
	return c.replica.CatchUp(ctx, c.to)
}

func (c *replicaSnapshot) Entries(ctx context.Context, take func(raftstore.Entry) error) error {
	if err := c.catchUp(ctx); err != nil {
		return err
	}
	err := c.replica.Entries(c.after, max(c.to, c.after), take)
	if errors.Is(err, raftstore.ErrCut) {
		return messages.Errorf(messages.Gone, "back up network", c.replica.ID().Name(), "cannot make an incremental backup: the node no longer keeps all the changes since the previous backup (log entry %d)", c.after).
			WithHint("start with a full backup")
	}
	return err
}

func (c *replicaSnapshot) State(_ context.Context, to io.Writer) error { return c.held.Write(to) }

func (c *replicaSnapshot) Close() {
	if c.held != nil {
		c.held.Close()
	}
}
