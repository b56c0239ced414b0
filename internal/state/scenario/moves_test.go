package scenario

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/partition/moves"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/scenario/script"
	"github.com/elasticcode/flow/messages"
)

// TestActorsMoveWithoutLosingOrder changes a class's route at random, while messages are delayed and methods
// stay open for a long time. Every method must see all earlier ones, and each sender's calls must run once and
// in order.
func TestActorsMoveWithoutLosingOrder(t *testing.T) {
	seeds := 40
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			walk := &moveWalk{t: t, world: newWorld(t), random: rand.New(rand.NewPCG(uint64(seed), 114)),
				applied: map[string]int{}, entries: map[string]int64{}, sent: map[[2]string]int{}, received: map[[2]string]int{}, readFrom: map[int]int{}}
			walk.workCap = seed % 3 // the network's own limits, and the smallest ones
			walk.run()
		})
	}
}

var walkActors = []string{"ann", "ben", "cy", "dee", "eve", "fay", "gus"}

const walkPartitions = 4

type moveWalk struct {
	*world
	t      *testing.T
	random *rand.Rand

	named          int
	applied        map[string]int    // writes, by actor
	entries        map[string]int64  // of its map, by actor
	sent, received map[[2]string]int // by sender and actor
	readFrom       map[int]int       // for each read, the writes that had finished when it was sent
	sleeper        string            // the actor whose methods do not finish for now
}

func (w *moveWalk) play(format string, args ...any) string {
	w.t.Helper()
	text := fmt.Sprintf(format, args...)
	w.t.Log(text)
	return script.Language[*world]{Commands: commands()}.Play(w.t, w.world, strings.Split(text, "\n")...)
}

func (w *moveWalk) actor() string { return walkActors[w.random.IntN(len(walkActors))] }

func (w *moveWalk) run() {
	w.play("network partitions=%d\ndeploy shop partition=1 concurrency=16\nmethod Cart.add\nmethod Cart.total readonly", walkPartitions)
	shards, home := 1, false
	for range 160 {
		switch n := w.random.IntN(100); {
		case n < 22:
			w.write()
		case n < 30:
			w.named++
			actor := w.actor()
			w.readFrom[w.named] = w.applied[actor]
			w.play("submit Cart.total as=c%d args=(%s, %d)", w.named, actor, w.named)
		case n < 63:
			w.finishOne()
		case n < 66:
			w.setLowSpace(1+w.random.IntN(walkPartitions), w.random.IntN(2) == 0)
		case n < 72:
			w.disturb("delay %s")
		case n < 82:
			w.disturb("deliver %s")
		case n < 88:
			w.releaseAll()
		case n < 91:
			w.sleeper = w.actor()
		case n < 96 && shards < walkPartitions:
			if !strings.Contains(w.play("update processor shop shards=%d", shards+1), "refused") {
				shards++
			}
		case n >= 96:
			home = !home
			w.play("update socket Cart.add home=%t", home)
		}
	}
	w.sleeper = ""
	for p := 1; p <= walkPartitions; p++ {
		w.setLowSpace(p, false)
	}
	for w.releaseAll(); w.finishOne(); {
	}
	w.checkEnd()
}

func (w *moveWalk) setLowSpace(partition int, on bool) {
	w.play("apply p%d SetLowSpace partition=%[1]d on=%t", partition, on)
}

func (w *moveWalk) write() {
	w.named++
	pair := [2]string{"client", w.actor()}
	if !strings.Contains(w.play("submit Cart.add as=c%d args=(%s, client, %d)", w.named, pair[1], w.sent[pair]+1), "refused") {
		w.sent[pair]++
	}
}

func (w *moveWalk) disturb(command string) {
	from, to := w.random.IntN(walkPartitions+1), 1+w.random.IntN(walkPartitions)
	pair := stream{w.groups[from], w.groups[to]}
	if from != to && w.delayed[pair] != strings.HasPrefix(command, "delay") {
		w.play(command, strings.Replace(fmt.Sprintf("p%d p%d", from, to), "p0", "model", 1))
	}
}

func (w *moveWalk) releaseAll() {
	clear(w.delayed)
	w.play("advance 1ms")
}

// finishOne ends a random running method as a worker would, and reports whether there was one.
func (w *moveWalk) finishOne() bool {
	var running []*messages.Start
	for _, c := range w.calls() {
		if starts := w.starts[messages.CallIDFrom(c.Id)]; c.State == messages.CallState_RUNNING && c.MailboxKey != w.sleeper {
			running = append(running, starts[len(starts)-1])
		}
	}
	if len(running) == 0 {
		return false
	}
	start := running[w.random.IntN(len(running))]
	var state struct{ Writes int }
	var number int
	_ = json.Unmarshal(start.State, &state) // a new actor has no state
	args := start.Arguments.Positional
	if err := json.Unmarshal(args[len(args)-1], &number); err != nil {
		w.t.Fatal(err)
	}
	done := &messages.Complete{Session: start.Session, Slot: start.Slot, Call: start.Call, Attempt: start.Attempt, Outcome: messages.Outcome_OK, Result: []byte("null")}
	if start.Kind == messages.FunctionKind_FUNCTION_METHOD {
		done.Changes = w.add(start, state.Writes, strings.Trim(string(args[1]), `"`), number)
	} else if state.Writes < w.readFrom[number] {
		w.t.Fatalf("read %d of %s sees %d writes, but %d had finished before it", number, start.ActorId, state.Writes, w.readFrom[number])
	}
	w.t.Logf("finish %s%s", start.Function, formatArguments(start.Arguments))
	w.must(w.groups[start.Group], done)
	w.play("advance 1ms")
	return true
}

// add checks what a writer sees, and returns its changes.
func (w *moveWalk) add(start *messages.Start, writes int, sender string, number int) *messages.Changes {
	actor, entries := start.ActorId, int64(0)
	for _, m := range start.Maps {
		entries += m.Entries
	}
	if writes != w.applied[actor] || entries != w.entries[actor] {
		w.t.Fatalf("%s has %d writes and %d entries, want %d and %d", actor, writes, entries, w.applied[actor], w.entries[actor])
	}
	pair := [2]string{sender, actor}
	if w.received[pair]++; number != w.received[pair] {
		w.t.Fatalf("%s gets call %d of %s, want call %d", actor, number, sender, w.received[pair])
	}
	w.applied[actor]++
	changes := &messages.Changes{State: fmt.Appendf(nil, `{"Writes":%d}`, writes+1), Notifications: []string{fmt.Sprint(writes + 1)}}
	if actor == "ben" && w.entries[actor] < 12 { // its map needs several messages
		for range 3 {
			w.entries[actor]++
			entry := &messages.MapEntry{Key: fmt.Sprint(w.entries[actor]), Value: `"` + strings.Repeat("x", 50_000) + `"`}
			changes.Maps = append(changes.Maps, &messages.MapWrites{Map: "items", Entries: []*messages.MapEntry{entry}})
		}
	}
	if sender == "client" { // few receivers, so that one sender often has several calls on their way
		next := [2]string{actor, walkActors[w.random.IntN(2)]}
		w.sent[next]++
		socket, _ := w.socket("Cart.add")
		changes.Requests = []*messages.Request{{Number: 1, Target: socket.Name, Name: socket.Name, Socket: socket.Id, Partition: 1,
			Arguments: &messages.Arguments{Positional: [][]byte{fmt.Appendf(nil, "%q", next[1]), fmt.Appendf(nil, "%q", actor), fmt.Append(nil, w.sent[next])}}}}
	}
	return changes
}

func (w *moveWalk) checkEnd() {
	for pair, sent := range w.sent {
		if w.received[pair] != sent {
			w.t.Errorf("%s has received %d of the %d calls of %s", pair[1], w.received[pair], sent, pair[0])
		}
	}
	if i := slices.IndexFunc(w.calls(), func(c *messages.Call) bool { return c.State != messages.CallState_FINISHED }); i >= 0 {
		w.t.Errorf("call %s is %s", w.names.of(w.calls()[i]), w.describeCall(w.calls()[i]))
	}
	s := story{w.world, w.t}
	for actor, writes := range w.applied {
		i := slices.IndexFunc(w.partitions(), func(g *group) bool { return s.stateIn(g.id, actor) == moves.Here })
		if got, _, _ := s.watch(w.partitions()[i].id, actor, "0", nil); len(got) != writes || got[writes-1] != fmt.Sprint(writes) {
			w.t.Errorf("%s has the notifications %v after %d writes", actor, got, writes)
		}
	}
	var sent, received uint64
	for _, g := range w.partitions() {
		for _, class := range move.All(g.state) {
			if sent, received = sent+class.Sent, received+class.Received; !class.Settled() {
				w.t.Errorf("the move in partition %d has not ended: %v", g.id, class.ClassMove)
			}
		}
	}
	if sent != received {
		w.t.Errorf("%d actors were sent, but %d received", sent, received)
	}
}
