package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// letHomeOwnKeys exempts a test from the condition Sharded, under which actorAt would find no key for home.
func letHomeOwnKeys(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	avoided := shard.AvoidsHome
	shard.AvoidsHome = false
	t.Cleanup(func() { shard.AvoidsHome = avoided })
}

// spreadByKey gives the socket shop.echo the setting per.
func (s shardedShop) spreadByKey() {
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_SOCKET, Name: "shop.echo", Fields: []string{"socket.per", "socket.key_concurrency"},
		Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{Per: "value", KeyConcurrency: 1}}}})
}

func (s shardedShop) submitFor(tenant, key string) string {
	return s.expect("Tasks/Submit", fmt.Sprintf(`{"socket": "shop.echo", "data": %q, "id": %q}`, fmt.Sprintf("[%q]", tenant), key), 200)["id"].(string)
}

func TestACallGoesToTheOwnerOfItsMailboxKey(t *testing.T) {
	letHomeOwnKeys(t)
	s := newShardedShop(t, 3)
	s.spreadByKey()
	for _, owner := range []messages.GroupID{1, 2, 3} {
		for i := range 4 {
			if id := s.submitFor(actorAt(owner), fmt.Sprint(owner, i)); partitionOf(id) != owner {
				t.Errorf("call %s is not in partition %d", id, owner)
			}
		}
	}
	if listed := s.expect("Mailboxes/List", `{"socket": "shop.echo"}`, 200)["mailboxes"].([]any); len(listed) != 3 {
		t.Errorf("got the mailboxes %v, want one in each shard", listed)
	}
}

func TestABatchForSpreadKeysIsRefusedUnlessAShardHasAcceptedIt(t *testing.T) {
	s := newShardedShop(t, 3)
	var batches []*messages.SendItem
	for i := range 8 {
		batches = append(batches, batchItem("shop.echo", fmt.Sprint(i), "[1]", "[2]"))
	}
	first := sendItems(s.Server, batches...)
	s.spreadByKey()
	for i, again := range sendItems(s.Server, batches...) {
		if !again.Duplicate || again.Id != first[i].Id || len(partitionsOf(first)) < 2 {
			t.Errorf("batch %d is %v, want a duplicate of %s, in one of several shards", i, again, first[i].Id)
		}
	}
	refusal := sendItems(s.Server, batchItem("shop.echo", "new", "[1]", "[2]"))[0].Error
	if refusal.GetCode() != messages.ErrorCode_SPREAD_CLASS || !strings.HasSuffix(refusal.Reason, "so its calls cannot form a batch") {
		t.Errorf("got %v, want the refusal after which clients split a batch", refusal)
	}
}

func TestAHeldBackKeyIsListedExplainedAndEditedWhereItIs(t *testing.T) {
	s, tenant := newShardedShop(t, 1), actorAt(2)
	s.spreadByKey()
	update := func(change string) {
		s.expect("Mailboxes/Update", fmt.Sprintf(`{"socket": "shop.echo", "key": %q, %s}`, tenant, change), 200)
	}
	update(`"paused": true, "rate": "1000/s"`)
	first := s.submitFor(tenant, "first")
	s.raise()
	if again := s.submitFor(tenant, "first"); again != first {
		t.Errorf("the idempotency key of call %s has created %s", first, again)
	}
	second := s.submitFor(tenant, "second")
	if why := s.Explain(second); why.Cause != "moving" || partitionOf(second) != 2 || why.Behind != first || !strings.Contains(why.Text, "--resume") {
		t.Errorf("call %s waits because of %v, want the move to partition 2 behind the paused call", second, why)
	}
	s.expect("Mailboxes/List", fmt.Sprintf(`{"socket": "shop.echo", "key": %q}`, tenant), 200, `"waiting":"2"`, `"paused":true`)
	s.expect("Mailboxes/List", `{"socket": "shop.echo"}`, 200, `"waiting":"2"`, `"paused":true`)
	s.expect("Objects/ListShards", `{"processor": "shop"}`, 200, fmt.Sprintf(`"keyedSockets":[{"heldBack":[%q]`, tenant))

	s.Grant("shop", 1)
	update(`"paused": false`)
	s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, second), 200, `"state":"finished"`)
	s.expect("Mailboxes/List", `{"socket": "shop.echo"}`, 200, `"rate":"1000/s"`)
	if calls := s.callsOf("shop.echo", ""); len(calls) != 2 || slices.ContainsFunc(calls, func(c *messages.CallInfo) bool { return c.State != "finished" }) {
		t.Errorf("got the calls %v, want two finished ones", calls)
	}
}
