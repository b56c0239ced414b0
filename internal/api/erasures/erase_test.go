package erasures

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/erasure"
	"github.com/elasticcode/flow/messages"
)

// slowPartition needs several commands or queries for each request, and logs them with their times.
type slowPartition struct {
	backend.Cluster
	began    time.Time
	latency  time.Duration
	stops    []messages.CallID    // the call at which each EraseCalls stops
	stages   []uint32             // that the queries of a release return
	sent     []uint64             // likewise
	owned    []*messages.Erasable // the calls of any actor
	err      error
	log      []string
	uncached [][]byte
}

func (p *slowPartition) service() *Service {
	p.began = time.Now()
	return New(p, backend.NewReader(p, nil))
}

func (p *slowPartition) note(what ...any) {
	p.log = append(p.log, strings.TrimSpace(fmt.Sprintln(append([]any{time.Since(p.began)}, what...)...)))
	time.Sleep(p.latency)
}

func (p *slowPartition) Propose(_ context.Context, _ messages.GroupID, m proto.Message) (*messages.Reply, *messages.Position, error) {
	reply := new(messages.Reply)
	switch m := m.(type) {
	case *messages.BeginErasure:
		p.note("blank", len(m.Blanked))
	case *messages.EraseRemains:
		p.note("blocks", m.Blocks)
		p.uncached = m.Cached
	case *messages.EraseActor:
		p.note("actor")
	case *messages.EraseCalls:
		if p.note("calls", len(m.Ids)); len(p.stops) > 0 {
			reply.Result, p.stops = &messages.Reply_Call{Call: &messages.CallReply{Call: &messages.Call{Id: p.stops[0].Bytes()}}}, p.stops[1:]
		}
	}
	return reply, nil, p.err
}

func (*slowPartition) ReadIndex(context.Context, messages.GroupID) (uint64, error) { return 1, nil }

func (p *slowPartition) Query(_ context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	if len(q.GetErasable().GetActors()) > 0 {
		return &messages.QueryResponse{Erasable: &messages.ErasablePage{Calls: p.owned}}, nil
	}
	if q.GetRelease() == nil {
		return &messages.QueryResponse{Erasable: &messages.ErasablePage{Blocks: []uint64{7}, Cached: [][]byte{{8}}}}, nil
	}
	p.note()
	response := &messages.QueryResponse{Release: &messages.ReleaseProgress{Stage: p.stages[0], Sent: p.sent}}
	p.stages = p.stages[1:]
	return response, nil
}

// planOf selects calls in partition 1. Each list has a call, and then its parents.
func planOf(calls ...[]messages.CallID) *plan {
	s := &plan{Selection: &selection.Selection{Groups: []messages.GroupID{1}, Calls: map[messages.CallID]*messages.Erasable{}}}
	for _, ids := range calls {
		c := new(messages.Erasable)
		for _, parent := range ids[1:] {
			c.Parents = append(c.Parents, parent.Bytes())
		}
		s.Calls[ids[0]] = c
	}
	return s
}

func threeCalls() (a, b, c messages.CallID) {
	a = messages.NewCallID("key", 1, 0)
	return a, a.At(1), a.At(2)
}

func TestAnErasureContinuesWhileItMakesProgress(t *testing.T) {
	type ids = []messages.CallID
	a, b, c := threeCalls()
	for name, test := range map[string]struct {
		partition slowPartition
		log       string
		err       error
	}{
		"one command":          {slowPartition{}, "0s calls 3, 0s blocks [7]", nil},
		"pause without effect": {slowPartition{stops: ids{b, b, c}}, "0s calls 3, 0s calls 2, 20ms calls 2, 20ms calls 1, 20ms blocks [7]", nil},
		"slow progress":        {slowPartition{stops: ids{b, c}, latency: 20 * time.Second}, "0s calls 3, 20s calls 2, 40s calls 1, 1m0s blocks [7]", nil},
		"no progress":          {slowPartition{stops: ids{a}, latency: rpc.Patience - pollInterval}, "0s calls 3", messages.Conflict},
		"outage":               {slowPartition{stops: ids{b}, err: messages.Unavailable}, "0s calls 3", messages.Unavailable},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, selected := test.partition.service(), planOf(ids{a}, ids{b}, ids{c})
			selected.source = live{s}
			err := s.delete(t.Context(), selected)
			if got := strings.Join(test.partition.log, ", "); got != test.log || !errors.Is(err, test.err) {
				t.Errorf("%s: got %q and %v, want %q and %v", name, got, err, test.log, test.err)
			}
		})
	}
	synctest.Test(t, func(t *testing.T) {
		p := &slowPartition{stages: []uint32{erasure.Delivered - 1, erasure.Delivered - 1, erasure.Delivered}}
		if err := (live{p.service()}).AwaitDelivery(t.Context(), 1); err != nil || !slices.Equal(p.log, []string{"0s", "0s", "20ms"}) {
			t.Errorf("the outboxes were polled at %v, with the error %v", p.log, err)
		}
		p = &slowPartition{err: messages.Unavailable}
		if _, err := p.service().begin(t.Context(), new(messages.Erasure), make([]*messages.BlankedAudit, maxBlanked+1)); err == nil || len(p.log) != 1 {
			t.Errorf("after a failed command, got %q and %v", p.log, err)
		}
		// An actor can receive another call after its calls were selected.
		p = &slowPartition{stages: []uint32{erasure.Delivered, erasure.Delivered}, owned: []*messages.Erasable{{Id: b.Bytes(), Ended: true}}}
		s, selected := p.service(), planOf(ids{a})
		selected.source, selected.Actors = live{s}, []*selection.Actor{{Class: &selection.Class{Prefixes: []string{"shop.Cart"}}, ID: "zoe", Found: true}}
		if err := s.delete(t.Context(), selected); err != nil || !slices.Contains(p.log, "0s calls 2") {
			t.Errorf("with a late call, got %q and %v", p.log, err)
		}
	})
}

func TestAnErasureByIndexDeletesEndedCallsBeforeTheirActor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended, reminder, _ := threeCalls()
		p, selected := new(slowPartition), planOf([]messages.CallID{ended}, []messages.CallID{reminder})
		s, processor := p.service(), &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Partition: 1}}}
		selected.Calls[ended].Ended, selected.source, selected.Where = true, live{s}, new(messages.ActorFilter)
		selected.Actors = []*selection.Actor{{Class: &selection.Class{Processor: processor}, Command: new(messages.EraseActor)}}
		err := s.delete(t.Context(), selected)
		if got := strings.Join(p.log, ", "); err != nil || got != "0s calls 1, 0s actor, 0s calls 2, 0s blocks [7]" || len(p.uncached) != 1 {
			t.Errorf("got %q, the cached results %v, and %v", got, p.uncached, err)
		}
	})
}

func TestCallsAreErasedBeforeThoseThatLeadToThem(t *testing.T) {
	type ids = []messages.CallID
	a, b, c := threeCalls()
	repair, other := a.Repaired(), b.Repaired()
	for name, test := range map[string]struct {
		named messages.CallID
		calls []ids
		want  ids // one for each generation
	}{
		"child and grandchild": {a, []ids{{a}, {b, a}, {c, a, b}}, ids{c, b, a}},
		"named original":       {a, []ids{{a}, {repair, a}}, ids{repair, a}},
		"named repair":         {repair, []ids{{a}, {repair, a}}, ids{a, repair}},
		"repair of a child":    {repair, []ids{{a}, {repair, a}, {other, a}}, ids{other, a, repair}},
	} {
		selected := planOf(test.calls...)
		selected.Named = ids{test.named}
		got := slices.DeleteFunc(selected.childrenFirst(), func(generation ids) bool { return len(generation) == 0 })
		if want := slices.Collect(slices.Chunk(test.want, 1)); !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
	selected := planOf(ids{a}, ids{b})
	selected.Calls[a].Redriven = b.Bytes()
	if got := slices.Concat(selected.childrenFirst()...); !slices.Equal(got, ids{b, a}) {
		t.Errorf("got %v, want the redrive %v first", got, b)
	}
	selected.Calls[b].Redriven = a.Bytes() // as in a relay
	for _, want := range []ids{{a, b}, {b, a}} {
		selected.Named = want[1:]
		if got := slices.Concat(selected.childrenFirst()...); !slices.Equal(got, want) {
			t.Errorf("got %v, want the named call %v last", got, want[1])
		}
	}
}

func TestReportsAreSortedAndOmitDeletedSinks(t *testing.T) {
	if err := refusal([]string{"b", "c", "a"}); !strings.Contains(err.Error(), "a, b, c") {
		t.Errorf("got %v", err)
	}
	selected := planOf()
	selected.Calls[messages.CallID{1}] = &messages.Erasable{Sinks: []string{"deleted"}}
	if got := selected.sinks(kv.NewMap()); len(got) > 0 {
		t.Errorf("got %q", got)
	}
}

func TestAnErasureWaitsOnlyForPartitionsThatHavePostponedMessages(t *testing.T) {
	for polls, sent := range map[int][]uint64{1: {0, 0, 9}, 3: {0, 7, 9}} {
		synctest.Test(t, func(t *testing.T) {
			p := &slowPartition{stages: []uint32{erasure.Delivered - 1, erasure.Delivered - 1, erasure.Delivered}, sent: sent}
			if err := (live{p.service()}).AwaitPostponed(t.Context(), 1); err != nil || len(p.log) != polls {
				t.Errorf("with the messages %v, the outbox was polled at %v, with the error %v", sent, p.log, err)
			}
		})
	}
}
