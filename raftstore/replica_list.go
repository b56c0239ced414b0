package raftstore

import (
	"errors"
	"maps"

	"github.com/elasticcode/flow/messages"
)

// ReplicaList durably records a node's replicas outside their directories, so that a lost replica is not
// mistaken for a new one. A replica is added after its creation and before its use, and is removed
// before its deletion.
type ReplicaList interface {
	// Replicas returns the incarnation for each group. The caller must not modify the map.
	Replicas() map[messages.GroupID]uint64
	SetReplicas(map[messages.GroupID]uint64) error
}

// disk returns the store's directory, without a state.
func (s *Store) disk() Disk {
	d := Disk{Dir: s.config.Dir, Logs: s.parts.Logs}
	if s.parts.List != nil {
		d.Listed = s.parts.List.Replicas()
	}
	return d
}

// addToList lists a replica whose own directory is synced. The caller holds s.changing.
func (s *Store) addToList(r Replica) error {
	d := s.disk()
	if s.parts.List == nil || d.lists(r) {
		return nil
	}
	// The process that created the directory may have been killed before it synced these.
	if err := errors.Join(syncDir(s.groupsDir()), syncDir(s.config.Dir)); err != nil {
		return err
	}
	listed := map[messages.GroupID]uint64{}
	maps.Copy(listed, d.Listed)
	listed[r.ID] = r.Incarnation
	return s.parts.List.SetReplicas(listed)
}

// removeFromList writes the list even if it seems to lack the replica, because a failed write may have
// added it. The caller holds s.changing.
func (s *Store) removeFromList(r Replica) error {
	if s.parts.List == nil {
		return nil
	}
	listed := maps.Clone(s.parts.List.Replicas())
	if listed[r.ID] == r.Incarnation {
		delete(listed, r.ID)
	}
	return s.parts.List.SetReplicas(listed)
}
