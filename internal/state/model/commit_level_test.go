package model

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestACommitKeepsTheLevelAtWhichItWasDeployed(t *testing.T) {
	const level = messages.LevelEarlyVariables
	w := withRollouts(t)
	node := nodeInfo("a", 1, 4)
	node.FeatureLevel = level
	w.do(&messages.NodeUp{Node: node})
	w.do(&messages.RaiseFeatureLevel{Level: level})
	want := func(after, name string, level uint32) {
		t.Helper()
		if got := processorConfiguration(w.state, w.processor(name)).Code.CommitLevel; got != level {
			t.Errorf("after %s, the serving code has level %d, want %d", after, got, level)
		}
	}
	w.deploys("c1", "f", "g")
	want("the same commit", "p", 0)
	w.do(commit("c2", "f", "g"))
	want("a pending commit", "p", 0)
	w.starts()
	want("a new commit", "p", level)
	w.do(w.rollbackOf("p"))
	w.starts()
	want("a rollback", "p", 0)
	w.starts()
	w.deploys("c3", "f", "g")
	w.deploys("c1", "f", "g")
	want("the previous commit", "p", 0)
	w.do(processor("new", 1, "f"))
	want("a new processor", "new", level)
}
