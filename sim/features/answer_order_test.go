//go:build e2e

package features

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// listenerCode returns the first eight answers to two events.
const listenerCode = `
import asyncio
from elasticcode import durable, event

@durable
async def chat():
    received = asyncio.Queue()

    async def listen(name):
        while True:
            received.put_nowait(await event(name))

    for name in ("add", "remove"):
        asyncio.ensure_future(listen(name))
    return [await received.get() for _ in range(8)]
`

// The test answers 1,000 conversations faster than two workers can run them, and kills workers
// meanwhile. With -short it has 100.
func TestAnswersKeepTheirOrderAcrossEvents(t *testing.T) {
	chaos.Long(t)
	const kills = 4
	n, want := 1000, []int{0, 1, 2, 3, 4, 5, 6, 7}
	s := chats{lab: newLab(t, 1, "--cpus", "2"), random: rand.New(rand.NewPCG(1, 2))}
	s.Commit(s.Repository, "talk.py", listenerCode)
	s.CLI("spawn", "-g", s.Repository, "-m", "talk", "-n", "talk", "-w", "2")
	for wave := range slices.Chunk(s.start(n), n/kills) {
		var conversations errgroup.Group
		var sent atomic.Int64
		for _, id := range wave {
			names := s.random.Uint32() // one bit for each answer
			conversations.Go(func() error {
				for _, value := range want {
					data := fmt.Sprint(value)
					if _, err := s.Client.Answer(t.Context(), &messages.AnswerRequest{Id: id, Event: []string{"add", "remove"}[names>>value&1], Data: &data}); err != nil {
						return err
					}
					sent.Add(1)
				}
				var got []int
				if err := s.resultOf(id, &got); err != nil {
					return err
				}
				if !slices.Equal(got, want) {
					return fmt.Errorf("conversation %s received %v", id, got)
				}
				return nil
			})
		}
		s.Until("a quarter of the answers", soon, func() bool { return int(sent.Load()) >= len(wave)*len(want)/4 })
		s.KillWorker(s.random)
		if err := conversations.Wait(); err != nil {
			t.Fatal(err)
		}
	}
}
