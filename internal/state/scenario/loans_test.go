package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/messages"
)

// newLenders returns three shards with one slot each. The keys f and g belong in partition 1, and i, j and k in 3.
func newLenders(t *testing.T) story {
	s := story{newWorld(t), t}
	s.expect("", "network partitions=3", "deploy shop partition=1 concurrency=3 shards=3", "task resize")
	return s
}

func (s story) callsIn(state messages.CallState) []*messages.Call {
	return slices.DeleteFunc(s.calls(), func(c *messages.Call) bool { return c.State != state })
}

func TestAWaitingCallDoesNotCountTowardTheLimit(t *testing.T) {
	s := newLenders(t)
	s.expect("g: in p1, queued", "submit resize as=(f, i, j)", "submit resize as=g")
	s.expect("g: running", "grant n1 shop.1 waiting=1")
}

func TestALenderUsesItsSlotsWhileTheBorrowerIsSilent(t *testing.T) {
	s := newLenders(t)
	s.expect("f: in p1, queued", "submit resize as=(i, j, k)", "submit resize as=f", "advance 1m") // the borrower responds
	if n := len(s.callsIn(messages.CallState_RUNNING)); n != 3 {
		t.Fatalf("%d calls run, want 3", n)
	}
	s.expect("f: running", "delay p1 p3", "delay p3 p1", "advance 10s")
	s.expect("g: in p1, queued", "deliver p1 p3", "deliver p3 p1", "advance 5s", "finish f", "submit resize as=g")
	s.expect("g: running", "finish i")
}

// The messages between shards arrive in a random order, but none is late enough to count as silence.
func TestLoansKeepTheLimitAndUseAllOfIt(t *testing.T) {
	const limit = 4
	for seed := range uint64(4) {
		random, s := rand.New(rand.NewPCG(seed, 0)), newLenders(t)
		s.expect("", fmt.Sprint("update processor shop concurrency=", limit))
		for round := range 4 {
			s.eachStream("delay")
			for step := range 25 {
				running, pair := s.callsIn(messages.CallState_RUNNING), random.Perm(3)
				if len(running) > limit {
					t.Fatalf("seed %d: %d calls run (limit %d)", seed, len(running), limit)
				}
				switch n, late := random.IntN(8), (stream{s.groups[pair[0]+1], s.groups[pair[1]+1]}); {
				case n < 2:
					s.expect("", fmt.Sprintf("submit resize as=s%dr%dn%d", seed, round, step))
				case n < 4 && len(running) > 0:
					s.expect("", "finish "+s.names.of(running[random.IntN(len(running))]))
				case n == 4:
					s.expect("", "advance 60ms")
				case len(late.pending()) > 0:
					s.expect("", fmt.Sprint("deliver ", late.from, " ", late.to, " count=1"))
				}
			}
			s.eachStream("deliver")
			s.expect("", "advance 1s")
			running, queued := len(s.callsIn(messages.CallState_RUNNING)), len(s.callsIn(messages.CallState_QUEUED))
			if running != min(running+queued, limit) {
				t.Fatalf("seed %d: %d calls run and %d wait, with a limit of %d", seed, running, queued, limit)
			}
		}
		for running := s.callsIn(messages.CallState_RUNNING); len(running) > 0; running = s.callsIn(messages.CallState_RUNNING) {
			s.expect("", "finish "+s.names.of(running[0]), "advance 1s")
		}
		s.expect("", "advance 10s")
		for _, g := range s.partitions() {
			if l := processor.All(g.state)[0].Loans; !l.IsEmpty() {
				t.Errorf("seed %d: all calls have ended, but %s has the loans %+v", seed, g, l)
			}
		}
	}
}
