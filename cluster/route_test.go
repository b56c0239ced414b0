package cluster

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

// A node that does not respond may still apply the command.
func TestSilentLeaderGetsOnlyRepeatableCommandsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 3, 0)
		w.stuck = "n0"
		r := w.nodes["n1"].router
		time.AfterFunc(answerLimit/2, func() { w.lead("n2") })
		if _, _, err := r.Propose(within(t, time.Minute), 1, &messages.Update{Name: "x"}); !errors.Is(err, messages.Unavailable) || len(w.bodies()) != 0 {
			t.Errorf("an update returned %v, and was sent again %d times", err, len(w.bodies()))
		}
		w.lead("n0")
		time.AfterFunc(answerLimit/2, func() { w.lead("n2") })
		if _, _, err := r.Propose(within(t, time.Minute), 1, &messages.Cancel{}); err != nil || len(w.bodies()) != 1 {
			t.Errorf("a cancellation returned %v, and reached the new leader %d times", err, len(w.bodies()))
		}
	})
}

func TestEveryNodeReportsDuplicatesAndBatchResults(t *testing.T) {
	w := newWorld(t, 3, 1)
	id := messages.NewCallID("key", 1, 0)
	w.ended[id] = true
	w.reply = &messages.Reply{Result: &messages.Reply_Enqueued{Enqueued: &messages.Enqueued{Duplicate: true}}}
	for name, n := range w.nodes {
		if response, err := n.router.Call(within(t, time.Minute), &messages.Enqueue{Id: id.Bytes()}); err != nil || !response.Duplicate {
			t.Errorf("%s: Call returned %v, %v; want a duplicate", name, response, err)
		}
		if calls, err := n.router.AwaitSome(within(t, time.Minute), &messages.AwaitSomeRequest{First: id.Bytes()}); err != nil || len(calls) != 1 {
			t.Errorf("%s: AwaitSome returned %v, %v; want one call", name, calls, err)
		}
	}
}
