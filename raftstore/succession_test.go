package raftstore_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// slowly sets a one-minute election timeout on the followers of node a. Use it in a synctest bubble,
// where a busy machine cannot make the short lease of node a expire.
func slowly(n *node) {
	n.config.Heartbeat, n.config.Election, n.config.Lease = time.Minute, time.Minute, time.Minute
	if n.id == "a" { // node a must win the first election
		n.config.Heartbeat, n.config.Election, n.config.Lease = 100*time.Millisecond, 100*time.Millisecond, 100*time.Millisecond
	}
}

// awaitHeartbeats advances the bubble's clock until each follower has received a heartbeat.
func awaitHeartbeats() { time.Sleep(time.Second) }

// The leader's connections are closed, and its address refuses new ones.
func TestDeadLeaderIsReplacedWithoutTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, nodes := trio(t, slowly)
		nodes[0].must("add x 1")
		pollVoters(t, nodes...)
		awaitHeartbeats()
		n.isolate("a", true)
		began := time.Now()
		leader(t, nodes[1], nodes[2]).must("add x 1")
		if took := time.Since(began); took > time.Second {
			t.Errorf("the failover took %v", took)
		}
	})
}

// A follower that cannot reach the leader checks with those that can.
func TestOneBrokenLinkDoesNotDeposeLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, nodes := trio(t, slowly)
		a, b, c := nodes[0], nodes[1], nodes[2]
		a.must("add x 1")
		pollVoters(t, nodes...)
		awaitHeartbeats()
		term := a.group.Term()
		if b.group.StandEarly("a") { // once the link is cut, b's own poll races with the test's
			t.Fatal("b starts an election without the agreement of c")
		}
		n.part("a", "b")
		if b.group.StandEarly("a") {
			t.Error("b started an election although c receives heartbeats from the leader")
		}
		if !a.group.IsLeader() || b.group.Term() != term || c.group.Term() != term {
			t.Errorf("the term is %d, and was %d", b.group.Term(), term)
		}
		a.must("add x 1") // with c
	})
}

// A new leader is not deposed by a replica that was still polling the voters during the election.
func TestLatePollDoesNotDeposeNewLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, nodes := trio(t, slowly)
		a, b, c := nodes[0], nodes[1], nodes[2]
		a.must("add x 1")
		pollVoters(t, nodes...)
		awaitHeartbeats()
		// b also polls on its own, so c may be asked twice, the second time after the test ends.
		asked, elected, stands := make(chan struct{}), make(chan struct{}), make(chan bool, 1)
		first, answer := sync.OnceFunc(func() { close(asked) }), sync.OnceFunc(func() { close(elected) })
		defer answer()
		c.group.AskedEarly(func() { first(); <-elected })
		n.part("a", "b")
		go func() { stands <- b.group.StandEarly("a") }()
		<-asked
		c.group.ElectNow()
		eventually(t, "c leads, and b knows", func() bool {
			leader, _ := b.group.Leader()
			return c.leads() && leader == "c"
		})
		answer()
		if <-stands {
			t.Error("b stands for election, too")
		}
	})
}
