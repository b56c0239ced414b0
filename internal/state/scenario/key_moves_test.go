package scenario

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	slotstate "github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/messages"
)

// TestKeysMoveWithoutLosingOrderOrLimits changes a socket's route at random, while messages are delayed and calls
// stay open for a long time. Each sender's calls must start in order, and never exceed their key's limit.
func TestKeysMoveWithoutLosingOrderOrLimits(t *testing.T) {
	seeds := 30
	if testing.Short() {
		seeds = 3
	}
	for seed := range seeds {
		settings := []string{"key_concurrency=1", "key_concurrency=2", "busy=replace"}[seed%3]
		t.Run(fmt.Sprint("seed=", seed, ",", settings), func(t *testing.T) {
			t.Parallel()
			walk := &keyWalk{replaces: seed%3 == 2, limit: 1 + seed%3%2, seen: map[messages.CallID]bool{},
				moveWalk: &moveWalk{t: t, world: newWorld(t), random: rand.New(rand.NewPCG(uint64(seed), 126)), sent: map[[2]string]int{}, received: map[[2]string]int{}}}
			walk.workCap = seed / 3 % 3
			walk.run(settings)
		})
	}
}

// overridden is the key whose limit is one higher.
const overridden = "ben"

type keyWalk struct {
	*moveWalk
	replaces bool
	limit    int
	seen     map[messages.CallID]bool // the calls that have started
}

func (w *keyWalk) key() string { return walkActors[w.random.IntN(4)] }

func (w *keyWalk) run(settings string) {
	w.play("network partitions=%d\ndeploy shop partition=1 concurrency=48\ntask book params=(tenant, sender, n) per=tenant %s\nmethod Cart.add", walkPartitions, settings)
	if !w.replaces {
		w.play("override-key book %s concurrency=%d", overridden, w.limit+1)
	}
	shards, home := 1, false
	for range 160 {
		switch n := w.random.IntN(100); {
		case n < 25:
			w.named++
			pair := [2]string{"client", w.key()}
			if !strings.Contains(w.play("submit book as=c%d args=(%s, client, %d)", w.named, pair[1], w.sent[pair]+1), "refused") {
				w.sent[pair]++
			}
		case n < 33:
			w.named++
			w.play("submit Cart.add as=c%d args=%s", w.named, w.key())
		case n < 66:
			w.finishOne()
		case n < 72:
			w.disturb("delay %s")
		case n < 81:
			w.disturb("deliver %s")
		case n < 87:
			w.releaseAll()
		case n < 90:
			w.sleeper = w.key()
		case n < 95 && shards < walkPartitions:
			if !strings.Contains(w.play("update processor shop shards=%d", shards+1), "refused") {
				shards++
			}
		case n >= 95:
			home = !home
			w.play("update socket book home=%t", home)
		}
		w.checkRunning()
	}
	w.sleeper = ""
	for w.releaseAll(); w.finishOne(); {
	}
	w.checkEnd()
}

func (w *keyWalk) lastStart(c *messages.Call) *messages.Start {
	starts := w.starts[messages.CallIDFrom(c.Id)]
	return starts[len(starts)-1]
}

// checkRunning checks the limits, and the order of the calls that have started since the last time.
func (w *keyWalk) checkRunning() {
	running, started := map[string]int{}, map[[2]string][]int{}
	for _, c := range w.calls() {
		if c.State != messages.CallState_RUNNING || c.Name != "shop.book" {
			continue
		}
		limit := w.limit
		if c.MailboxKey == overridden && !w.replaces {
			limit++
		}
		if running[c.MailboxKey]++; running[c.MailboxKey] > limit {
			w.t.Fatalf("key %s runs more than %d calls", c.MailboxKey, limit)
		}
		if id := messages.CallIDFrom(c.Id); !w.seen[id] {
			w.seen[id] = true
			args, number := w.lastStart(c).Arguments.Positional, 0
			if err := json.Unmarshal(args[2], &number); err != nil {
				w.t.Fatal(err)
			}
			pair := [2]string{strings.Trim(string(args[1]), `"`), c.MailboxKey}
			started[pair] = append(started[pair], number)
		}
	}
	for pair, numbers := range started {
		for _, number := range slices.Sorted(slices.Values(numbers)) {
			if last := w.received[pair]; number <= last || number != last+1 && !w.replaces {
				w.t.Fatalf("key %s starts call %d of %s after call %d", pair[1], number, pair[0], last)
			}
			w.received[pair] = number
		}
	}
}

// finishOne ends a random running call, and reports whether there was one. A method sends a call with a key.
func (w *keyWalk) finishOne() bool {
	w.checkRunning()
	running := slices.DeleteFunc(w.calls(), func(c *messages.Call) bool {
		return c.State != messages.CallState_RUNNING && !w.isAborting(c) || c.MailboxKey == w.sleeper
	})
	if len(running) == 0 {
		return false
	}
	c := running[w.random.IntN(len(running))]
	if c.Name == "shop.book" {
		if w.isAborting(c) {
			w.play("finish %s late=1", w.names.of(c))
		} else {
			w.play("finish %s", w.names.of(c))
		}
		return true
	}
	pair := [2]string{c.MailboxKey, w.key()}
	w.sent[pair]++
	w.play("finish %s\ncall book args=(%s, %s, %d)", w.names.of(c), pair[1], pair[0], w.sent[pair])
	return true
}

func (w *keyWalk) checkEnd() {
	for pair, sent := range w.sent {
		if w.received[pair] != sent && !w.replaces {
			w.t.Errorf("key %s has started %d of the %d calls of %s", pair[1], w.received[pair], sent, pair[0])
		}
	}
	if i := slices.IndexFunc(w.calls(), func(c *messages.Call) bool { return c.Finished == 0 }); i >= 0 {
		w.t.Errorf("call %s is %s", w.names.of(w.calls()[i]), w.describeCall(w.calls()[i]))
	}
	story{w.world, w.t}.requireSettled()
	var left, want []string
	for _, g := range w.partitions() {
		for _, key := range keyed.All(g.state) {
			left = append(left, fmt.Sprintf("%s runs %d of %d", key.Name, key.Running(), key.Limit(nil)))
		}
	}
	if !w.replaces {
		want = []string{fmt.Sprintf("%s runs 0 of %d", overridden, w.limit+1)}
	}
	if !slices.Equal(left, want) {
		w.t.Errorf("the shards store the keys %q, want %q", left, want)
	}
}

// isAborting reports whether a cancelled call still holds its permit, because its worker has not stopped.
func (w *world) isAborting(c *messages.Call) bool {
	state := w.groups[partitionOf(c)].state
	place, ok := call.Find(state, messages.CallIDFrom(c.Id))
	return ok && slices.ContainsFunc(slotstate.All(state, ""), func(s *slotstate.Slot) bool {
		return slices.ContainsFunc(s.Leases, func(l slotstate.Lease) bool { return l.Seq == place.Seq && l.Aborting })
	})
}

func TestAMovingKeyHasAQueueOnEachSide(t *testing.T) {
	s := story{newWorld(t), t}
	s.expect("", "network partitions=3", "deploy shop partition=1 concurrency=12", "task book params=tenant per=tenant key_concurrency=1 max_waiting=1")
	s.expect("no room for more calls", "submit book as=(a, b, refused) args=ben")
	s.expect(`urgent: in p2, queued, key "ben" is moving`, addShards, "submit book as=urgent args=ben priority=9")
	s.expect("no room for more calls", "submit book as=late args=ben")
	s.expect("b: running", "finish a")
}
