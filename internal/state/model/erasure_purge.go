package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Purge describes the state from which a purge or a base backup must start.
type Purge struct {
	Through uint64   // the index to report afterwards
	Applied []uint64 // by group: the index to apply first; Applied[Meta] is Through
}

// LastPurge returns the latest requested purge, which covers all earlier ones. It is zero if there is none.
func LastPurge(view kv.View) Purge {
	applied := decodeAt(view, []byte(lastPurge), new(messages.RequestPurge)).Applied
	if len(applied) == 0 {
		return Purge{}
	}
	return Purge{Through: applied[messages.Meta], Applied: applied}
}

// PurgeDue returns the purge for which erasures are waiting on a server.
func PurgeDue(view kv.View, node messages.NodeID) (Purge, bool) {
	if !anyErasure(view, purging) {
		return Purge{}, false
	}
	p := LastPurge(view)
	p.Through = max(p.Through, uint64At(view, path(gainedReplica, string(node))))
	p.Applied[messages.Meta] = p.Through
	return p, uint64At(view, path(purgedThrough, string(node))) < p.Through
}

// BaseDue returns the state from which the continuous backup must start a new base.
func BaseDue(view kv.View) (Purge, bool) { return LastPurge(view), anyErasure(view, awaitingBase) }

func anyErasure(view kv.View, prefix string) bool {
	for range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
		return true
	}
	return false
}

// unpurged returns the names of the servers whose files may still have an erasure's data.
func unpurged(view kv.View, servers []*messages.Object, e *messages.Erasure) (names []string) {
	for _, o := range servers {
		if uint64At(view, path(purgedThrough, o.Id)) < max(e.PurgeIndex, uint64At(view, path(gainedReplica, o.Id))) {
			names = append(names, o.Name)
		}
	}
	return names
}

func (c *change) requestPurge(m *messages.RequestPurge) {
	requested := false
	for _, id := range m.Erasures {
		e := loadReceipt(c, id)
		if e.State != messages.ErasureState_ERASURE_RELEASING {
			continue
		}
		e.State, e.PurgeIndex, requested = messages.ErasureState_ERASURE_PURGING, c.index, true
		if to := network(c).GetNetwork().BackupTo; to != "" {
			if !e.BackupAbandoned {
				e.BackupTo = to
			}
			c.Set(erasureKey(awaitingBase, id), []byte{})
		}
		c.saveReceipt(e)
		c.Delete(erasureKey(releasing, id))
		c.Set(erasureKey(purging, id), []byte{})
	}
	if !requested {
		return
	}
	before := LastPurge(c).Applied
	applied := make([]uint64, max(1, len(before), len(m.Applied)))
	copy(applied, before)
	for group, index := range m.Applied {
		applied[group] = max(applied[group], index)
	}
	applied[messages.Meta] = c.index
	c.Set([]byte(lastPurge), encode(&messages.RequestPurge{Applied: applied}))
}

func (c *change) recordPurge(m *messages.RecordPurge) {
	key := path(purgedThrough, m.Node)
	if anyErasure(c, purging) && load(c, messages.Kind_KIND_NODE, m.Node) != nil && m.Through > uint64At(c, key) {
		c.setUint64(key, m.Through)
		noteKeptCopies(c, m)
		c.completePurges()
	}
}

// noteKeptCopies adds a server's copies of old data to the receipts that its purge covers.
func noteKeptCopies(c *change, m *messages.RecordPurge) {
	if len(m.KeptCopies) == 0 || FeatureLevel(c) < messages.LevelKeptCopies {
		return
	}
	server := load(c, messages.Kind_KIND_NODE, m.Node).Name
	for _, id := range erasureIDs(c, purging) {
		if e := loadReceipt(c, id); e.PurgeIndex <= m.Through {
			for _, folder := range m.KeptCopies {
				e.KeptCopies = append(e.KeptCopies, server+":"+folder)
			}
			e.KeptCopies = slices.Compact(slices.Sorted(slices.Values(e.KeptCopies)))
			c.saveReceipt(e)
		}
	}
}

// completePurges marks the erasures that all servers have purged.
func (c *change) completePurges() {
	for _, id := range erasureIDs(c, purging) {
		if e, servers := loadReceipt(c, id), Servers(c); len(servers) > 0 && len(unpurged(c, servers, e)) == 0 {
			e.State, e.Purged = messages.ErasureState_ERASURE_PURGED, c.now
			c.saveReceipt(e)
			c.Delete(erasureKey(purging, id))
		}
	}
}

// purgeNewReplicas makes a server purge again if it gains a replica during a purge. The replica may
// receive the log of a leader that has not purged yet.
func (c *change) purgeNewReplicas(next *messages.GroupPlacement) {
	if !anyErasure(c, purging) {
		return
	}
	before := decodeAt(c, groupKey(messages.GroupID(next.Group)), new(messages.GroupPlacement))
	for _, r := range next.Replicas {
		if !slices.ContainsFunc(before.Replicas, func(old *messages.Replica) bool { return old.Node == r.Node && old.Incarnation == r.Incarnation }) {
			c.setUint64(path(gainedReplica, r.Node), c.index)
		}
	}
}

// forgetPurges stops waiting for a removed server, and notes on the receipts that it was not purged.
func (c *change) forgetPurges(node *messages.Object) {
	if node.IsWorkerNode() || !anyErasure(c, receipts) {
		return
	}
	for _, id := range slices.Concat(erasureIDs(c, releasing), erasureIDs(c, purging)) {
		if e := loadReceipt(c, id); e.PurgeIndex == 0 || len(unpurged(c, []*messages.Object{node}, e)) > 0 {
			e.Removed = append(e.Removed, node.Name)
			c.saveReceipt(e)
		}
	}
	c.Delete(path(purgedThrough, node.Id))
	c.Delete(path(gainedReplica, node.Id))
	c.completePurges()
}

func (c *change) recordErasureBackup(m *messages.RecordErasureBackup) {
	for _, id := range erasureIDs(c, awaitingBase) {
		if e := loadReceipt(c, id); e.PurgeIndex <= m.Through {
			e.BaseAt = m.BaseAt
			c.saveReceipt(e)
			c.Delete(erasureKey(awaitingBase, id))
		}
	}
}

// moveErasureBackups updates the receipts when the backup's address changes. Nothing deletes the
// backups at the former address.
func (c *change) moveErasureBackups(n *messages.Network) {
	for _, id := range erasureIDs(c, receipts) {
		e := loadReceipt(c, id)
		if e.BackupTo == "" || e.BackupTo == n.BackupTo || e.BackupAbandoned || e.BackupsUntil != 0 {
			continue
		}
		if until := e.BaseAt + (BackupKeep(n) + backupPruneDelay).Microseconds(); e.BaseAt != 0 && until <= c.now {
			e.BackupsUntil = until
		} else {
			e.BackupAbandoned = true
		}
		c.saveReceipt(e)
	}
}
