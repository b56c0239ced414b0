package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/messages"
)

// newLimited returns three shards that share the limit bank. The actor joe belongs in partition 1, ben in 2, and
// ann in 3.
func newLimited(t *testing.T, slots int, rules string) story {
	s := story{newWorld(t), t}
	s.expect("", "network partitions=3", fmt.Sprint("deploy shop partition=1 shards=3 retries=1 retry_delay=1s concurrency=", slots), "limit bank "+rules,
		"task charge shared_limit=bank", "task resize", "durable fulfil shared_limit=bank", "method Cart.pay shared_limit=bank")
	return s
}

func (s story) bank() *messages.ListLimitsResponse {
	s.t.Helper()
	o, home := s.processor("shop")
	page, err := partition.Limits(home.state, &messages.ListLimitsRequest{Processor: o.Id, Name: "bank"}, s.now)
	if err != nil {
		s.t.Fatal(err)
	}
	return page
}

func (s story) eachStream(command string) {
	for _, pair := range []string{"p1 p2", "p1 p3", "p2 p1", "p2 p3", "p3 p1", "p3 p2"} {
		s.expect("", command+" "+pair)
	}
}

func TestHomeListsTheCallsOfAllShards(t *testing.T) {
	s := newLimited(t, 6, "concurrency=1")
	s.expect("", "submit Cart.pay as=a args=ann", "submit Cart.pay as=(b, c) args=ben", "submit charge as=d")
	u := s.bank().Limits[0].Usage
	names := func(ids []string) (all []string) {
		for _, text := range ids {
			id, _ := messages.ParseCallID(text)
			all = append(all, s.names.byID[id])
		}
		return slices.Sorted(slices.Values(all))
	}
	got := fmt.Sprint(u.Running, u.Waiting, names(u.Holders), names(u.Waiters))
	for _, f := range u.Functions {
		got += fmt.Sprint("; ", f.Socket, " ", f.Running, f.Waiting)
	}
	if want := "1 3 [a] [b d]; shop.Cart.pay 1 2; shop.charge 0 1"; got != want {
		t.Errorf("the limit has %q, want %q", got, want)
	}
}

func TestOnlyAnExplanationHasTheCauseFromHome(t *testing.T) {
	s := newLimited(t, 6, "concurrency=1")
	s.expect("b: in p3, queued, waiting for a place in shared limit bank", "submit charge as=a", "submit Cart.pay as=b args=ann")
	s.expect("shared limit bank is at its concurrency limit of 1", "why b text")
	s.expect("b: running", "delay p1 p3", "finish a", "override-limit shop bank paused", "deliver p1 p3")
}

func TestALostShardKeepsItsPlacesUntilARecovery(t *testing.T) {
	s := newLimited(t, 6, "concurrency=1")
	s.expect("", "submit Cart.pay as=a args=ann", "submit fulfil as=order", "suspend order", "step pay", "delay p1 p3", "delay p3 p1")
	s.expect("", "submit Cart.pay as=b args=ben", "advance 1h")
	s.expect("concurrency limit of 1", "why b text")
	s.recoverWithout([]messages.GroupID{3})
	clear(s.delayed)
	s.expect("b: running", "start-node n1", "advance 1s")
	if u := s.bank().Limits[0].Usage; u.Running != 1 || u.Waiting != 0 {
		t.Errorf("after the recovery, the limit has %v", u)
	}
}

func TestAnEmptiedHomeLearnsOfTheOtherShardsCalls(t *testing.T) {
	s := newLimited(t, 6, "concurrency=1")
	s.expect("", "submit Cart.pay as=a args=ann", "submit Cart.pay as=b args=ben", "delay p2 p1", "submit Cart.pay as=c args=ben")
	s.recoverWithout([]messages.GroupID{1})
	clear(s.delayed)
	s.expect("", "delay p2 p1", "advance 1s")
	if u := s.bank().Limits[0].Usage; u.Running != 1 || u.Waiting != 0 {
		t.Errorf("after the report of the shard with the place, the limit has %v", u)
	}
	s.expect("", "deliver p2 p1")
	if u := s.bank().Limits[0].Usage; u.Running != 1 || u.Waiting != 2 {
		t.Errorf("after all reports, the limit has %v", u)
	}
	s.expect("running", "start-node n1") // a recovery restarts all nodes
	if total, _ := s.limitedAttempts(); total != 1 {
		t.Errorf("%d attempts have a place, want 1", total)
	}
}

func TestAnErasureDeletesTheHistoryOfAKeyAtHome(t *testing.T) {
	s := newLimited(t, 6, "key_rate=1/h")
	s.expect("", "submit Cart.pay as=a args=ann", "finish a")
	if keys := s.bank().Keys; len(keys) != 1 {
		t.Fatalf("before the erasure, home has the keys %v", keys)
	}
	id, g := s.call("a")
	s.must(g, &messages.EraseCalls{Ids: [][]byte{id.Bytes()}})
	if s.settle(); len(s.bank().Keys) > 0 {
		t.Errorf("home still has the keys %v", s.bank().Keys)
	}
}

func TestAPrunedLimitReleasesTheCallsOfAllShards(t *testing.T) {
	s := newLimited(t, 6, "concurrency=1")
	s.expect("", "submit fulfil as=order", "suspend order", "step one shared_limit=bank", "step two shared_limit=bank",
		"deploy shop", "task charge", "task resize", "durable fulfil", "method Cart.pay")
	s.must(s.meta(), &messages.PruneLimits{Processor: "shop"})
	s.expect("", "advance 1s", "finish order/2", "finish order/1")
	s.wantNoStandIns()
}

func TestADeletedProcessorLeavesNoLimits(t *testing.T) {
	s := newLimited(t, 6, "concurrency=1")
	s.expect("", "submit Cart.pay as=a args=ann", "delay p2 p1", "delay p3 p1", "submit Cart.pay as=b args=ben", "delete processor shop force", "advance 1s")
	s.expect("", "deliver p3 p1", "advance 1s", "deliver p2 p1", "advance 1s")
	for _, g := range s.partitions() {
		if n := limit.Count(g.state); n > 0 {
			t.Errorf("%s still has %d records of limits", g, n)
		}
	}
}

func (s story) wantNoStandIns() {
	s.t.Helper()
	for _, g := range s.partitions() {
		for _, l := range limit.All(g.state, "") {
			if l.StandIns+l.Running+l.Waiting > 0 || len(l.Peers)+len(l.Held) > 0 {
				s.t.Errorf("no call needs a place, but %s has %+v", g, l)
			}
		}
	}
}

// Home's slots are always taken by other calls before a place becomes free.
func TestACallAtHomeGetsItsTurnAlthoughItsSlotsAreBusy(t *testing.T) {
	s := newLimited(t, 3, "concurrency=1")
	s.expect("", "submit Cart.pay as=a args=ann", "submit resize as=(f, g, i)", "submit charge as=b", "submit Cart.pay as=c args=ann", "finish a")
	s.expect("b: running", "finish f")
}

func TestAShardKeepsItsFreeSlotForTheGrantThatItAsksFor(t *testing.T) {
	s := newLimited(t, 3, "concurrency=1")
	s.expect("", "submit resize as=(i, j, k, order)", "submit Cart.pay as=a args=ann", "advance 1s")
	if u := s.bank().Limits[0].Usage; u.Running != 0 {
		t.Fatalf("a call without a slot still has a place: %v", u)
	}
	s.expect("a: running", "finish i")
}

// The messages between shards arrive in a random order, and some are late enough to count as silence.
func TestPlacesKeepTheLimitAndUseAllOfIt(t *testing.T) {
	seeds := uint64(*twinSeeds) / 4
	if testing.Short() {
		seeds /= 3
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			const places, perKey = 3, 2
			slots := []int{3, 30}[seed%2]
			s := newLimited(t, slots, fmt.Sprint("concurrency=", places, " key_concurrency=", perKey))
			a := &author{world: s.world, random: rand.New(rand.NewPCG(seed, 0))}
			for range 3 {
				s.eachStream("delay")
				for range 40 {
					a.useLimit()
					if total, ofKeys := s.limitedAttempts(); total > places || ofKeys > perKey {
						t.Fatalf("%d attempts have a place, and %d of them one key, after:\n%s", total, ofKeys, strings.Join(a.lines, "\n"))
					}
				}
				s.eachStream("deliver")
				s.expect("", "advance 2s")
				u := s.bank().Limits[0].Usage
				if total, _ := s.limitedAttempts(); int64(total) != u.Running {
					t.Fatalf("%d attempts have a place, but home counts %d", total, u.Running)
				}
				hasRoom := func(k *messages.LimitKey) bool { return k.Usage.Waiting > 0 && k.Usage.Running < perKey }
				if slots > places && u.Running < places && slices.ContainsFunc(s.bank().Keys, hasRoom) {
					t.Fatalf("a place is free, but calls wait: %v", s.bank())
				}
			}
			for running := s.callsIn(messages.CallState_RUNNING); len(running) > 0; running = s.callsIn(messages.CallState_RUNNING) {
				s.expect("", "finish "+s.names.of(running[0]), "advance 2s")
			}
			if queued := s.callsIn(messages.CallState_QUEUED); len(queued) > 0 {
				t.Errorf("nothing runs, but %s is %s", s.names.of(queued[0]), queued[0].Waiting)
			}
			s.wantNoStandIns()
		})
	}
}

// limitedAttempts returns how many attempts run with a place, and the most that have one key.
func (s story) limitedAttempts() (total, ofKey int) {
	counts := map[string]int{}
	for _, c := range s.callsIn(messages.CallState_RUNNING) {
		if c.Name != "shop.resize" && !c.Kind.Durable() {
			counts[c.MailboxKey]++
			total, ofKey = total+1, max(ofKey, counts[c.MailboxKey])
		}
	}
	return total, ofKey
}

// useLimit plays one random command in the app of newLimited.
func (a *author) useLimit() {
	running, name := a.callWhere(func(c *messages.Call) bool { return c.State == messages.CallState_RUNNING })
	_, queued := a.callWhere(func(c *messages.Call) bool { return c.State == messages.CallState_QUEUED && !c.Kind.Durable() })
	late := stream{a.groups[1], a.groups[2+a.random.IntN(2)]}
	if len(late.pending()) == 0 || a.random.IntN(3) == 0 {
		late = stream{late.to, late.from}
	}
	switch n := a.random.IntN(20); {
	case n < 8 && len(late.pending()) > 0:
		a.do(fmt.Sprint("deliver ", late.from, " ", late.to, a.pick(" count=1", " count=1", " count=1 unacknowledged")))
	case n < 12 && running != nil && running.Kind.Durable() && running.Attempt == 1:
		a.do("suspend "+name, "step "+a.newName(), "step "+a.newName())
	case n < 12 && running != nil && !running.Kind.Durable():
		a.do(a.pick("finish ", "finish ", "fail ", "time-out ") + name)
	case n == 12 && queued != "":
		a.do("cancel " + queued)
	case n == 13:
		a.do("advance " + a.pick("100ms", "300ms", "3s"))
	default:
		a.do("submit " + a.target("charge", "resize", "fulfil", "Cart.pay", "Cart.pay") + " as=" + a.newName())
	}
}

func TestATrialInALostShardBlocksItsFunctionOnlyBriefly(t *testing.T) {
	s := newLimited(t, 6, "cost_rate=100/s")
	s.expect("b: in p2, queued", "delay p1 p3", "submit Cart.pay as=a args=ann", "submit Cart.pay as=b args=ben")
	s.expect("b: running", "advance 4s") // a has not confirmed its grant
	s.expect("c: in p1, queued", "delay p2 p1", "submit Cart.pay as=c args=joe")
	s.expect("one call at a time", "advance 50s", "why c text")
	s.expect("c: running", "advance 10s") // b has
}

func TestAPausedCallInALimitKeepsNoSlotsFromOtherShards(t *testing.T) {
	for socket, args := range map[string]string{"Cart.pay": "ben", "charge": "1"} {
		s := newLimited(t, 3, "concurrency=1")
		s.expect("", "update socket "+socket+" calls_paused", "submit "+socket+" as=a args="+args, "submit resize as=(i, j, k, order)", "advance 1s")
		s.expect("", "submit "+socket+" as=b args="+args) // the shard notices that it has lent its slot
		s.expect("", "finish i", "advance 1s")
		if n := len(s.callsIn(messages.CallState_RUNNING)); n != 3 {
			t.Errorf("while %s is paused, %d calls run, want 3", socket, n)
		}
		s.expect("a: running", "update socket "+socket+" calls_paused=false", "finish j", "finish k")
	}
}
