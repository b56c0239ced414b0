//go:build e2e

package chaos

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/archive/restore"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// storedState is the content of a node's disk.
type storedState struct {
	ends   map[messages.GroupID]uint64 // the last index of each log
	values map[string]string           // by group and key
}

func readState(t *testing.T, n *Node) storedState {
	s := storedState{map[messages.GroupID]uint64{}, map[string]string{}}
	preview, err := restore.Recover(restore.Survivors{Dir: n.Data, See: func(group messages.GroupID, view kv.View) error {
		for key, value := range view.Scan(nil, nil) {
			s.values[fmt.Sprintf("%s, key %q", group.Name(), key)] = string(value)
		}
		return nil
	}})
	if err != nil {
		t.Fatalf("read the state of node %s: %v", n.Name, err)
	}
	for _, g := range preview.Groups {
		s.ends[g.Group] = g.Index
	}
	return s
}

// wantIdenticalReplicas kills an idle network, and checks that all nodes have stored the same bytes.
func (l *lab) wantIdenticalReplicas() {
	var states []storedState
	// Even an idle network writes occasionally, so the kill can leave logs of different lengths.
	l.until("all logs to end at the same entry", 3*soon, func() bool {
		l.must(l.w.Start())
		ready(l)
		l.until("all nodes to catch up", soon, func() bool { return sameEverywhere(l.t, l.w) })
		KillAll(l.w.Nodes)
		states = nil
		for _, n := range l.w.Nodes {
			states = append(states, readState(l.t, n))
		}
		return !slices.ContainsFunc(states, func(s storedState) bool { return !maps.Equal(s.ends, states[0].ends) })
	})
	for i, state := range states {
		if len(state.values) == 0 {
			l.t.Fatalf("node %s has no state", l.w.Nodes[i].Name)
		}
		next := (i + 1) % len(states)
		for key, value := range state.values {
			if other, ok := states[next].values[key]; !ok || other != value {
				l.t.Fatalf("the replicas differ in %s: %s has %q, and %s has %q", key, l.w.Nodes[i].Name, value, l.w.Nodes[next].Name, other)
			}
		}
	}
}
