package raftstore

import (
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"
)

var floorKey = []byte("flow.floor")

// floor is the index below which a replica's state never falls, even after a crash.
//
// The state is durable only up to its last flush, and raft does not store its commit index. Without
// a floor, a restarted replica therefore shows an older state until a leader contacts it.
type floor struct {
	stable *votes

	mu    sync.Mutex
	held  bool   // the index is on disk
	index uint64 // Invariant: the entries up to it are committed, and any later state is durable.
}

func openFloor(stable *votes) (*floor, error) {
	index, err := stable.GetUint64(floorKey)
	if err != nil && !isNotFound(err) {
		return nil, fmt.Errorf("cannot read the index of the last applied entry: %w", err)
	}
	return &floor{stable: stable, held: err == nil, index: index}, nil
}

// raise must return before the committed entries up to index are applied.
func (f *floor) raise(index uint64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if index <= f.index {
		return nil
	}
	f.index = index
	if !f.held {
		return nil
	}
	return f.stable.SetUint64(floorKey, index)
}

// KeepApplied starts recording how far the replica has applied its log, in this boot and in later
// ones. OpenGroup then restores that state, and needs no quorum to do so. It costs one more synced
// write for each batch of entries.
func (g *Group) KeepApplied() error {
	f := g.applier.floor
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.held {
		return nil
	}
	err := f.stable.SetUint64(floorKey, f.index)
	f.held = err == nil
	return err
}

// KeepsApplied reports whether KeepApplied was called, in this boot or an earlier one.
func (g *Group) KeepsApplied() bool {
	f := g.applier.floor
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.held
}

// replayToFloor applies the entries that the state lost in a crash. Raft must not be running. It
// passes the same entries again later, and the applier skips them.
func (g *Group) replayToFloor() error {
	g.applier.events = observe(nil) // the observer is not notified of entries from earlier boots
	defer g.applier.events.close()
	// A snapshot can end with barriers, which no state reflects and which the log may not have.
	first := max(g.Applied(), g.snapshots.marker.Load().index) + 1
	for index := first; index <= g.applier.floor.index; index++ {
		var l raft.Log
		err := g.guard.read(index, &l)
		if errors.Is(err, raft.ErrLogNotFound) {
			return fmt.Errorf("log entries are missing: this node has applied entry %d, but its Raft log lacks entry %d: %w", g.applier.floor.index, index, ErrLostState)
		}
		if err == nil && (l.Type == raft.LogCommand || l.Type == raft.LogConfiguration) {
			_, err = g.applier.entry(&l)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
