package restore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/pebblekv"
)

// Survivors describes the remaining data directories of a network, and how to recover them.
type Survivors struct {
	Dir     string             // the directory of the node to recover
	With    []string           // the directories of other nodes, or copies of them
	Without []messages.GroupID // partitions to replace with empty ones
	Do      bool               // if false, Recover only previews the result
	Logger  *slog.Logger

	// UseDamaged accepts readable copies that are marked as diverged, or whose log has lost its end.
	UseDamaged bool

	Stores Stores                                // if KV is nil, the production stores are used
	See    func(messages.GroupID, kv.View) error // if not nil, called with each recovered group after it is checked
}

// Found describes what remains of a group.
type Found struct {
	Group  messages.GroupID
	Node   string    // the node with the most recent copy
	Index  uint64    // the copy's last entry
	As     time.Time // the time of that entry
	Voters int       // how many voters the group had
	Here   int       // how many of their copies are available and intact

	Damage []string // what is wrong with each damaged copy
	Unsafe bool     // the most recent copy is one of those
}

// Whole reports whether a quorum of the copies is available, so that nothing acknowledged is
// missing.
func (f Found) Whole() bool { return f.Here > f.Voters/2 && !f.Unsafe }

// Recovered is the result of a recovery.
type Recovered struct {
	Groups    []Found
	Lost      []Lost
	Streams   []archive.Misfit // messages between groups that were lost
	LostBlobs LostBlobs
	Calls     Calls
	Network   string // the new network's ID
	Before    string // the old directory's new path; empty if nothing was changed
}

// Recover creates a single-node network from the remains of a network that has permanently lost its
// quorum.
func Recover(o Survivors) (r Recovered, err error) {
	if identity.HoldsRecovery(o.Dir) {
		return resumeRecovery(o)
	}
	self, lock, err := identity.Hold(o.Dir)
	if err != nil {
		return r, err
	}
	defer lock.Close()
	if o.Dir, err = resolveDir(o.Dir); err != nil {
		return r, err
	}
	next, before := o.Dir+"."+recoveringDir, o.Dir+"."+beforeDir
	inPlace := !canReplace(o.Dir, next)
	if inPlace {
		next, before = filepath.Join(o.Dir, recoveringDir), filepath.Join(o.Dir, beforeDir)
	}
	if _, err := os.Stat(before); o.Do && err == nil {
		return r, messages.Errorf(messages.Conflict, "recover", o.Dir, "%s already exists from an earlier recovery", before).WithHint("move or delete that directory")
	}
	if err := os.RemoveAll(next); err != nil {
		return r, err
	}
	defer os.RemoveAll(next) // holds only temporary files once the result is moved out
	if o.Stores.KV == nil {
		o.Stores.KV = func(dir string) (raftstore.KV, error) { return pebblekv.OpenToRead(dir, o.Logger) }
	}
	disks, err := openDisks(append([]string{o.Dir}, o.With...), next, o)
	defer func() { err = errors.Join(err, disks.close()) }()
	if err != nil {
		return r, err
	}
	made := filepath.Join(next, "data")
	if r, err = disks.rebuild(made, self, o); err != nil || !o.Do {
		return r, err
	}
	if err := copySecret(o.Dir, made); err != nil {
		return r, err
	}
	if err := copyKeys(append([]string{o.Dir}, o.With...), made); err != nil {
		return r, err
	}
	if inPlace {
		r.Before = before
		return r, replaceContents(o.Dir, made)
	}
	if err := os.Rename(o.Dir, before); err != nil {
		return r, fmt.Errorf("cannot rename the directory %s: %w. Copy it elsewhere and recover the copy", o.Dir, err)
	}
	r.Before = before
	return r, errors.Join(os.Rename(made, o.Dir), syncDir(filepath.Dir(o.Dir)))
}

// copySecret copies the network secret, so that other nodes can join a closed network.
func copySecret(from, to string) error {
	secret, err := trust.ReadFile(filepath.Join(from, trust.SecretFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		_, err = secret.WriteNew(filepath.Join(to, trust.SecretFile))
	}
	return err
}

// copyKeys copies the keys that decrypt the network's secrets.
func copyKeys(from []string, to string) error {
	for _, dir := range from {
		text, err := os.ReadFile(filepath.Join(dir, trust.KeysFile))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = trust.KeepKeys(to, string(text))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// resolveDir returns the absolute path of a directory without links, so that siblings can be created
// next to it.
func resolveDir(dir string) (string, error) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "", err
	}
	return filepath.Abs(dir)
}

// rebuild creates a data directory from the most recent copy of each group.
func (d disks) rebuild(dir string, self identity.Identity, o Survivors) (r Recovered, err error) {
	fresh, err := identity.Open(dir, self.Name, self.Name)
	if err != nil {
		return r, err
	}
	defer fresh.Close()
	b, err := openWorkspace(dir, fresh.Identity().Node, archive.Header{Groups: 1}, o.Logger)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, b.close()) }()
	b.emptied = slices.Compact(slices.Sorted(slices.Values(o.Without)))
	if r.Groups, err = d.load(b); err != nil {
		return r, err
	}
	for _, id := range b.emptied {
		lost, err := b.writeOff(id)
		if err != nil {
			return r, fmt.Errorf("cannot discard the data of %s (--without-partition): %w", id.Name(), err)
		}
		if _, found, err := d.best(id); err == nil {
			lost.Node = found.Node
		}
		r.Lost = append(r.Lost, lost)
	}
	if r.Streams, err = b.realignStreams(); err != nil {
		return r, err
	}
	r.Streams = slices.DeleteFunc(r.Streams, func(m archive.Misfit) bool {
		return slices.Contains(b.emptied, m.From) || slices.Contains(b.emptied, m.To) // r.Lost reports these
	})
	if r.Calls, err = b.calls(); err != nil {
		return r, err
	}
	if b.blobs.survivors = append([]string{o.Dir}, o.With...); o.Do {
		if err := b.blobs.storeIn(dir); err != nil {
			return r, err
		}
	}
	if r.LostBlobs, err = b.holdBlobs(); err != nil {
		return r, err
	}
	if o.See != nil {
		if _, err := b.show(o.See); err != nil {
			return r, err
		}
	}
	r.Network = uuid.NewString()
	if err := errors.Join(b.bootstrap(fresh, r.Network, time.Now()), b.close()); err != nil {
		return r, err
	}
	return r, fresh.SetNetwork(r.Network)
}

// load fills a workspace with the most recent copy of each group. The meta group comes first, because
// the end of its log determines how many partitions there are.
func (d disks) load(b *workspace) (all []Found, err error) {
	var furthest uint64
	for i := 0; i < len(b.groups); i++ {
		g := b.groups[i]
		if g.id != messages.Meta && slices.Contains(b.emptied, g.id) {
			continue
		}
		best, found, err := d.best(g.id)
		if err != nil {
			return nil, err
		}
		if err := g.follow(b.store, best); err != nil {
			return nil, fmt.Errorf("recover %s: %w", g.id.Name(), err)
		}
		found.As = time.UnixMicro(g.replica.Time())
		all, furthest = append(all, found), max(furthest, g.replica.Applied())
		if g.id == messages.Meta {
			if err := g.View(b.addPartitions); err != nil {
				return nil, err
			}
		}
	}
	for _, id := range b.emptied {
		if err := b.groups[id].blank(b.store, furthest); err != nil {
			return nil, err
		}
	}
	return all, b.checkNoneUnknown()
}

// addPartitions adds a group for each partition that the model has in use.
func (b *workspace) addPartitions(meta kv.View) error {
	_, partitions, ok := model.Network(meta)
	if !ok {
		return messages.Errorf(messages.NotFound, "recover", "", "nothing to recover: the node that used this data directory never finished creating or joining a network")
	}
	for id := range messages.GroupID(partitions) {
		b.groups = append(b.groups, &group{id: id + 1})
	}
	return checkWithout(b.emptied, int(partitions))
}

// follow installs a replica's state and applies the rest of its log.
func (g *group) follow(store *raftstore.Store, from *raftstore.Offline) (err error) {
	g.machine = machineOf(g.id)
	if from.Applied() == 0 { // the node was killed before it wrote any state
		if g.replica, err = store.Blank(g.id, 1, g.machine); err != nil {
			return err
		}
		return from.Entries(g.replica.Apply)
	}
	copied, err := from.Copy()
	if err != nil {
		return err
	}
	defer copied.Close()
	r, w := io.Pipe()
	written := make(chan struct{})
	go func() { defer close(written); w.CloseWithError(copied.Write(w)) }()
	g.replica, err = store.Install(g.id, 1, g.machine, r)
	r.Close()
	<-written
	if err != nil {
		return err
	}
	return from.Entries(g.replica.Apply)
}

// realignStreams adjusts the message counters between groups where the logs that would reconcile them are
// lost.
func (b *workspace) realignStreams() ([]archive.Misfit, error) {
	left, err := b.catchUp()
	if err != nil {
		return nil, err
	}
	for _, m := range left {
		from, to := b.groups[m.From].replica, b.groups[m.To].replica
		at := func(r *raftstore.Offline, number func(kv.View) uint64) (n uint64, err error) {
			err = r.View(func(view kv.View) error { n = number(view); return nil })
			return n, err
		}
		if m.Unsent > 0 {
			applied, err := at(to, func(v kv.View) uint64 { return outbox.AppliedFrom(v, m.From) })
			if err == nil {
				err = from.Change(1, time.Time{}, func(tx kv.Tx, _ uint64, _ int64) error { outbox.Renumber(tx, m.To, applied); return nil })
			}
			if err != nil {
				return nil, err
			}
			continue
		}
		b.gaps = b.gaps || m.From == messages.Meta
		dropped, err := at(from, func(v kv.View) uint64 { return outbox.AcknowledgedTo(v, m.To) })
		if err == nil {
			err = to.Change(1, time.Time{}, func(tx kv.Tx, _ uint64, _ int64) error { outbox.Skip(tx, m.From, dropped); return nil })
		}
		if err != nil {
			return nil, err
		}
	}
	return left, nil
}
