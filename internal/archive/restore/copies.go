package restore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// replicaCopy is one disk's copy of a group.
type replicaCopy struct {
	replica     *raftstore.Offline // nil if the copy cannot be read
	term, index uint64             // of its last entry
	damage      error
}

// copyOf checks and opens the disk's copy of a group. It returns nil if there is none.
func (d *disk) copyOf(id messages.GroupID) *replicaCopy {
	held, ok := d.held[id]
	if !ok || d.copies[id] != nil {
		return d.copies[id]
	}
	state := d.kv.Snapshot()
	defer state.Close()
	c := &replicaCopy{damage: raftstore.Disk{Dir: d.dir, Logs: d.logs, State: state, Listed: d.self.Replicas}.CheckReplica(held)}
	if c.damage == nil || d.useDamaged {
		open := d.store.Remains
		if c.damage != nil {
			open = d.store.Salvage
		}
		replica, err := open(held)
		if err == nil {
			err = c.read(replica)
		}
		c.damage = cmp.Or(c.damage, err)
	}
	if c.damage != nil && d.stateErr != nil {
		c.damage = fmt.Errorf("%w; %w", d.stateErr, c.damage)
	}
	d.copies[id] = c
	return c
}

// read keeps a replica if everything that a recovery needs from it is readable, and closes it otherwise.
func (c *replicaCopy) read(replica *raftstore.Offline) (err error) {
	if c.term, c.index, err = replica.End(); err == nil {
		err = errors.Join(readState(replica), replica.Entries(func(raftstore.Entry) error { return nil }))
	}
	if err != nil || c.damage != nil && c.index == 0 { // a missing replica opens as an empty one
		return errors.Join(err, replica.Close())
	}
	c.replica, c.index = replica, max(c.index, replica.Applied()) // the state can be ahead of a damaged log
	return nil
}

func readState(replica *raftstore.Offline) error {
	if replica.Applied() == 0 {
		return nil
	}
	return raftstore.Readable(func() error {
		state, err := replica.Copy()
		if err != nil {
			return err
		}
		defer state.Close()
		return state.Write(io.Discard)
	})
}

// betterThan reports whether c is more recent than other, or is as recent and replaces a damaged copy.
func (c *replicaCopy) betterThan(other *replicaCopy) bool {
	order := cmp.Or(cmp.Compare(c.term, other.term), cmp.Compare(c.index, other.index))
	return order > 0 || order == 0 && c.damage == nil && other.damage != nil
}

// best returns the group's usable replica with the most recent log.
func (d disks) best(id messages.GroupID) (*raftstore.Offline, Found, error) {
	f := Found{Group: id}
	var best *replicaCopy
	var intact []messages.NodeID
	for _, disk := range d {
		c := disk.copyOf(id)
		switch {
		case c == nil:
			continue
		case c.damage == nil:
			intact = append(intact, disk.self.Node)
		default:
			f.Damage = append(f.Damage, fmt.Sprintf("the copy of %s in %s is damaged: %v", id.Name(), disk.dir, c.damage))
		}
		if c.replica != nil && (best == nil || c.betterThan(best) != plant.On(plant.ShorterCopy)) {
			best, f.Node = c, disk.self.Name
		}
	}
	if best == nil {
		return nil, f, noCopyError(f, d[0].useDamaged)
	}
	voters := best.replica.Voters()
	f.Index, f.Voters, f.Unsafe = best.index, len(voters), best.damage != nil
	f.Here = len(slices.DeleteFunc(intact, func(node messages.NodeID) bool { return !slices.Contains(voters, node) }))
	return best.replica, f, nil
}

func noCopyError(f Found, usedDamaged bool) error {
	reason, hint := "no usable copy was found in the data directories that you gave", "add the data directories of other nodes with --with"
	for _, damage := range f.Damage {
		reason += "; " + damage
	}
	if len(f.Damage) > 0 && !usedDamaged {
		hint += ", or try the damaged copies with --use-damaged"
	}
	if f.Group != messages.Meta {
		hint += fmt.Sprintf("; if no copy is left, restore a backup, or give up the partition's data with --without-partition %d", f.Group)
	}
	return messages.Errorf(messages.NotFound, "recover", f.Group.Name(), "%s", reason).WithHint("%s", hint)
}
