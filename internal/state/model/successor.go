package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/backups"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/erasures"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/messages"
)

// Successor describes a network that is restored from a copy of another network's state.
type Successor struct {
	ID       string // a new ID, because the old nodes may still be running
	Founder  *messages.NodeInfo
	Paused   bool  // the old network may still be doing the same work
	BackupAt int64 // when the copy was made; 0 if it is not a backup
	Since    int64 // the time of the copy's last entry, after which records have not aged; 0 if unknown
	// Replaces is set for a recovery, after which the old network's servers must not run any more.
	Replaces bool
	// Again resends all object configuration to the partitions, which may have lost it.
	Again bool
	// Emptied lists the partitions that continue without their data. They are configured again.
	Emptied []messages.GroupID
}

// Continue turns a copied state into its single-node successor. It is not a command; it changes the
// state before a node starts.
func Continue(tx kv.Tx, index uint64, now int64, s Successor) error {
	const op = "continue network"
	c := &change{Tx: tx, index: index, now: now}
	o := store.NetworkObject(c)
	if o == nil {
		return messages.Errorf(messages.Invalid, op, "", "corrupt data: the cluster's configuration is missing from the data being restored")
	}
	if refusal := checkNode(op, s.Founder); refusal != nil {
		return refusal
	}
	c.Remove(o)
	former := o.Id
	o.Id = s.ID
	n := o.GetNetwork()
	n.NetworkId, n.FormerIds, n.Paused, n.BackupAt = s.ID, append(n.FormerIds, former), s.Paused, max(n.BackupAt, s.BackupAt)
	if s.Replaces && s.Founder.FeatureLevel >= messages.LevelRepair {
		n.RecoveredFrom = append(n.RecoveredFrom, former)
	} else {
		n.RecoveredFrom = nil
	}
	c.Save(o)
	if servers.Forming(c) {
		c.Delete([]byte(servers.FormingKey))
	}
	erasures.Interrupt(c)
	for _, node := range store.All(c, messages.Kind_KIND_NODE) {
		c.Forget(node)
	}
	c.saveNode(s.Founder)
	for _, group := range Groups(c) {
		c.SetGroup(&messages.GroupPlacement{Group: group.Group, Replicas: []*messages.Replica{{Node: s.Founder.Id, Incarnation: 1, Voter: true, Founder: true}}, Version: index})
	}
	for _, p := range s.Emptied {
		c.acknowledged(&messages.Delivered{To: uint32(p), Seq: outbox.Last(c, p)})
		servers.InitPartition(c, p)
	}
	level := s.Founder.FeatureLevel // nodes of an earlier level cannot read what a recovery writes
	if s.BackupAt > 0 {
		level = min(level, messages.LevelPause) // a backup keeps its level, so that an upgrade can be undone
	}
	for _, step := range []uint32{min(level, messages.MinLevel), level} { // AtMinLevel waits for the first step
		if refusal := c.RaiseLevel(&messages.RaiseFeatureLevel{Level: step}); refusal != nil {
			return refusal
		}
	}
	if s.Since > 0 && apply.RecordsGaps(c) {
		apply.ClockGap(c, &messages.ClockGap{Since: s.Since, Length: now - s.Since})
	}
	if s.Paused {
		c.skipEarlierTicks()
	} else {
		c.resumeCatchUps()
	}
	backups.Reset(c, n)
	c.Place()
	if s.Again || len(s.Emptied) > 0 {
		for p := messages.Meta + 1; p <= messages.GroupID(n.Partitions); p++ {
			if s.Again && !slices.Contains(s.Emptied, p) {
				servers.InitPartition(c, p)
			}
		}
		c.resendConfiguration()
	}
	return nil
}

// RecoveredFrom returns the IDs of the networks that this one has replaced.
func RecoveredFrom(view kv.View) []string {
	return store.NetworkObject(view).GetNetwork().GetRecoveredFrom()
}

// resendConfiguration resends the configuration of all objects to the partitions.
func (c *change) resendConfiguration() {
	for _, prefix := range []string{store.ConfiguredPrefix, store.BindingsPrefix} {
		for _, rest := range store.KeysBelow(c, []byte(prefix)) {
			c.Delete([]byte(prefix + rest))
		}
	}
	for _, o := range store.All(c, messages.Kind_KIND_QUEUE) {
		c.configureQueue(o.Id)
	}
	for _, o := range store.All(c, messages.Kind_KIND_PROCESSOR) {
		c.ConfigureProcessor(o)
		classes.ResendIndexes(c, o)
		sharedlimits.Send(c, o)
	}
	for _, o := range store.All(c, messages.Kind_KIND_SOCKET) {
		if o.Status != Deleting {
			c.ConfigureSocket(o)
			c.bind(o)
		}
	}
	topics.Resend(c)
}
