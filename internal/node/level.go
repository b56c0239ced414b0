package node

import (
	"fmt"
	"strconv"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// featureLevel is the highest level that the node supports: what its build does,
// or less, if it was told so.
func (c Config) featureLevel() (uint32, error) {
	if c.FeatureLevel == "" {
		return messages.FeatureLevel, nil
	}
	level, err := strconv.ParseUint(c.FeatureLevel, 10, 32)
	if err != nil || level > messages.FeatureLevel {
		return 0, fmt.Errorf("--feature-level %s: must be 0 to %d in this version of flow-node", c.FeatureLevel, messages.FeatureLevel)
	}
	return uint32(level), nil
}

// outdated says why this node cannot be part of its network, or of one that it is
// about to join: the others make use of what it does not know. nil: it can, as far
// as it has heard.
func (n *Node) outdated(network string) error {
	level := n.storedLevel()
	for _, m := range n.gossip.Members() {
		if m.NetworkID == network {
			level = max(level, m.FeatureLevel)
		}
	}
	if level <= n.info.GetFeatureLevel() {
		return nil
	}
	err := model.Outdated("start node", n.info, level)
	if n.info.GetFeatureLevel() < messages.FeatureLevel {
		err = err.WithHint("start the node without --feature-level; a network's feature level never decreases")
	}
	return err
}

// awaitsFirstLevel reports whether the network is about to leave level 0. Until it does, it rejects
// most features.
func awaitsFirstLevel(view kv.View) bool {
	if model.FeatureLevel(view) > 0 {
		return false
	}
	_, raise := model.NextFeatureLevel(view)
	return raise
}

// storedLevel is the level that the model on this node's disk says.
func (n *Node) storedLevel() uint32 {
	snapshot := n.boundary.kv.Snapshot()
	defer snapshot.Close()
	return model.FeatureLevel(raftstore.StateOf(snapshot, messages.Meta))
}

// seenLevel is the network's level until the model changes.
type seenLevel struct {
	level   uint32
	changed <-chan struct{}
}

// networkLevel is the level that the network is at, as far as this node knows. Each workflow and each
// large value asks for it.
func (n *Node) networkLevel() uint32 {
	if seen := n.seenLevel.Load(); seen != nil && !wake.Closed(seen.changed) {
		return seen.level
	}
	changed := n.changes.changed() // before the model is read
	level, err := see(n, model.FeatureLevel)
	if err != nil {
		return 0 // what is written at the lowest level all can read
	}
	n.seenLevel.Store(&seenLevel{level, changed})
	return level
}

// tellLevel tells the others at which level the network is, and has the state store follow.
func (n *Node) tellLevel() {
	level, err := see(n, model.FeatureLevel)
	if err != nil || level == n.toldLevel {
		return
	}
	if n.boundary.format != nil {
		if err := n.boundary.format(level); err != nil {
			n.log.Warn("cannot upgrade the state store's format", "feature_level", level, "error", err)
		}
	}
	if err := n.gossip.SetFeatureLevel(level); err != nil {
		n.log.Warn("cannot gossip the network's feature level", "feature_level", level, "error", err)
		return
	}
	n.toldLevel = level
}

// knownLevel returns the feature level in this node's replica of the model, or 0 if it cannot be read.
func (n *Node) knownLevel() uint32 {
	level, _ := see(n, model.FeatureLevel) // level 0 disables all optional features
	return level
}
