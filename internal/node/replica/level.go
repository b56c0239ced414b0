package replica

import (
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
)

// AwaitsFirstLevel reports whether the network is about to leave level 0. Until it does, it rejects
// most features.
func AwaitsFirstLevel(view kv.View) bool {
	if model.FeatureLevel(view) > 0 {
		return false
	}
	_, raise := model.NextFeatureLevel(view)
	return raise
}

// seenLevel is the network's level until the model changes.
type seenLevel struct {
	level   uint32
	changed <-chan struct{}
}

// CachedLevel is the level that the network is at, as far as this node knows. Each workflow and each
// large value asks for it.
func (m *Model) CachedLevel() uint32 {
	if seen := m.seenLevel.Load(); seen != nil && !wake.Closed(seen.changed) {
		return seen.level
	}
	changed := m.Changed() // before the model is read
	level, err := Read(m, model.FeatureLevel)
	if err != nil {
		return 0 // what is written at the lowest level all can read
	}
	m.seenLevel.Store(&seenLevel{level, changed})
	return level
}

// Level returns the feature level in this node's replica of the model, or 0 if it cannot be read.
func (m *Model) Level() uint32 {
	level, _ := Read(m, model.FeatureLevel) // level 0 disables all optional features
	return level
}
