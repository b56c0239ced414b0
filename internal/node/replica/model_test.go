package replica_test

import (
	"errors"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/actors/leader"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/replica/replicatest"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/gap"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/wallog"
)

func TestModelFollowsItsReplica(t *testing.T) {
	s, set := replicatest.Start(t), replica.NewSet()
	m := replica.NewModel(set)
	m.Joining = func() (why, remedy string) { return "joining", "wait" }
	m.Isolated.Store(true)
	m.RefreshSettings()
	if err := m.WaitApplied(t.Context(), 1); !errors.Is(err, messages.Unavailable) || m.CachedLevel() != 0 || m.ReplacedBy() != "" || !m.Isolated.Load() {
		t.Errorf("without a replica: %v, level %d, isolated %t", err, m.CachedLevel(), m.Isolated.Load())
	}
	set.Add(s.Replicas.Get(messages.Meta))
	if _, err := m.ReadRepository(t.Context(), &messages.ReadRepositoryRequest{Repository: "unknown"}); !errors.Is(err, messages.NotFound) || m.CachedLevel() != messages.FeatureLevel {
		t.Errorf("with a replica: %v, level %d", err, m.CachedLevel())
	}
	if set.Remove(messages.Meta) == nil || set.Get(messages.Meta) != nil {
		t.Error("the replica was not removed")
	}

	t.Run("a paused network has no ticks", func(t *testing.T) {
		c, every := replica.Calendar{Model: replica.NewModel(nil)}, &messages.Schedule{Interval: time.Second.Microseconds(), On: true}
		for _, paused := range []bool{false, true} {
			c.Model.Paused.Store(paused)
			_, next := c.Next(every, 0, 0)
			_, last := c.Last(every, 0, 0, time.Minute.Microseconds())
			if next == paused || last == paused {
				t.Errorf("paused: %t, has a next tick: %t, has a last tick: %t", paused, next, last)
			}
		}
	})
}

func TestPartitionReportsItsResultsAndRetries(t *testing.T) {
	s, first, session := replicatest.Start(t), messages.NewCallID("batch", 1, 0), uuid.NewString()+"/1"
	s.Replicas.Get(1).Partition = new(leader.Partition)
	s.Do(1, &messages.ConfigureProcessor{Processor: "p", Name: "p", Commit: "c", Status: "running", Retries: 5, Retrydelay: time.Hour.Milliseconds()})
	s.Do(1, &messages.ConfigureSocket{Socket: "s", Name: "s", Processor: "p", Function: "f"})
	s.Do(1, &messages.EnqueueBatch{First: first.Bytes(), Socket: "s", Arguments: []*messages.Arguments{{}, {}}})
	s.Do(1, &messages.Grant{Session: session, Slot: "1", Processor: "p", Commit: "c", Window: 1})
	s.Do(1, &messages.Complete{Session: session, Slot: "1", Call: first.Bytes(), Attempt: 1, Outcome: messages.Outcome_EXCEPTION, Failure: &messages.Failure{Type: "E"}})
	s.Do(1, &messages.Cancel{Call: first.At(1).Bytes()})
	if ended, stored, err := (replica.State{Group: s.Replicas.Get(1).Group}).Ended(first, 2, nil); len(ended) != 1 || !stored || err != nil {
		t.Errorf("got %v, %t, %v, want the cancelled call", ended, stored, err)
	}
	if call, known, err := (replica.State{Group: s.Replicas.Get(1).Group}).Lookup(first.At(1)); call.GetState() != messages.CallState_CANCELLED || !known || err != nil {
		t.Errorf("got %v, %t, %v, want the cancelled call", call, known, err)
	}
	if problems := s.Replicas.SocketProblems(); len(problems) != 1 || problems[0].Retrying != 1 {
		t.Errorf("got %v, want one retry", problems)
	}
	s.Replicas.Get(1).Partition = nil
	if problems := s.Replicas.SocketProblems(); problems != nil {
		t.Errorf("a group that is not a partition has the problems %v", problems)
	}
}

// alone is the transport of a group with one member.
type alone chan struct{}

func (a alone) Accept() (net.Conn, error)                              { <-a; return nil, net.ErrClosed }
func (a alone) Close() error                                           { close(a); return nil }
func (alone) Addr() net.Addr                                           { return new(net.TCPAddr) }
func (alone) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) { return nil, net.ErrClosed }

func TestClockJumpIsReportedFromAMinute(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		store, err := raftstore.Open(raftstore.Config{Dir: dir, Node: "a"}, raftstore.Parts{KV: raftstore.NewMemory(), Logs: wallog.Logs{}, Now: time.Now})
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close(t.Context())
		before, set, rep := time.Now(), replica.NewSet(), new(replica.Replica)
		end := before.Add(time.Minute)
		rep.Group, err = store.OpenGroup(raftstore.GroupConfig{Incarnation: 1, Bootstrap: true, Layer: make(alone),
			Machine: raftstore.OneByOne(func(tx kv.Tx, _ uint64, _ int64, _ messages.Command) (messages.Result, error) {
				gap.List{{End: end.UnixMicro(), Length: time.Minute.Microseconds()}}.Save(tx)
				return messages.Result{}, nil
			})})
		if err != nil {
			t.Fatal(err)
		}
		set.Add(rep)
		for !rep.IsLeader() {
			time.Sleep(time.Second)
		}
		if _, _, err := rep.Propose(t.Context(), messages.Command{Type: 1}); err != nil {
			t.Fatal(err)
		}
		store.ShiftClock(time.Minute - time.Microsecond)
		below := rep.JumpedAt()
		store.ShiftClock(time.Microsecond)
		if below != 0 || rep.JumpedAt() != before.UnixMicro() {
			t.Errorf("got %d and %d, want 0 and %d", below, rep.JumpedAt(), before.UnixMicro())
		}
		m := replica.NewModel(set)
		if got := fmt.Sprint(m.ClockGaps(end.Add(-time.Microsecond), time.Hour), m.ClockGaps(end, time.Hour)); got != "0s 1m0s" {
			t.Errorf("just before and at the end of the gap: %s", got)
		}
	})
}
