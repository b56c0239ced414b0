package reads

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
)

// world has a server, a worker node, and a replica that applies only what a query demands. An actor's
// state is the index of the log.
type world struct {
	*Service
	committed, queries, calls atomic.Uint64

	slots    []*messages.ReadSlot
	homeWait int64
	run      Runner
	noQuorum bool
	frozen   bool // the worker node
	handlers map[messages.NodeID]map[peer.Kind]peer.Handler
}

type transport struct {
	*world
	node messages.NodeID
}

func (t transport) Handle(kind peer.Kind, h peer.Handler) { t.handlers[t.node][kind] = h }

func (t transport) Request(ctx context.Context, to messages.NodeID, kind peer.Kind, body []byte) ([]byte, error) {
	if t.frozen && to == "worker" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return t.handlers[to][kind](ctx, t.node, body)
}

func (w *world) ReadIndex(ctx context.Context, _ messages.GroupID) (uint64, error) {
	if w.noQuorum {
		<-ctx.Done()
		return 0, ctx.Err()
	}
	defer time.Sleep(10 * time.Millisecond)
	return w.committed.Load(), nil
}

func (w *world) Query(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	w.queries.Add(1)
	p := &messages.ReadPlan{Start: &messages.Start{Processor: "p", HomeWait: w.homeWait}, Slots: w.slots}
	for range q.GetRead().GetActorIds() {
		p.Actors = append(p.Actors, &messages.ReadState{State: fmt.Append(nil, q.Index), Home: 1})
	}
	return &messages.QueryResponse{Read: p}, nil
}

func inWorld(t *testing.T, test func(*testing.T, *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{handlers: map[messages.NodeID]map[peer.Kind]peer.Handler{"server": {}, "worker": {}},
			slots: []*messages.ReadSlot{{Session: "worker/1", Slot: "home", Node: "worker"}, {Session: "server/1", Slot: "near", Node: "server"}}}
		run := func(ctx context.Context, m *messages.SlotRead, query Querier) (*messages.ReadOutcome, error) {
			if w.run == nil || m.Start == nil {
				return &messages.ReadOutcome{Result: m.Start.GetState()}, nil
			}
			return w.run(ctx, m, query)
		}
		w.Service = New(Config{Self: "server", Partitions: w, Peers: transport{w, "server"}, Run: run})
		defer w.Close()
		w.Serve(transport{w, "server"})
		ServeSlots(transport{w, "worker"}, run)
		test(t, w)
	})
}

func (w *world) call() *messages.Call {
	name := fmt.Sprint(w.calls.Add(1))
	return &messages.Call{Id: messages.NewCallID(name, 1, 0).Bytes(), Socket: "s", MailboxKey: name}
}

func (w *world) read(t *testing.T) *messages.Call {
	call := w.call()
	if reason, err := w.Read(t.Context(), call); err != nil || reason != messages.ReadFallback_FALLBACK_NONE {
		t.Errorf("the read ended with %v, %v", reason, err)
	}
	return call
}

func TestReadsShareOnlyAReadIndexThatWasRequestedAfterThem(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var reads sync.WaitGroup
		reads.Go(func() { w.read(t) })
		synctest.Wait()
		w.committed.Store(7)
		for range maxBatch + 10 {
			reads.Go(func() {
				if got := string(w.read(t).Result); got != "7" {
					t.Errorf("a read after write 7 returned %s", got)
				}
			})
		}
		if reads.Wait(); w.queries.Load() != 3 {
			t.Errorf("got %d queries, want 3", w.queries.Load())
		}
	})
}

func TestReadWithoutAQuorumIsUnavailable(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.noQuorum = true
		if _, err := w.Read(t.Context(), w.call()); !errors.Is(err, messages.Unavailable) {
			t.Errorf("got %v", err)
		}
	})
}

func TestReadGoesToTheHomeOrElseTheNearestFreeSlot(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*world)
		want   string
	}{
		"fast constructor": {func(*world) {}, "server"},
		"slow constructor": {func(w *world) { w.homeWait, w.slots[0].Leases = 50, 1 }, "worker"},
		"busy slot":        {func(w *world) { w.slots[1].Leases = 1 }, "worker"},
		"surplus slot":     {func(w *world) { w.slots[0].Leases, w.slots[1].Surplus = 1, true }, "worker"},
		"frozen home":      {func(w *world) { w.homeWait, w.frozen = 50, true }, "server"},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			row.change(w)
			first, began := w.read(t), time.Now()
			if second := w.read(t); first.Node != row.want || second.Node != row.want || time.Since(began) > probeEvery {
				t.Errorf("%s: the reads ran on %s, and on %s after %v", name, first.Node, second.Node, time.Since(began))
			}
		})
	}
}

func TestReturnedReadTriesAgainOrFallsBack(t *testing.T) {
	for status, want := range map[messages.ReadOutcome_Status]struct {
		slots  []string
		reason messages.ReadFallback
		err    error
	}{
		messages.ReadOutcome_BUSY:     {slots: []string{"near", "home", "near", "home"}},
		messages.ReadOutcome_REFUSED:  {slots: []string{"near", "home"}, reason: messages.ReadFallback_FALLBACK_NO_WORKER},
		messages.ReadOutcome_OUTDATED: {slots: []string{"near", "near", "near"}, reason: messages.ReadFallback_FALLBACK_OUTDATED},
		messages.ReadOutcome_FULL:     {slots: []string{"near"}, err: messages.Exhausted},
	} {
		inWorld(t, func(t *testing.T, w *world) {
			var slots []string
			w.run = func(_ context.Context, m *messages.SlotRead, _ Querier) (*messages.ReadOutcome, error) {
				if slots = append(slots, m.Start.Slot); len(slots) == 4 {
					return &messages.ReadOutcome{}, nil
				}
				return &messages.ReadOutcome{Status: status}, nil
			}
			if reason, err := w.Read(t.Context(), w.call()); reason != want.reason || !errors.Is(err, want.err) || !slices.Equal(slots, want.slots) {
				t.Errorf("%v: tried %v, and ended with %v, %v", status, slots, reason, err)
			}
		})
	}
}

func TestOnlyTheNodeOfAnOpenReadMayQueryItsActor(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.homeWait = 50
		w.run = func(ctx context.Context, m *messages.SlotRead, query Querier) (*messages.ReadOutcome, error) {
			time.Sleep(time.Minute) // the node responds to its probes meanwhile
			w.committed.Store(3)
			q := &messages.OpenReadQuery{Call: m.Start.Call}
			if _, err := w.Service.Query(ctx, "other", q); err == nil {
				t.Error("another node could query the actor")
			}
			response, err := query(ctx, q)
			if err != nil {
				return nil, err
			}
			return &messages.ReadOutcome{Result: response.Read.Actors[0].State}, ctx.Err()
		}
		call := w.read(t)
		if _, err := w.Service.Query(t.Context(), "worker", &messages.OpenReadQuery{Call: call.Id}); err == nil || string(call.Result) != "3" || call.Node != "worker" {
			t.Errorf("the read ended as %v, and a later query with %v", call, err)
		}
	})
}

func TestOpenReadsAddToTheBacklog(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.run = func(context.Context, *messages.SlotRead, Querier) (*messages.ReadOutcome, error) {
			time.Sleep(time.Minute)
			return &messages.ReadOutcome{}, nil
		}
		var reads sync.WaitGroup
		for range 10 {
			reads.Go(func() { w.read(t) })
		}
		time.Sleep(time.Second)
		servers, all := []messages.NodeID{"server"}, []*messages.Backlog{{Processor: "other"}, {Processor: "p", Running: 1}}
		if AddBacklogs(all, w.Backlogs(t.Context(), servers)); all[0].Running != 0 || all[1].Running != 3 || all[1].Runnable != 8 || all[1].MeanRunTime == 0 {
			t.Errorf("got %v", all)
		}
		if reads.Wait(); len(w.Backlogs(t.Context(), servers)) > 0 {
			t.Error("completed reads are still counted")
		}
	})
}
