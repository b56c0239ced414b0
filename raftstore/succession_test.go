package raftstore_test

import (
	"sync"
	"testing"
	"time"
)

// slowly has followers wait for a minute before they miss their leader, which is a.
func slowly(n *node) {
	n.config.Heartbeat, n.config.Election, n.config.Lease = time.Minute, time.Minute, time.Minute
	if n.id == "a" { // it must elect itself once
		n.config.Heartbeat, n.config.Election, n.config.Lease = 100*time.Millisecond, 100*time.Millisecond, 100*time.Millisecond
	}
}

// TestADeadLeaderIsNotWaitedFor: its connections have ended, and nobody answers there.
func TestADeadLeaderIsNotWaitedFor(t *testing.T) {
	n, nodes := trio(t, slowly)
	nodes[0].must("add x 1")
	agree(t, nodes...)
	n.isolate("a", true)
	leader(t, nodes[1], nodes[2]).must("add x 1")
}

// TestOneCutLinkDeposesNobody: who does not reach the leader asks those that do.
func TestOneCutLinkDeposesNobody(t *testing.T) {
	n, nodes := trio(t, slowly)
	a, b, c := nodes[0], nodes[1], nodes[2]
	a.must("add x 1")
	agree(t, nodes...)
	term := a.group.Term()
	n.part("a", "b")
	if b.group.StandEarly("a") {
		t.Error("b stands for election though c hears the leader")
	}
	if !a.group.IsLeader() || b.group.Term() != term || c.group.Term() != term {
		t.Errorf("the term is %d, and was %d", b.group.Term(), term)
	}
	a.must("add x 1") // with c
}

// TestASuccessorStays though another one has still been asking whether to stand when it was elected.
func TestASuccessorStays(t *testing.T) {
	n, nodes := trio(t, slowly)
	a, b, c := nodes[0], nodes[1], nodes[2]
	a.must("add x 1")
	agree(t, nodes...)
	// b also asks by itself, so c may be asked twice, and the second time when the test is over.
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
}
