package standin

import (
	"math/rand/v2"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// A turn whose claim was refused leaves an instance with a closure that no committed turn has created.
func TestStepUsesOnlyAnInstanceThatRanItsCommittedTurn(t *testing.T) {
	const committed, refused = 8, 6
	for _, test := range []struct {
		turns, tag uint32
		replays    bool
	}{{4, refused, true}, {5, refused, true}, {5, committed, false}, {6, committed + 1, false}} {
		turn := &messages.TurnStart{Turn: &messages.Turn{Number: 6}, Tag: committed, Step: &messages.StepStart{Parent: messages.NewCallID("parent", 1, 0).Bytes(), Request: 1}}
		start, r := &messages.Start{Turn: turn}, NewRunner(rand.New(rand.NewPCG(1, 1)))
		r.cached[start.JournalCall()] = &instance{start: start, turns: test.turns, tag: test.tag,
			closures: map[uint32][]byte{1: encode("result")}, requests: []*messages.Request{{}}}
		if replays := r.closure(start).Miss == 1; replays != test.replays {
			t.Errorf("after turn %d of attempt %d, the step replays: %v", test.turns, test.tag, replays)
		}
	}
}
