package tasks

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/messages"
)

// lateShards is a cluster in which each shard applies message 7 of partition 1 after its own delay.
type lateShards struct {
	backend.Cluster
	began  time.Time
	delays map[uint32]time.Duration
	marked []uint32
}

func (c *lateShards) Query(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if q.GetAppliedFrom().GetSender() != 1 || time.Since(c.began) < c.delays[q.Group] {
		return &messages.QueryResponse{AppliedFrom: 6}, nil
	}
	return &messages.QueryResponse{AppliedFrom: 7}, nil
}

func (c *lateShards) Propose(_ context.Context, _ messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	c.marked = append(c.marked, m.(*messages.BackfillShard).Copy.To)
	return &messages.Reply{}, nil, nil
}

func TestAnAnswerIsAcknowledgedWhenNoUnmarkedCopyIsOnItsWay(t *testing.T) {
	for _, c := range []struct {
		delay, want time.Duration
		marks       int
	}{
		{0, 0, 0},
		{time.Second, time.Second, 0},
		{1900 * time.Millisecond, 1900 * time.Millisecond, 1},
		{time.Hour, 2 * time.Second, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := &lateShards{began: time.Now(), delays: map[uint32]time.Duration{3: c.delay}}
			err := (&Service{cluster: cluster}).awaitShards(t.Context(), "S", 1, []*messages.Deliveries{{To: 2, Seq: 7}, {To: 3, Seq: 7}})
			if took := time.Since(cluster.began); err != nil || took < c.want || took > c.want+maxCopyPoll {
				t.Errorf("with a delay of %v, it returned %v after %v, want nil after %v", c.delay, err, took, c.want)
			}
			if len(cluster.marked) != c.marks || c.marks > 0 && cluster.marked[0] != 3 {
				t.Errorf("with a delay of %v, it marked the copies in %v", c.delay, cluster.marked)
			}
		})
	}
}

func TestTheWaitForAMessageEndsWithTheEntryThatAppliesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = 30 * time.Millisecond // between the receiver's entries, of which the third has the message
		began, queries := time.Now(), 0
		query := func(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
			queries++
			time.Sleep(time.Until(began.Add(time.Duration(q.Index) * interval)))
			index := uint64(time.Since(began) / interval)
			return &messages.QueryResponse{Index: index, AppliedFrom: index / 3}, nil
		}
		arrived := arrives(t.Context(), query, 1, &messages.Deliveries{To: 2, Seq: 1})
		if took := time.Since(began); !arrived || took != 3*interval || queries != 4 {
			t.Errorf("it returned %v after %v and %d queries, want true after %v and 4", arrived, took, queries, 3*interval)
		}
	})
}
