package checkers

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/scenario"
	"github.com/elasticcode/flow/sim/audit"
)

// Methods publish while deployments add subscribers, actors move, groups restart, and mail is late or repeated.
// Unlike the other walks, this one includes the model.
func TestEachSubscriberGetsEachCommittedMessage(t *testing.T) {
	episodes := uint64(30)
	if testing.Short() {
		episodes = 2
	}
	for seed := *firstSeed; seed < *firstSeed+episodes && !t.Failed(); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("seed %d", seed)
			w := &topicWalk{Player: scenario.NewPlayer(t), t: t, rng: rand.New(rand.NewPCG(seed, 129)), shards: 1, delayed: map[string]bool{}}
			w.run()
			for _, p := range audit.Topic(w.messages, w.deliveries) {
				t.Errorf("%s: %s", p.Promise, p.Detail)
			}
			if len(w.deliveries) == 0 {
				t.Error("no subscriber has received a message")
			}
		})
	}
}

const (
	topicPartitions = 3
	topicCommits    = 4
)

type topicWalk struct {
	scenario.Player
	t   *testing.T
	rng *rand.Rand

	commits, shards, names int
	isHome                 bool
	delayed                map[string]bool // by the two groups of a stream
	messages               []audit.Message
	deliveries             []audit.Delivery
}

func (w *topicWalk) pick(choices ...string) string { return choices[w.rng.IntN(len(choices))] }

func (w *topicWalk) run() {
	w.Play(fmt.Sprintf("network partitions=%d cpus=64\ndeploy news partition=%[1]d\ntask write\ntopic closed", topicPartitions))
	w.deploy()
	for range 120 {
		switch n := w.rng.IntN(100); {
		case n < 20:
			w.names++
			w.Play(fmt.Sprintf("submit Auction.close as=c%d args=%s", w.names, w.pick("lot1", "lot2")))
		case n < 68:
			w.finishOne()
		case n < 78:
			w.delay(w.pick("model", "p1", "p2", "p3", "p3"), w.pick("p1", "p2", "p3"))
		case n < 86:
			w.deliver()
		case n < 88:
			w.Play("restart")
		case n < 92 && w.commits < topicCommits:
			w.delay("model", "p3") // the new code is ready before the topic has its bindings
			w.deploy()
		case n >= 96:
			w.move()
		}
	}
	for w.deliverAll(); w.finishOne(); {
	}
}

// subscribers returns the functions that subscribe in a commit. Each commit after the first adds one.
func subscribers(commit int) []string {
	all := []string{"Bidder.won", "record"}
	for i := 2; i <= commit; i++ {
		all = append(all, fmt.Sprint("added", i))
	}
	return all
}

func (w *topicWalk) deploy() {
	w.commits++
	text := "deploy shop"
	if w.commits == 1 {
		text += " partition=1 concurrency=24"
	}
	text += "\nmethod Auction.close\nmethod Bidder.won\nsubscribe closed actor=bidder"
	for _, name := range subscribers(w.commits)[1:] {
		text += "\ntask " + name + "\nsubscribe closed"
	}
	w.Play(text)
}

// move adds a shard, or sends the subscribing class home or back.
func (w *topicWalk) move() {
	for _, stream := range slices.Sorted(maps.Keys(w.delayed)) {
		if strings.HasPrefix(stream, "model") { // the agents of a scenario do not wait for a new shard
			w.endDelay(stream)
		}
	}
	if w.shards == topicPartitions {
		w.isHome = !w.isHome
		w.Play(fmt.Sprint("update socket Bidder.won home=", w.isHome))
	} else if !strings.Contains(w.Play(fmt.Sprint("update processor shop shards=", w.shards+1)), "refused") {
		w.shards++
	}
}

func (w *topicWalk) delay(from, to string) {
	if stream := from + " " + to; from != to && !w.delayed[stream] && (from != "model" || w.shards == topicPartitions || to != "p2") {
		w.delayed[stream] = true
		w.Play("delay " + stream)
	}
}

// deliver ends a random delay. Sometimes the stream's messages arrive twice.
func (w *topicWalk) deliver() {
	if len(w.delayed) == 0 {
		return
	}
	stream := w.pick(slices.Sorted(maps.Keys(w.delayed))...)
	if w.rng.IntN(3) == 0 {
		w.Play("deliver " + stream + " unacknowledged")
	}
	w.endDelay(stream)
}

func (w *topicWalk) endDelay(stream string) {
	delete(w.delayed, stream)
	w.Play("deliver " + stream)
}

func (w *topicWalk) deliverAll() {
	for len(w.delayed) > 0 {
		w.deliver()
	}
}

// finishOne ends a random attempt, and reports whether there was one.
func (w *topicWalk) finishOne() bool {
	running := w.Running()
	if len(running) == 0 {
		return false
	}
	if a := running[w.rng.IntN(len(running))]; a.Function == "Auction.close" {
		w.publish(a)
	} else {
		w.receive(a)
	}
	return true
}

// publish ends a method that publishes. Unlike a real worker, it also reports the changes of one that fails.
func (w *topicWalk) publish(a scenario.Attempt) {
	commit, err := strconv.Atoi(strings.TrimPrefix(a.Commit, "c"))
	if err != nil {
		w.t.Fatal(err)
	}
	text, fails := "finish "+a.Name, w.rng.IntN(5) == 0
	if fails {
		text += " outcome=EXCEPTION failure.type=ValueError"
	}
	for range 1 + w.rng.IntN(2) {
		token := fmt.Sprint("m", len(w.messages))
		w.messages = append(w.messages, audit.Message{Token: token, Publisher: a.ActorId, Committed: !fails, Subscribers: subscribers(commit)})
		text += fmt.Sprintf("\nannounce closed {\"bidder\":%q,\"token\":%q}", w.pick("ann", "ben"), token) // both change their shard
	}
	w.Play(text)
}

// receive ends a subscriber's call. An actor's state must count all its earlier messages.
func (w *topicWalk) receive(a scenario.Attempt) {
	var message struct{ Token string }
	if err := json.Unmarshal(a.Arguments.Positional[len(a.Arguments.Positional)-1], &message); err != nil {
		w.t.Fatal(err)
	}
	text, earlier := "finish "+a.Name, 0
	for _, d := range w.deliveries {
		if d.Actor == a.ActorId {
			earlier++
		}
	}
	if a.ActorId != "" {
		if want := fmt.Sprintf(`{"n":%d}`, earlier); earlier > 0 && string(a.State) != want {
			w.t.Fatalf("%s receives %s with the state %s, want %s", a.ActorId, message.Token, a.State, want)
		}
		text += fmt.Sprintf("\nstate {\"n\":%d}", earlier+1)
	}
	w.deliveries = append(w.deliveries, audit.Delivery{Token: message.Token, Subscriber: a.Function, Actor: a.ActorId})
	w.Play(text)
}
