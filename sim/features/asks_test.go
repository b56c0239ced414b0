//go:build e2e

package features

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// talkCode replies to each message with the message and its position. It returns all that it received.
const talkCode = `
from elasticcode import durable, event

@durable
async def chat():
    received = []

    def respond(value):
        received.append(value)
        return [value, len(received)]

    while (await event("message", reply=respond))[0] != "stop":
        pass
    return received
`

type chats struct {
	*lab
	random *rand.Rand
}

func newChats(t *testing.T) chats {
	s := chats{lab: newLab(t, 3, "--cpus", "2"), random: rand.New(rand.NewPCG(1, 2))}
	s.Commit(s.Repository, "talk.py", talkCode)
	s.CLI("spawn", "-g", s.Repository, "-m", "talk", "-n", "talk", "-w", "3")
	return s
}

// start starts conversations, and returns their IDs.
func (s chats) start(n int, tags ...string) (ids []string) {
	for len(ids) < n {
		data := slices.Repeat([]string{"[]"}, min(n-len(ids), 1000))
		batch, err := s.Client.SubmitBatch(s.T.Context(), &messages.SubmitBatchRequest{Socket: "talk.chat", Data: data, Tags: tags})
		if err != nil {
			s.T.Fatal(err)
		}
		first, err := messages.ParseCallID(batch.First)
		if err != nil {
			s.T.Fatal(err)
		}
		for i := range data {
			ids = append(ids, first.At(i).String())
		}
	}
	return ids
}

func (s chats) answerAll(value string, tags ...string) {
	m := &messages.AnswerSocketRequest{Socket: "talk.chat", Tags: tags, All: len(tags) == 0, Event: "message", Data: &value}
	if err := s.Client.AnswerSocket(s.T.Context(), m); err != nil {
		s.T.Fatal(err)
	}
}

// resultOf waits for a call, and decodes its result.
func (s chats) resultOf(id string, into any) error {
	ctx, cancel := context.WithTimeout(s.T.Context(), 10*soon)
	defer cancel()
	call, err := s.Client.Result(ctx, id, 0)
	if err != nil {
		return fmt.Errorf("wait for call %s: %w", id, err)
	}
	if err := json.Unmarshal([]byte(call.GetResult()), into); err != nil {
		return fmt.Errorf("call %s is %s with {%v}: %w", id, call.State, call.Error, err)
	}
	return nil
}

// bounce kills a worker and a node, and restarts the node.
func (s chats) bounce(node int) {
	s.KillWorker(s.random)
	s.Network.Nodes[node].Kill()
	if err := s.Network.Start(); err != nil {
		s.T.Fatal(err)
	}
	s.AwaitReady()
}

// The test sends 1,000 concurrent asks to 100 conversations, and kills each of three nodes meanwhile.
// With -short it sends 200 asks to 20.
func TestEachAskGetsOneReplyDespiteKills(t *testing.T) {
	chaos.Long(t)
	const each = 10
	conversations := 100
	s := newChats(t)
	ids := s.start(conversations)
	replies := make([][2]int, conversations*each)
	waves := make([]chan struct{}, len(s.Network.Nodes)) // so that some asks are in flight during each kill
	for i := range waves {
		waves[i] = make(chan struct{})
	}
	var asks errgroup.Group
	var replied atomic.Int64
	for i := range replies {
		asks.Go(func() error {
			defer replied.Add(1)
			<-waves[i%len(waves)]
			data := fmt.Sprint(i)
			sent, err := s.Client.AskEvent(t.Context(), &messages.AnswerRequest{Id: ids[i/each], Event: "message", Data: &data})
			if err != nil {
				return err
			}
			return s.resultOf(sent.Id, &replies[i])
		})
	}
	for node, wave := range waves {
		before := replied.Load()
		close(wave)
		s.Until("a reply", soon, func() bool { return replied.Load() > before })
		s.bounce(node)
	}
	if err := asks.Wait(); err != nil {
		t.Fatal(err)
	}
	s.answerAll(`"stop"`)
	for n, id := range ids {
		var received []any
		if err := s.resultOf(id, &received); err != nil || len(received) != each+1 {
			t.Fatalf("conversation %d received %v: %v", n, received, err)
		}
		for i := n * each; i < (n+1)*each; i++ {
			if value, position := replies[i][0], replies[i][1]; value != i || received[position-1] != float64(i) {
				t.Errorf("ask %d got the reply %v, but its conversation received %v", i, replies[i], received)
			}
		}
	}
}

// The test suspends 10,000 conversations, and answers them by tag while a node is killed. With -short
// it has 600.
func TestWaitingConversationsHoldNoWorkerAndGetEachAnswerOnce(t *testing.T) {
	n := 10_000
	if testing.Short() {
		n = 600
	}
	s := newChats(t)
	matching, others := s.start(n, "sku=tea"), s.start(10, "sku=coffee")
	s.Until("all conversations to wait", 10*soon, func() bool {
		page, err := s.Client.ListCalls(t.Context(), &messages.ListCallsRequest{Durable: true, Awaiting: true, Rows: 1})
		return err == nil && int(page.Total) == n+len(others)
	})
	s.Until("the waiting conversations to hold no lease", soon, func() bool {
		running, err := s.Client.ListCalls(t.Context(), &messages.ListCallsRequest{Socket: "talk.chat", States: []string{"running"}, Rows: messages.MaxPageRows})
		return err == nil && !slices.ContainsFunc(running.Calls, func(c *messages.CallInfo) bool { return c.Held != messages.Hold_HOLD_SUSPENDED.Word() })
	})
	// The processor has three slots. After a slot has moved, its old worker may still be listed.
	if workers := len(s.List(messages.Kind_KIND_WORKER, "processor=talk")); workers > 3*len(s.Network.Nodes) {
		t.Fatalf("%d waiting conversations have %d workers, want at most 3 per node", n, workers)
	}

	s.answerAll(`"recalled"`, "sku=tea")
	others = append(others, s.start(10, "sku=tea")...)
	s.bounce(0)
	s.answerAll(`"stop"`)
	var reads errgroup.Group
	reads.SetLimit(32)
	for want, ids := range map[string][]string{"[recalled stop]": matching, "[stop]": others} {
		for _, id := range ids {
			reads.Go(func() error {
				var received []string
				if err := s.resultOf(id, &received); err != nil || fmt.Sprint(received) != want {
					return fmt.Errorf("conversation %s received %v, want %s: %w", id, received, want, err)
				}
				return nil
			})
		}
	}
	if err := reads.Wait(); err != nil {
		t.Fatal(err)
	}
}
