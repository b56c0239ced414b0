package raftstore

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/messages"
)

func TestEachKindOfHungWriteIsCounted(t *testing.T) {
	for op, want := range map[string]int{"append": 6, "set flow.mark": 6, "commit": 3, "nothing": 0} {
		subtest(t, op, func(t *testing.T) {
			f := newFixture(t)
			f.config.PageBytes = 1
			f.leader("a")
			release := f.disk.block(t, op)
			go f.propose("x=1")
			advance(time.Minute) // only checks count
			for range 5 {
				f.store.CheckStall()
			}
			equal(t, "checks", f.store.CheckStall(), want)
			release()
			synctest.Wait()
			equal(t, "checks after the write", f.store.CheckStall(), 0)
		})
	}
}

func TestBusyDiskIsNotStalled(t *testing.T) {
	var w writes
	for range 5 {
		w.do(func() error { equal(t, "checks", w.check(), 1); return nil })
	}
}

func TestConcurrentProbesShareOneWrite(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.leader("a")
		advance(2 * markEvery)
		f.disk.writes.take()
		g.guard.took.add(time.Minute)
		release := f.disk.block(t, "set flow.mark")
		for range 3 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			wantError(t, "probe of a hung disk", f.store.ProbeDisk(ctx), context.DeadlineExceeded)
			cancel()
		}
		release()
		synctest.Wait()
		equal(t, "writes", f.disk.writes.take(), "set flow.mark")
		equal(t, "append time after a slow probe", f.store.AppendTime(), 1500*time.Millisecond)
		must(t, f.store.ProbeDisk(t.Context()))
		equal(t, "append time after a fast probe", f.store.AppendTime(), 0)
	})
}

func TestSuspensionEndsTheLeadershipWhileTheDiskHangs(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g := f.leader("a b c")
		f.peers.down.Store(true) // raft would never resolve a committed future, which blocks the bubble
		f.peers.always(disconnect{})
		release, resume := f.disk.block(t, "append"), make(chan struct{})
		result := background(func() error { return f.propose("x=1") })
		synctest.Wait()
		g.Suspend(resume)
		synctest.Wait()
		equal(t, "events", f.events.take(), "following")
		wantError(t, "proposal in flight", result(), messages.Unavailable)
		wantError(t, "new proposal", f.propose("x=2"), messages.NotLeader)
		close(resume)
		synctest.Wait()
		equal(t, "suspended while the disk hangs", g.Suspended(), true)
		release()
		advance(maxSilence)
		equal(t, "suspended afterwards", g.Suspended(), false)
	})
}

func TestSuspendedReplicaResumesOrCloses(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		g, resume := f.leader("a"), make(chan struct{})
		must(t, f.propose("x=1"))
		g.Suspend(resume)
		advance(time.Minute)
		equal(t, "leads while it is suspended", g.IsLeader(), false)
		close(resume)
		advance(time.Second)
		must(t, f.propose("y=2"))
		equal(t, "state", f.contents(g), "x=1 y=2")
		g.Suspend(make(chan struct{}))
		must(t, g.Close(t.Context()))
	})
}

func TestFullDisksOfAQuorumRefuseClientsAndSchedules(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, full := newFixture(t), map[messages.NodeID]bool{"a": true}
		short := false
		f.parts.Full = func(node messages.NodeID) bool { return full[node] }
		f.parts.Other = func(messages.NodeID) (bool, bool) { return true, short }
		g := f.leader("a b c")
		accepted := func() (all []bool) {
			advance(askRoom)
			for _, c := range []messages.CommandType{messages.CommandEnqueue, messages.CommandFireSchedule, messages.CommandFireSchedules, messages.CommandComplete} {
				all = append(all, g.takes(messages.Command{Type: c}) == nil)
			}
			return all
		}
		equal(t, "with one full disk", accepted(), []bool{true, true, true, true})
		short = true
		equal(t, "below the reserve", accepted(), []bool{false, true, true, true})
		short, full["c"] = false, true
		equal(t, "with two full disks", accepted(), []bool{false, false, false, true})
		equal(t, "full voters", g.FullVoters(), []string{"a", "c"})
	})
}

type resolvedFuture struct{ raft.ApplyFuture }

func (resolvedFuture) Error() error { return nil }

// BenchmarkBoundFuture measures what the ability to suspend adds to each log entry.
func BenchmarkBoundFuture(b *testing.B) {
	f := boundFuture{resolvedFuture{}, make(chan struct{})}
	for b.Loop() {
		f.Error()
	}
}
