package restore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
	"github.com/elasticcode/flow/raftstore/pebblekv"
	"github.com/elasticcode/flow/raftstore/wallog"
)

// Stores opens the stores in a data directory.
type Stores struct {
	KV   func(dir string) (raftstore.KV, error)
	Logs raftstore.Logs // if nil, detected from the directory
}

// disks are the data directories of stopped nodes.
type disks []*disk

// disk is a data directory that is opened read-only. Opening a log modifies it, so the logs are
// copied first.
type disk struct {
	dir    string
	self   identity.Identity
	lock   *os.File
	kv     raftstore.KV
	store  *raftstore.Store
	logs   raftstore.Logs
	held   map[messages.GroupID]raftstore.Replica
	copies map[messages.GroupID]*replicaCopy

	useDamaged bool
	stateErr   error // why kv is an empty store instead of the directory's
}

// openDisks opens directories, and copies their logs below scratch. The caller must close the result
// even if there is an error.
func openDisks(dirs []string, scratch string, o Survivors) (all disks, err error) {
	seen := map[messages.NodeID]string{}
	for i, dir := range dirs {
		if self, err := identity.Read(dir); err == nil && seen[self.Node] != "" {
			return all, messages.Errorf(messages.Invalid, "recover", dir, "duplicate data directory: it belongs to the same node as %s", seen[self.Node]).WithHint("specify each node's directory only once")
		}
		d, err := openDisk(dir, filepath.Join(scratch, fmt.Sprint("logs-", i)), i > 0, o)
		if d != nil {
			all = append(all, d)
		}
		if err != nil {
			return all, err
		}
		if first := all[0].self.Network; d.self.Network != first {
			return all, messages.Errorf(messages.Invalid, "recover", dir, "the directory belongs to network %s, but %s belongs to network %s", d.self.Network, dirs[0], first)
		}
		seen[d.self.Node] = dir
	}
	return all, nil
}

func openDisk(dir, scratch string, lock bool, o Survivors) (d *disk, err error) {
	d = &disk{dir: dir, held: map[messages.GroupID]raftstore.Replica{}, copies: map[messages.GroupID]*replicaCopy{}, useDamaged: o.UseDamaged}
	if !lock {
		d.self, err = identity.Read(dir)
	} else {
		d.self, d.lock, err = identity.Hold(dir)
	}
	if err != nil {
		return nil, err
	}
	if _, err := os.Lstat(filepath.Join(dir, "groups")); errors.Is(err, fs.ErrNotExist) {
		return d, nil // the node has joined, but has no replica yet
	}
	kind, err := copyLogs(filepath.Join(dir, "groups"), filepath.Join(scratch, "groups"))
	if err != nil {
		return d, fmt.Errorf("cannot copy the logs of %s: %w", dir, err)
	}
	logs := o.Stores.Logs
	switch {
	case logs != nil:
	case kind == (boltlog.Logs{}).Kind():
		logs = boltlog.Logs{}
	default:
		logs = wallog.Logs{}
	}
	d.logs = logs
	open := func(state raftstore.KV, err error) error {
		if err != nil {
			return err
		}
		if d.store, err = raftstore.Open(raftstore.Config{Dir: scratch, Node: d.self.Node}, raftstore.Parts{KV: state, Logs: logs, Now: time.Now, Logger: o.Logger}); err != nil {
			return errors.Join(err, state.Close())
		}
		d.kv = state
		return nil
	}
	if err = open(o.Stores.KV(filepath.Join(dir, "state"))); err != nil && !errors.Is(err, fs.ErrPermission) {
		d.stateErr = err
		err = open(pebblekv.Open(filepath.Join(scratch, "state"), o.Logger)) // a complete log needs no state
	}
	if err != nil {
		return d, err
	}
	held, err := d.store.Groups()
	for _, r := range held { // the latest incarnation comes last
		d.held[r.ID] = r
	}
	for id, incarnation := range d.self.Replicas { // their files may be missing
		d.held[id] = raftstore.Replica{ID: id, Incarnation: incarnation}
	}
	return d, err
}

// copyLogs copies the replicas' logs and metadata, and returns the log format.
func copyLogs(from, to string) (kind string, err error) {
	err = filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rest, err := filepath.Rel(from, path)
		switch {
		case err != nil:
			return err
		case e.IsDir() && strings.HasSuffix(rest, ".removed"):
			return fs.SkipDir
		case e.IsDir():
			return os.MkdirAll(filepath.Join(to, rest), 0o700)
		case e.Name() == "received.snapshot":
			return nil
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if e.Name() == "kind" && kind != (boltlog.Logs{}).Kind() { // one of the files may be damaged
			kind = strings.TrimSpace(string(b))
		}
		return os.WriteFile(filepath.Join(to, rest), b, 0o600)
	})
	return kind, err
}

func (d disks) close() (err error) {
	for _, disk := range d {
		for _, c := range disk.copies {
			if c.replica != nil {
				err = errors.Join(err, c.replica.Close())
			}
		}
		if disk.kv != nil {
			err = errors.Join(err, disk.kv.Close())
		}
		if disk.lock != nil {
			err = errors.Join(err, disk.lock.Close())
		}
	}
	return err
}
