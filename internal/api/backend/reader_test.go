package backend

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// laggingReplica is an empty replica of the model. It applies the entry that bootstraps a network
// of two partitions only when a reader waits for that entry.
type laggingReplica struct {
	Cluster
	Model
	state             *kv.Map
	indexErr, waitErr error
}

const bootstrapIndex = 7

func (r *laggingReplica) ReadIndex(context.Context, messages.GroupID) (uint64, error) {
	return bootstrapIndex, r.indexErr
}

func (r *laggingReplica) WaitApplied(_ context.Context, index uint64) error {
	if r.waitErr != nil || index < bootstrapIndex {
		return r.waitErr
	}
	c, err := messages.NewCommand(&messages.Found{NetworkId: "net", Name: "shop", Partitions: 2, Founder: &messages.NodeInfo{Id: "n", Name: "n", Boot: 1, Cpus: 1}})
	if err == nil {
		_, err = model.Machine{Supports: messages.FeatureLevel}.Apply(r.state, bootstrapIndex, 1, c)
	}
	return err
}

func (r *laggingReplica) View(_ context.Context, read func(kv.View, uint64) error) error {
	return read(r.state, 0)
}

func TestNewNodeCatchesUpBeforeItNamesPartitions(t *testing.T) {
	replica := &laggingReplica{state: kv.NewMap()}
	r := NewReader(replica, replica)
	for _, group := range []messages.GroupID{2, 1, 3, messages.Meta} {
		if holds, err := r.HoldsCalls(t.Context(), group); err != nil || holds != (group == 1 || group == 2) {
			t.Errorf("HoldsCalls(%d) = %t, %v", group, holds, err)
		}
	}
}

func TestReadFailsInsteadOfReturningStaleState(t *testing.T) {
	failure := errors.New("no quorum")
	for _, replica := range []*laggingReplica{{state: kv.NewMap(), indexErr: failure}, {state: kv.NewMap(), waitErr: failure}} {
		r := NewReader(replica, replica)
		for _, after := range []*messages.Position{nil, {Index: 1}, {Group: 1, Index: 1}} {
			err := r.Latest(t.Context(), after, func(kv.View, uint64) error { t.Error("stale state was read"); return nil })
			if !errors.Is(err, failure) {
				t.Errorf("Latest after %v returned %v", after, err)
			}
		}
	}
}

func TestReadAfterAPositionWaitsOnlyForItsOwnGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replica := &laggingReplica{state: kv.NewMap()}
		r := NewReader(replica, replica)
		for _, after := range []*messages.Position{{Group: 1, Index: bootstrapIndex}, {Group: 2, Index: 1000}} {
			if index, err := r.Index(t.Context(), 1, after); err != nil || index != bootstrapIndex {
				t.Errorf("Index after %v = %d, %v", after, index, err)
			}
		}
	})
}
