package api_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/apps"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// sendNaming sends a request. Its summary marks the results that name a shard with "@", and it returns those shards.
func (s shardedShop) sendNaming(m *messages.SendRequest) (summary string, shards []string) {
	s.T.Helper()
	response, err := s.Tasks.Send(s.Within(), connect.NewRequest(m))
	if err != nil {
		s.T.Fatal(err)
	}
	words := strings.Fields(sendSummary(response.Msg.Results))
	for i, r := range response.Msg.Results {
		if r.Shard != "" {
			words[i], shards = words[i]+"@", append(shards, r.Shard)
		}
	}
	return strings.Join(words, " "), slices.Compact(shards)
}

// cartItems returns a call for an actor of each of some partitions.
func cartItems(prefix string, owners ...messages.GroupID) (items []*messages.SendItem) {
	for i, owner := range owners {
		items = append(items, runItem("shop.Cart.add", fmt.Sprint(prefix, i), fmt.Sprintf("[%q]", actorAt(owner))))
	}
	return items
}

func TestALostShardDelaysOnlyItsOwnItemsOfALane(t *testing.T) {
	for _, c := range []struct {
		isKnown        bool
		plain, byShard string
	}{
		{true, "new UNAVAILABLE@ skipped skipped", "duplicate UNAVAILABLE@ new UNAVAILABLE@"},
		{false, "new UNAVAILABLE@ UNAVAILABLE UNAVAILABLE", "duplicate UNAVAILABLE@ duplicate UNAVAILABLE@"},
	} {
		s := newShardedCarts(t, 3)
		s.Lose(3, c.isKnown)
		items := cartItems("first", 2, 3, 2, 3)
		if got, _ := s.sendNaming(&messages.SendRequest{Items: items}); got != c.plain {
			t.Errorf("without byShard, got %s, want %s", got, c.plain)
		}
		got, parked := s.sendNaming(&messages.SendRequest{Items: items, ByShard: true})
		if got != c.byShard || len(parked) != 1 {
			t.Fatalf("with byShard, got %s for the shards %q, want %s", got, parked, c.byShard)
		}
		s.Restore(3)
		later := cartItems("later", 3, 2, 3)
		if got, again := s.sendNaming(&messages.SendRequest{Items: later, ParkedShards: parked}); got != "skipped@ new skipped@" || !slices.Equal(again, parked) {
			t.Errorf("behind the parked shard, got %s for the shards %q", got, again)
		}
		if got, _ := s.sendNaming(&messages.SendRequest{Items: []*messages.SendItem{items[1], items[3], later[0], later[2]}, ByShard: true}); got != "new new new new" {
			t.Errorf("the parked items are %s", got)
		}
	}
}

func TestNoItemOvertakesAParkedOneOfAnEarlierRoute(t *testing.T) {
	s := newShardedCarts(t, 1)
	s.Lose(1, true)
	if got, _ := s.sendNaming(&messages.SendRequest{Items: cartItems("a", 2)}); got != "UNAVAILABLE" {
		t.Errorf("without shards, got %s", got)
	}
	s.Restore(1)
	s.raise()
	s.Lose(3, true)
	_, parked := s.sendNaming(&messages.SendRequest{Items: cartItems("b", 3)})
	s.Restore(3)
	s.sendHome("shop.Cart.add")
	items := append(cartItems("c", 3, 2), runItem("shop.echo", "other lane", "[]"))
	if got, _ := s.sendNaming(&messages.SendRequest{Items: items, ParkedShards: parked}); got != "UNAVAILABLE skipped new" {
		t.Errorf("got %s", got)
	}
	s.expect("Tasks/Send", `{"items": [{"run": {"socket": "shop.echo"}}], "parkedShards": ["3"]}`, 400, "invalid parked shard")
}

// keyAt returns an idempotency key that selects a partition when there are three shards.
func keyAt(partition messages.GroupID) string {
	for i := 0; ; i++ {
		if key := fmt.Sprint("key ", i); shard.ForKey([]uint32{1, 2, 3}, messages.NewCallID(key, 1, 0)) == partition {
			return key
		}
	}
}

func TestTasksWithoutAUsersKeyAvoidALostShard(t *testing.T) {
	s := newShardedShop(t, 3)
	s.Grant("shop", 1)
	s.Lose(3, true)
	for _, c := range []struct{ method, fields string }{
		{"Tasks/Submit", `"socket": "shop.echo"`},
		{"Tasks/Run", `"socket": "shop.echo", "data": "[1]"`},
		{"Tasks/SubmitBatch", `"socket": "shop.echo", "data": ["[1]", "[2]"]`},
		{"Tasks/Submit", `"workflow": "{\"run\": \"shop.echo\"}"`},
	} {
		for range 20 {
			s.expect(c.method, "{"+c.fields+"}", 200)
		}
		s.expect(c.method, fmt.Sprintf(`{%s, "id": %q}`, c.fields, keyAt(3)), 503, `"code":"KEY_IN_LOST_SHARD"`)
	}
	s.Lose(1, true)
	s.expect("Tasks/Submit", `{"socket": "shop.ledger"}`, 503, `"code":"SHARD_LOST"`)
	s.Lose(2, true)
	s.expect("Tasks/Submit", `{"socket": "shop.echo"}`, 503, `"code":"SHARD_LOST"`)
}

func TestAnotherKeyIsNotSuggestedForAnActor(t *testing.T) {
	s := newShardedCarts(t, 3)
	s.Lose(3, true)
	s.expect("Tasks/Submit", fmt.Sprintf(`{"socket": "shop.Cart.add", "data": %q}`, fmt.Sprintf("[%q]", actorAt(3))), 503, `"code":"SHARD_LOST"`)
}

func TestOnlyLateChildrenOfTasksLeaveTheirParentsShard(t *testing.T) {
	s := newShardedCarts(t, 3)
	shardsOf := func(socket string, args *messages.Arguments, first uint32) (shards []uint32) {
		var requests []*messages.Request
		for n := range uint32(shard.LocalRequests) {
			requests = append(requests, &messages.Request{Number: first + n, Target: socket, Arguments: args})
		}
		if err := s.API.Resolve(t.Context(), messages.NewCallID("parent", 2, 0), s.objectID(messages.Kind_KIND_PROCESSOR, "shop"), s.Commit, requests); err != nil {
			t.Fatal(err)
		}
		for _, r := range requests {
			shards = append(shards, r.Partition)
		}
		return slices.Compact(slices.Sorted(slices.Values(shards)))
	}
	const late = shard.LocalRequests + 1
	if got := shardsOf("shop.echo", new(messages.Arguments), 1); !slices.Equal(got, []uint32{2}) {
		t.Errorf("the early children are in %v", got)
	}
	if got := shardsOf("shop.echo", new(messages.Arguments), late); !slices.Contains(got, 2) || !slices.Contains(got, 3) {
		t.Errorf("the late children are in %v", got)
	}
	if got := shardsOf("shop.Cart.add", messages.Only([]byte(`"ann"`)), late); !slices.Equal(got, []uint32{2}) {
		t.Errorf("the late methods leave through %v, so they can overtake each other", got)
	}
	s.Lose(3, true)
	if got := shardsOf("shop.echo", new(messages.Arguments), late); slices.Contains(got, 3) || slices.Contains(got, 0) {
		t.Errorf("without partition 3, the late children are in %v", got)
	}
}

func TestAnAnswerByTagsReachesTheShardsAfterALostHome(t *testing.T) {
	s := newShardedShop(t, 3)
	s.Grant("shop", 1)
	id := s.expect("Tasks/Submit", fmt.Sprintf(`{"socket": "shop.fulfil", "id": %q}`, keyAt(3)), 200)["id"].(string)
	s.Workers.Wait()
	s.Lose(1, true)
	s.expect("Workflows/AnswerSocket", `{"socket": "shop.fulfil", "all": true, "event": "approved", "data": "1"}`, 503)
	s.Workers.Wait()
	s.expect("Tasks/GetCall", fmt.Sprintf(`{"id": %q}`, id), 200, `"state":"finished"`)
}

func TestASocketCanBeReadWithoutAnyReplicaOfAShard(t *testing.T) {
	s := newShardedShop(t, 3)
	s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
		if q.Group == 1 {
			return nil, messages.Errorf(messages.Unavailable, "query", "partition 1", "no replica responds")
		}
		return view, nil
	}
	const request = `{"kind": "KIND_SOCKET", "name": "shop.echo"}`
	s.expect("Objects/Get", request, 503)
	s.Lose(1, true)
	s.expect("Objects/Get", request, 200)
}

func TestSQLReturnsNoTotalWhileAShardIsLost(t *testing.T) {
	s := newLoadedShop(t, 2)
	s.load()
	s.Lose(2, true)
	for statement, want := range map[string]int{
		"select count(*) from call": 503, "select sum(result) from call": 503, "select count(*) from dead": 503, "select count(*) from processor": 200,
	} {
		status, _, text := s.Post("Tables/Select", fmt.Sprintf(`{"statement": %q}`, statement))
		if status != want || want == 503 && !strings.Contains(text, "partition 2 has no quorum") {
			t.Errorf("%s: %d %s", statement, status, text)
		}
	}
}

// A node can need some seconds to learn of an outage, and must not trust the remaining replica meanwhile.
func TestNoResultComesFromTheListOfALostShard(t *testing.T) {
	for _, isKnown := range []bool{true, false} {
		s := newLoadedShop(t, 2)
		s.must("Tasks/Submit", `{"socket": "sample.add_two", "data": "1", "tags": ["user=ann"]}`)
		workflow, err := s.Tasks.Run(s.Within(), connect.NewRequest(&messages.RunRequest{Workflow: `{"run": "sample.emit_one"}`, Data: new("1")}))
		if err != nil {
			t.Fatal(err)
		}
		id, _ := messages.ParseCallID(workflow.Msg.Id)
		other := 3 - id.Partition()
		for _, c := range []struct{ method, request, want string }{
			{"Tables/Select", `{"statement": "select count(*) from call where state = 'queued'"}`, "1"},
			{"Workflows/Evaluate", fmt.Sprintf(`{"id": %q, "listVariables": true}`, id), "input"},
			{"Tasks/CancelCalls", `{"tags": ["user=nobody"]}`, "{}"},
			{"Tasks/CancelCalls", `{"tags": ["user=ann"]}`, "cancelled"},
		} {
			s.Lose(other, isKnown)
			if status, _, text := s.Post(c.method, c.request); status != 503 || !strings.Contains(text, "has no quorum") {
				t.Errorf("%s %s, with a known outage %t: %d %s", c.method, c.request, isKnown, status, text)
			}
			s.must("Tasks/ListCalls", "{}")
			s.Restore(other)
			if text := s.must(c.method, c.request); !strings.Contains(text, c.want) {
				t.Errorf("%s %s after the outage: %s", c.method, c.request, text)
			}
		}
	}
}

func TestStoredValuesAreReviewedOnlyOnCurrentReplicas(t *testing.T) {
	s := newShardedShop(t, 3)
	s.expect("Tasks/Submit", fmt.Sprintf(`{"socket": "shop.echo", "data": "[1]", "id": %q}`, keyAt(3)), 200)
	review := apps.Review{Values: &messages.ValueHistory{Review: &messages.ValueReview{Before: s.Functions[:1], After: []*messages.Function{{Name: "echo"}}}}}
	_ = s.View(t.Context(), func(view kv.View, _ uint64) error {
		review.Processor, _ = model.Get(view, messages.Kind_KIND_PROCESSOR, "shop")
		return nil
	})
	s.Lose(3, true)
	if err := s.API.ReviewManifest(t.Context(), review); !errors.Is(err, messages.Unavailable) {
		t.Errorf("without the call's shard, the review returns %v", err)
	}
	s.Restore(3)
	s.OnQuery = func(q *messages.QueryRequest, view kv.View) (kv.View, error) {
		if q.Index == 0 { // a replica that is far behind may respond
			return kv.NewMap(), nil
		}
		return view, nil
	}
	_ = s.API.ReviewManifest(t.Context(), review) // the model has staged no such review
	if verdict, _ := s.Proposed[len(s.Proposed)-1].(*messages.ReviewManifest); !strings.Contains(verdict.GetRefusal().String(), "it affects the queued call") {
		t.Errorf("the verdict is %v", verdict)
	}
}

// submitWorkflow submits a workflow, and returns its ID and the other partition of two.
func submitWorkflow(t *testing.T, s loadedShop, document string) (string, messages.GroupID) {
	t.Helper()
	sent, err := s.Tasks.Submit(s.Within(), connect.NewRequest(&messages.RunRequest{Workflow: document, Data: new("[1]")}))
	if err != nil {
		t.Fatal(err)
	}
	id, _ := messages.ParseCallID(sent.Msg.Id)
	return sent.Msg.Id, 3 - id.Partition()
}

func TestAListReportsAnOutageThatTheNodeHasNotNoticed(t *testing.T) {
	s := newLoadedShop(t, 2)
	s.Lose(2, false)
	list, err := s.Tasks.ListCalls(s.Within(), connect.NewRequest(&messages.ListCallsRequest{}))
	if err != nil {
		t.Fatal(err)
	}
	if asOf := list.Msg.AsOf; len(asOf) != 2 || asOf[0].Index == 0 || asOf[1].Index != 0 {
		t.Errorf("the list is as of %v, want an index only for partition 1", asOf)
	}
}

func TestAWorkflowsTreeHasANoticeWhileAShardIsLost(t *testing.T) {
	// The tree of a running map comes from a list, which finds an outage before the node does.
	for document, isKnown := range map[string]bool{`{"event": "a"}`: true, `{"map": {"event": "a"}}`: false} {
		s := newLoadedShop(t, 2)
		id, other := submitWorkflow(t, s, document)
		request, notice := fmt.Sprintf(`{"id": %q}`, id), other.Name()+" has no quorum, so its latest calls may be missing"
		if text := s.must("Workflows/Get", request); strings.Contains(text, "quorum") {
			t.Errorf("%s before the outage: %s", document, text)
		}
		s.Lose(other, isKnown)
		if text := s.must("Workflows/Get", request); strings.Count(text, notice) != 1 {
			t.Errorf("%s during the outage: %s", document, text)
		}
	}
}

// A lost shard may have a step, or a nested workflow that waits for an event.
func TestWorkflowRequestsFailIfALostShardCouldChangeTheirOutcome(t *testing.T) {
	for _, isKnown := range []bool{true, false} {
		s := newLoadedShop(t, 2)
		id, other := submitWorkflow(t, s, `{"pipeline": [{"event": "now"}, {"event": "later"}, {"event": "last"}]}`)
		for _, c := range []struct {
			method, fields string
			during, after  int
		}{
			{"Workflows/Get", `"steps": true`, 503, 200},
			{"Workflows/GetQuestion", `"event": "later"`, 503, 400},
			{"Workflows/GetQuestion", `"event": "now"`, 200, 200},
			{"Workflows/Answer", `"event": "last", "data": "1"`, 503, 200},
			{"Workflows/Answer", `"event": "now", "data": "1"`, 200, 0},
		} {
			request := fmt.Sprintf(`{"id": %q, %s}`, id, c.fields)
			s.Lose(other, isKnown)
			if status, _, text := s.Post(c.method, request); status != c.during || status == 503 && !strings.Contains(text, "has no quorum") {
				t.Errorf("%s %s, with a known outage %t: %d %s", c.method, c.fields, isKnown, status, text)
			}
			if s.Restore(other); c.after == 0 {
				continue
			}
			if status, _, text := s.Post(c.method, request); status != c.after {
				t.Errorf("%s %s after the outage: %d %s", c.method, c.fields, status, text)
			}
		}
	}
}
