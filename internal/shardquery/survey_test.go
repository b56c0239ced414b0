package shardquery

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// movingClass returns a class that has spread to partition 2 and gone home again. Partition 2 owned the actor ben.
func movingClass() Class {
	partitions := []uint32{1, 2, 3}
	return Class{Name: "Cart", Route: &messages.Route{Partitions: partitions, Widths: []uint32{1, 3, 1}},
		Processor: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Partition: 1, ShardPartitions: partitions, OpenShards: 3}}}}
}

func TestASurveyFindsAHandoverThatOnlyOneShardHasSeen(t *testing.T) {
	for name, c := range map[string]struct {
		sent, received uint64
		change         func(*messages.ShardMove)
		consistent     bool
		err            error
	}{
		"both have seen it":       {2, 2, func(*messages.ShardMove) {}, true, nil},
		"the actor is in neither": {2, 1, func(*messages.ShardMove) {}, false, nil},
		"the actor is in both":    {1, 2, func(*messages.ShardMove) {}, false, nil},
		"an earlier level":        {0, 0, func(m *messages.ShardMove) { m.PerActor = false }, false, messages.Unavailable},
		"another route":           {2, 2, func(m *messages.ShardMove) { m.Version++ }, false, messages.Unavailable},
	} {
		query := func(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
			m := &messages.ShardMove{Version: 3, Moving: true, PerActor: true}
			switch q.Group {
			case 1:
				m.ReleasedFrom = map[uint32]uint64{2: c.received}
			case 2:
				m.ReleasedTo = map[uint32]uint64{1: c.sent}
				c.change(m)
			}
			return &messages.QueryResponse{Move: m}, nil
		}
		if got, err := movingClass().Survey(t.Context(), query, "export"); got.Consistent != c.consistent || !errors.Is(err, c.err) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestAnItineraryHasAnActorsOwnersInOrder(t *testing.T) {
	if got, want := movingClass().Itinerary("ben"), []messages.GroupID{1, 2, 1, 3}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
