package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// lateResponses delivers each request immediately, and delays the response to the first one.
type lateResponses struct {
	Peers
	delay time.Duration
}

func (p *lateResponses) Request(ctx context.Context, to messages.NodeID, kind peer.Kind, body []byte) ([]byte, error) {
	response, err := p.Peers.Request(ctx, to, kind, body)
	delay := p.delay
	p.delay = 0
	select {
	case <-time.After(delay):
		return response, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestCommandThatSucceedsAfterItsTimeout(t *testing.T) {
	for name, test := range map[string]struct {
		command proto.Message
		slow    bool
		applied int
		want    error
	}{
		"is repeated if that is harmless":  {&messages.Cancel{}, false, 2, nil},
		"has an unknown outcome otherwise": {&messages.Update{Name: "x"}, false, 1, messages.Unavailable},
		"gets more time if it is slow":     {&messages.Update{Name: "x"}, true, 1, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 1, 1)
			r := w.nodes["n1"].router
			r.config.Peers = &lateResponses{r.config.Peers, 2 * answerLimit}
			r.config.Slow = func(proto.Message) bool { return test.slow }
			if _, _, err := r.Propose(within(t, time.Minute), 1, test.command); !errors.Is(err, test.want) || len(w.bodies()) != test.applied {
				t.Errorf("%s: applied %d times, and got %v", name, len(w.bodies()), err)
			}
		})
	}
}

func TestEqualWaitsAreRenewedUntilTheCallEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, id := newWorld(t, 2, 1), messages.NewCallID("slow", 1, 0)
		var waits sync.WaitGroup
		for name, n := range w.nodes {
			for range 2 {
				waits.Go(func() {
					if call, err := n.router.Await(within(t, time.Hour), id); err != nil || call.State != messages.CallState_FINISHED {
						t.Errorf("%s: got %v, %v", name, call, err)
					}
				})
			}
		}
		time.Sleep(3*waitLimit + time.Second)
		w.set(func() { w.ended[id] = true; w.cond.Broadcast() })
		waits.Wait()
	})
}

func TestCallAtItsLeaderIsSubmittedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, id := newWorld(t, 1, 0), messages.NewCallID("slow", 1, 0)
		time.AfterFunc(3*waitLimit, func() { w.set(func() { w.ended[id] = true; w.cond.Broadcast() }) })
		response, err := w.nodes["n0"].router.Call(within(t, time.Hour), &messages.Enqueue{Id: id.Bytes()})
		if err != nil || response.Call == nil || len(w.bodies()) != 1 {
			t.Errorf("after %d submissions: got %v, %v", len(w.bodies()), response, err)
		}
	})
}

func TestCallIsNoDuplicateOfItsOwnInterruptedWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, id := newWorld(t, 2, 0), messages.NewCallID("slow", 1, 0)
		time.AfterFunc(waitLimit/2, func() {
			w.set(func() {
				w.reply = &messages.Reply{Result: &messages.Reply_Enqueued{Enqueued: &messages.Enqueued{Duplicate: true}}}
			})
			w.lead("n1")
		})
		time.AfterFunc(waitLimit, func() { w.set(func() { w.ended[id] = true; w.cond.Broadcast() }) })
		response, err := w.nodes["n0"].router.Call(within(t, time.Hour), &messages.Enqueue{Id: id.Bytes()})
		if err != nil || response.Duplicate || response.Call == nil || len(w.bodies()) != 2 {
			t.Errorf("after %d submissions: got %v, %v", len(w.bodies()), response, err)
		}
	})
}

func TestPollFollowsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 1)
		var served []messages.NodeID
		for id, n := range w.nodes {
			n.router.config.Poll = func(context.Context, *messages.PollRequest) (*messages.PollResponse, error) {
				served = append(served, id)
				return &messages.PollResponse{}, nil
			}
		}
		for _, leader := range []messages.NodeID{"n0", "n1"} {
			w.lead(leader)
			for id, n := range w.nodes {
				served = nil
				response, err := n.router.Poll(within(t, time.Minute), &messages.PollRequest{Group: 1})
				if known, _ := n.router.Leader(1); err != nil || response == nil || known != leader || !slices.Equal(served, []messages.NodeID{leader}) {
					t.Errorf("%s was served by %v and knows the leader %q, want %s: %v", id, served, known, leader, err)
				}
			}
		}
	})
}

func TestCatchUpWaitsForTheLocalReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 3, 1)
		w.down["applying on n2"] = true
		for id, want := range map[messages.NodeID]error{"n0": nil, "n1": nil, "n2": messages.Unavailable, "n3": messages.NotLeader} {
			if err := w.nodes[id].router.Here().CatchUp(t.Context(), 1); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", id, err, want)
			}
		}
		w.lead("")
		if err := w.nodes["n1"].router.Here().CatchUp(t.Context(), 1); !errors.Is(err, messages.Unavailable) {
			t.Errorf("without a leader: got %v", err)
		}
	})
}
