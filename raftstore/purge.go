package raftstore

import (
	"context"
	"fmt"
)

var purgedKey = []byte("flow.purged")

// Purged says whether Purge has come to its end on this replica, in this run of the node or an earlier one.
func (g *Group) Purged() (bool, error) {
	value, err := g.guard.stable.Get(purgedKey)
	if isNotFound(err) {
		return false, nil
	}
	return len(value) > 0, err
}

// Purge takes a replica's past out of its files: the entries before the last one that it has applied, and the values
// that were overwritten or deleted. Followers that lag get a snapshot afterwards. After an error or a crash it can be
// called again.
func (g *Group) Purge(ctx context.Context) error {
	if err := g.purge(ctx); err != nil {
		return fmt.Errorf("purge the replica of %s: %w", g.id.Name(), err)
	}
	return nil
}

func (g *Group) purge(ctx context.Context) error {
	if err := g.snapshot(g.raft.Load(), 0); err != nil {
		return err
	}
	if err := g.guard.rewrite(); err != nil {
		return err
	}
	if store, ok := g.store.parts.KV.(Purger); ok {
		if err := store.Purge(ctx, groupRange(g.id), g.store.renew); err != nil {
			return err
		}
	}
	return g.guard.stable.Set(purgedKey, []byte{1})
}

// rewrite makes the log's files anew, while nobody reads or writes them.
func (g *guard) rewrite() error {
	log, ok := g.log.(Rewriter)
	if !ok {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return errClosed
	}
	if broken := g.broken.Load(); broken != nil {
		return *broken
	}
	if err := log.Rewrite(); err != nil {
		return g.breaks(fmt.Errorf("rewrite log: %w", err))
	}
	return nil
}
