package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/shardquery"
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
	synctest.Test(t, func(t *testing.T) {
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
	})
}

func redirectTo(leader messages.NodeID) error {
	err := messages.Errorf(messages.NotLeader, "ask", "", "not the leader")
	err.Leader = leader
	return err
}

func TestOrderInWhichNodesAreTried(t *testing.T) {
	type responses = map[messages.NodeID]error // other nodes succeed
	unavailable := messages.Errorf(messages.Unavailable, "ask", "", "stopping")
	unavailable.Leader = "n2"
	for name, test := range map[string]struct {
		from, cached messages.NodeID // n0 leads, and n3 has no replica
		responses    responses
		want         string
	}{
		"each replica in turn":       {"n3", "", responses{"n0": peer.ErrNotSent, "n1": peer.ErrNotSent}, "n0@0s n1@5ms n2@15ms"},
		"the cached leader first":    {"n3", "n2", nil, "n2@0s"},
		"a failed one only once":     {"n3", "n2", responses{"n2": peer.ErrNotSent, "n0": peer.ErrNotSent}, "n2@0s n0@5ms n1@15ms"},
		"the local replica's leader": {"n1", "n2", responses{"n0": peer.ErrNotSent}, "n0@0s n0@5ms n0@15ms n1@35ms"},
		"a redirect":                 {"n3", "", responses{"n0": redirectTo("n2")}, "n0@0s n2@0s"},
		"another error's leader":     {"n3", "", responses{"n0": unavailable}, "n0@0s n1@5ms"},
		"a redirect to itself":       {"n3", "", responses{"n0": redirectTo("n0")}, "n0@0s n0@5ms n0@15ms n0@35ms n0@55ms n0@75ms n0@95ms n0@115ms n0@135ms"},
		"a cycle of redirects":       {"n3", "", responses{"n0": redirectTo("n1"), "n1": redirectTo("n0")}, "n0@0s n1@0s n0@0s n1@0s n0@5ms n1@5ms n0@5ms n1@5ms n0@15ms"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newWorld(t, 3, 1).nodes[test.from].router
			if test.cached != "" {
				r.leaders.set(1, test.cached)
			}
			var tries timeline
			err := r.route(within(t, time.Minute), task{group: 1, again: true, limit: answerLimit}, func(_ context.Context, to messages.NodeID) error {
				if tries.add(string(to) + "@"); len(tries.events) == 9 {
					return nil
				}
				return test.responses[to]
			})
			wantError(t, name, err, nil)
			equal(t, name, tries.String(), test.want)
		})
	}
}

func TestRetriesSlowDownOnceAFailoverIsOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tries timeline
		err := newWorld(t, 1, 0).nodes["n0"].router.route(within(t, 700*time.Millisecond), task{limit: answerLimit}, func(context.Context, messages.NodeID) error {
			tries.add("")
			return peer.ErrNotSent
		})
		if !errors.Is(err, messages.Deadline) || !strings.HasSuffix(tries.String(), "275ms 295ms 315ms 355ms 435ms 535ms 635ms") {
			t.Errorf("got %v after tries at %v", err, &tries)
		}
	})
}

func TestWhichErrorsAreRetried(t *testing.T) {
	for _, test := range []struct{ fault, repeatable, other error }{
		{peer.ErrNotSent, nil, nil},
		{messages.NotLeader, nil, nil},
		{messages.Unavailable, nil, messages.Unavailable},
		{messages.Deadline, nil, messages.Unavailable},
		{context.DeadlineExceeded, nil, messages.Unavailable},
		{context.Canceled, nil, messages.Unavailable},
		{messages.Denied, messages.Denied, messages.Denied},
		{shardquery.Outdated("shop", 3), messages.Unavailable, messages.Unavailable},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newWorld(t, 1, 0).nodes["n0"].router
			for again, want := range map[bool]error{true: test.repeatable, false: test.other} {
				next := test.fault
				err := r.route(within(t, time.Minute), task{again: again, limit: answerLimit}, func(context.Context, messages.NodeID) (err error) {
					err, next = next, nil
					return err
				})
				wantError(t, fmt.Sprintf("%v, repeatable: %t", test.fault, again), err, want)
			}
		})
	}
}

func TestTimeoutsExplainThemselves(t *testing.T) {
	silent := func(ctx context.Context, _ messages.NodeID) error { <-ctx.Done(); return ctx.Err() }
	late := func(ctx context.Context, _ messages.NodeID) error { <-ctx.Done(); return nil }
	refused := func(context.Context, messages.NodeID) error { return peer.ErrNotSent }
	for name, test := range map[string]struct {
		replicas     int // n0 knows the leader only if it has a replica
		leader       messages.NodeID
		timeout      time.Duration
		try          func(context.Context, messages.NodeID) error
		want         error
		with, absent string
	}{
		"silent node":    {1, "n0", time.Minute, silent, messages.Unavailable, "did not respond within 7s", "timed out"},
		"late success":   {1, "n0", time.Minute, late, nil, "", "timed out"},
		"slow leader":    {1, "n0", time.Second, silent, messages.Deadline, "safe to retry", "without a leader"},
		"no leader":      {1, "", time.Second, silent, messages.Deadline, "without a leader", "last error"},
		"failing leader": {1, "n0", time.Second, refused, messages.Deadline, "without a leader", "did not respond"},
		"no placement":   {0, "", time.Second, nil, messages.Deadline, "which nodes store the data", "outcome is unknown"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, test.replicas, 1)
			r := w.nodes["n0"].router
			w.leader, r.config.MinTimeout = test.leader, 7*time.Second
			err := r.route(within(t, test.timeout), task{limit: answerLimit}, test.try)
			if text := fmt.Sprint(err); !errors.Is(err, test.want) || !strings.Contains(text, test.with) || strings.Contains(text, test.absent) {
				t.Errorf("%s: got %v", name, err)
			}
		})
	}
}

func TestOnlyLeadersAreCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t, 2, 1), within(t, time.Minute)
		r := w.nodes["n2"].router
		wantLeader := func(when string, want messages.NodeID) {
			t.Helper()
			for _, find := range []func(messages.GroupID) (messages.NodeID, bool){r.Leader, r.knownLeader} {
				got, _ := find(1)
				equal(t, when, got, want)
			}
		}
		wantError(t, "query", errorOf(r.Query(ctx, &messages.QueryRequest{Group: 1})), nil)
		wantLeader("after a query to any replica", "")
		response, err := r.QueryLeader(ctx, &messages.QueryRequest{Group: 1})
		wantError(t, "query", err, nil)
		equal(t, "responding node", response.GetCall().GetNode(), "n0")
		r.leaders.set(2, "n1")
		r.leaders.forget(1, "n1")
		wantLeader("after a query to the leader", "n0")
		w.leader, w.nodes["n2"].replica = "", true
		wantLeader("while the local replica knows none", "n0")
		w.leader = "n1"
		wantLeader("once it knows one", "n1")
	})
}

// fixedResponse responds to every request in the same way.
type fixedResponse struct {
	body []byte
	err  error
}

func (p fixedResponse) Request(context.Context, messages.NodeID, peer.Kind, []byte) ([]byte, error) {
	return p.body, p.err
}

func (p fixedResponse) Requests(_ context.Context, _ messages.NodeID, _ peer.Kind, bodies [][]byte, respond func(int, []byte, error)) {
	for i := range bodies {
		respond(i, p.body, p.err)
	}
}

// callTogether sends one call with Calls, and returns its error.
func callTogether(ctx context.Context, r *Router, m *messages.Enqueue) error {
	result := errors.New("the call got no response")
	r.Calls(ctx, []*messages.Enqueue{m}, func(_ int, _ *messages.CallResponse, err error) { result = err })
	return result
}

func TestRequestsUseAPeerOnlyForARemoteLeaderAndReportItsFailure(t *testing.T) {
	for _, test := range []struct {
		from  messages.NodeID
		peers Peers
		want  string
	}{
		{"n0", nil, "<nil>"},
		{"n1", fixedResponse{err: errInjected}, errInjected.Error()},
		{"n1", fixedResponse{body: []byte{0xff}}, "cannot decode"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, id, ctx := newWorld(t, 1, 1), togetherID(1), within(t, time.Minute)
			r := w.nodes[test.from].router
			w.ended[id], r.config.Peers = true, test.peers
			r.config.Poll = func(context.Context, *messages.PollRequest) (*messages.PollResponse, error) { return nil, nil }
			r.leaders.set(1, "n0")
			_, _, proposed := r.Propose(ctx, 1, &messages.Tick{})
			for name, err := range map[string]error{
				"Propose":         proposed,
				"Call":            errorOf(r.Call(ctx, &messages.Enqueue{Id: id.Bytes()})),
				"Calls":           callTogether(ctx, r, &messages.Enqueue{Id: id.Bytes()}),
				"Await":           errorOf(r.Await(ctx, id)),
				"AwaitSome":       errorOf(r.AwaitSome(ctx, &messages.AwaitSomeRequest{First: id.Bytes()})),
				"ReadIndex":       errorOf(r.ReadIndex(ctx, 1)),
				"Query":           errorOf(r.Query(ctx, &messages.QueryRequest{Group: 1})),
				"QueryLeader":     errorOf(r.QueryLeader(ctx, &messages.QueryRequest{Group: 1})),
				"Poll":            errorOf(r.Poll(ctx, &messages.PollRequest{Group: 1})),
				"Servers":         errorOf(r.Servers(ctx, 1)),
				"FetchPlacements": errorOf(r.FetchPlacements(ctx)),
				"Hosted":          errorOf(r.Hosted(ctx, "n0", 1)),
			} {
				if !strings.Contains(fmt.Sprint(err), test.want) {
					t.Errorf("%s from %s: got %v, want %s", name, test.from, err, test.want)
				}
			}
		})
	}
}

func TestMessageThatIsNoCommandIsNotProposed(t *testing.T) {
	w := newWorld(t, 1, 0)
	if _, _, err := w.nodes["n0"].router.Propose(t.Context(), 1, &messages.NodeInfo{}); err == nil || len(w.bodies()) > 0 {
		t.Errorf("got %v after %d entries", err, len(w.bodies()))
	}
}

func TestLocalQueryFallsBackOnlyIfAnotherReplicaCanHelp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, test := range map[string]struct {
			ctx         context.Context
			leader      messages.NodeID
			local, want error
		}{
			"invalid query":    {within(t, time.Minute), "n0", messages.Invalid, messages.Invalid},
			"outdated stamp":   {within(t, time.Minute), "n0", shardquery.Outdated("shop", 3), messages.Unavailable},
			"needs the leader": {within(t, time.Minute), "n0", messages.NotLeader, nil},
			"isolated replica": {within(t, time.Minute), "", messages.Invalid, nil},
			"cancelled":        {cancelled(), "n0", context.Canceled, context.Canceled},
		} {
			w := newWorld(t, 2, 0)
			w.leader = test.leader
			r := w.nodes["n1"].router
			r.config.Query = func(context.Context, *messages.QueryRequest) (*messages.QueryResponse, error) { return nil, test.local }
			wantError(t, name, errorOf(r.Query(test.ctx, &messages.QueryRequest{Group: 1})), test.want)
		}
	})
}

func TestCallsAreNotRepeatedAfterTheirDeadline(t *testing.T) {
	for from, want := range map[messages.NodeID]error{"n0": context.DeadlineExceeded, "n1": messages.Deadline} {
		synctest.Test(t, func(t *testing.T) {
			w, m := newWorld(t, 2, 0), &messages.Enqueue{Id: togetherID(1).Bytes()}
			r := w.nodes[from].router
			w.stuck = "n0"
			wantError(t, string(from), callTogether(within(t, time.Second), r, m), want)
			w.stuck, w.ended[togetherID(1)] = "", true
			wantError(t, "a result that arrives too late", callTogether(cancelled(), r, m), nil)
		})
	}
}

func TestEachOutageOfAGroupGetsAGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var u unserved
		for range 2 {
			equal(t, "at first", u.long(1, "no quorum"), false)
			time.Sleep(unservedPatience)
			equal(t, "at the limit", u.long(1, "no quorum"), false)
			time.Sleep(time.Nanosecond)
			equal(t, "after the limit", u.long(1, "no quorum"), true)
			equal(t, "after the outage", u.long(1, ""), false)
		}
		e, _ := errors.AsType[*messages.Error](task{}.unserved("no quorum", ""))
		equal(t, "retry after", e.RetryAfter, unservedPatience)
	})
}

func TestAnyRemainingReplicaServesAQueryWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := NewRouter(RouterConfig{Local: noReplicas{}, Placement: func(messages.GroupID) []messages.NodeID { return []messages.NodeID{"a", "b", "c"} },
			Unserved: func(messages.GroupID) (why, remedy string) { return "no quorum", "" }})
		for _, c := range []struct {
			remaining messages.NodeID
			want      error
		}{{"", messages.Unavailable}, {"c", nil}} { // the first case uses up the grace period
			err := r.route(within(t, time.Minute), task{group: 1, again: true, any: true, limit: answerLimit}, func(_ context.Context, to messages.NodeID) error {
				if to != c.remaining {
					return peer.ErrNotSent
				}
				return nil
			})
			if !errors.Is(err, c.want) {
				t.Errorf("with the replica %q, got %v, want %v", c.remaining, err, c.want)
			}
		}
	})
}

type noReplicas struct{}

func (noReplicas) Group(messages.GroupID) (Group, bool) { return nil, false }
