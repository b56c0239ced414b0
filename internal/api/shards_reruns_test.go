package api_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// planningShop is a shop whose function echo has a mailbox key, and returns workflows.
type planningShop struct {
	shardedShop
	entries *atomic.Int32           // the calls of ledger
	broken  *atomic.Pointer[string] // the function that fails
}

// entryAndApproval has a step that finishes, one that can fail, and a wait.
func entryAndApproval(string) string {
	return `{"pipeline": [{"run": "shop.ledger", "args": [1]}, "shop.fails", {"event": "approved"}]}`
}

// newPlanningShop serves a shop in which echo returns the workflow that plan has for its argument.
func newPlanningShop(t *testing.T, shards int, plan func(argument string) string) planningShop {
	letHomeOwnKeys(t)
	conditions.Skip(t, "the ID of a leader depends on the time of its relay", conditions.Downtime)
	s := planningShop{newShardedShop(t, shards), new(atomic.Int32), new(atomic.Pointer[string])}
	s.breakOnly("fails")
	s.Finish = func(start *messages.Start, done *messages.Complete) {
		done.Outcome, done.Failure, done.Result, done.Log = messages.Outcome_OK, nil, []byte("1"), []byte("planned\n")
		switch start.Function {
		case *s.broken.Load():
			done.Outcome, done.Failure, done.Result = messages.Outcome_EXCEPTION, &messages.Failure{Type: "ValueError"}, nil
		case "ledger":
			s.entries.Add(1)
		case "echo":
			argument, _ := strconv.Unquote(string(*start.Arguments.Places()[0]))
			returned, err := s.API.Tree(context.Background(), messages.CallIDFrom(start.Call), []byte(plan(argument)), nil)
			if err != nil {
				t.Error(err)
			}
			command, _ := messages.NewCommand(returned) // it has been checked
			done.Workflow = command.Body
		}
	}
	s.spreadByKey()
	s.Grant("shop", 1)
	return s
}

func (s planningShop) breakOnly(function string) { s.broken.Store(&function) }

func (s planningShop) addShards() {
	s.raise()
	s.Grant("shop", 1)
}

func echoStep(tenant string) string {
	return fmt.Sprintf(`{"run": "shop.echo", "args": [%q], "input": false}`, tenant)
}

func (s planningShop) rerun(id string) string {
	return s.expect("Workflows/Rerun", fmt.Sprintf(`{"id": %q, "key": "after %[1]s"}`, id), 200)["id"].(string)
}

// redrive sends the only dead letter again.
func (s planningShop) redrive() string {
	s.T.Helper()
	letters := s.expect("Tasks/ListDead", `{}`, 200)["letters"].([]any)
	if len(letters) != 1 {
		s.T.Fatalf("got the dead letters %v, want one", letters)
	}
	outcome := s.expect("Tasks/RedriveDead", fmt.Sprintf(`{"ids": [%q]}`, letters[0].(map[string]any)["call"].(map[string]any)["id"]), 200)["redriven"].([]any)[0].(map[string]any)
	if outcome["error"] != nil {
		s.T.Fatalf("the redrive was refused: %v", outcome["error"])
	}
	return outcome["call"].(string)
}

// wantEnd waits for a call's outcome, and checks how often ledger has run.
func (s planningShop) wantEnd(id, outcome string, entries int32) {
	s.T.Helper()
	s.awaitField(id, `"finished":"`)
	s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, id), 200, outcome)
	if n := s.entries.Load(); n != entries {
		s.T.Fatalf("the step that finishes has run %d times, want %d", n, entries)
	}
}

func (s planningShop) awaitApproval(id string) { s.awaitField(id, `"event":"approved"`) }

// awaitField waits until a call's JSON contains a text.
func (s planningShop) awaitField(id, field string) {
	s.T.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		_, _, text := s.Post("Tasks/GetCall", fmt.Sprintf(`{"id": %q, "inner": true}`, id))
		if strings.Contains(text, field) {
			return
		}
		if time.Now().After(deadline) {
			s.T.Fatalf("got the call %s, want one with %s", text, field)
		}
	}
}

func TestARerunReusesTheWorkflowThatARelayedStepHasReturned(t *testing.T) {
	for _, owner := range []messages.GroupID{1, 2, 3} { // the workflow is in only one of them
		s := newPlanningShop(t, 3, entryAndApproval)
		s.wantEnd(s.rerun(s.runTree("a", echoStep(actorAt(owner))).Id), "ValueError", 1)
	}
}

func TestARerunReusesAReturnedWorkflowWhereverItsKeyMoves(t *testing.T) {
	s := newPlanningShop(t, 1, entryAndApproval)
	id := s.runTree("a", echoStep(actorAt(2))).Id
	s.addShards()
	for _, broken := range []string{"fails", "echo", "fails"} {
		s.breakOnly(broken)
		id = s.rerun(id)
		s.wantEnd(id, "ValueError", 1)
	}
	s.sendHome("shop.echo")
	s.breakOnly("")
	id = s.rerun(id)
	s.awaitApproval(id)
	s.expect("Workflows/Answer", fmt.Sprintf(`{"id": %q, "event": "approved"}`, id), 200)
	s.wantEnd(id, `"state":"finished"`, 1)
	calls := s.callsOf("shop.echo", "")
	for _, c := range calls {
		s.expect("Tasks/GetCall", fmt.Sprintf(`{"id": %q}`, c.Id), 200, `"attempt":1`, `"node":"alpha"`, `"mailboxKey":"`+actorAt(2))
		s.expect("Tasks/Logs", fmt.Sprintf(`{"id": %q}`, c.Id), 200, "planned")
	}
	if len(calls) != 5 {
		t.Errorf("got %d calls of echo, want one for each run", len(calls))
	}
}

func TestARedriveResumesAReturnedWorkflowWhereverItsKeyMoves(t *testing.T) {
	s := newPlanningShop(t, 1, entryAndApproval)
	s.wantEnd(s.submitFor(actorAt(2), "a"), "ValueError", 1)
	s.addShards()
	for _, broken := range []string{"echo", "echo", "fails", "echo", "fails"} {
		s.breakOnly(broken)
		s.wantEnd(s.redrive(), "ValueError", 1)
	}
}

func TestACallKeepsItsKeyWhileItsWorkflowResumesInAnotherShard(t *testing.T) {
	for method, outcome := range map[string]string{"Workflows/Answer": `"state":"finished"`, "Tasks/CancelCall": `"state":"cancelled"`} {
		s := newPlanningShop(t, 1, entryAndApproval)
		s.wantEnd(s.submitFor(actorAt(2), "a"), "ValueError", 1)
		s.addShards()
		s.breakOnly("")
		first := s.redrive()
		s.awaitApproval(first)
		second := s.submitFor(actorAt(2), "b")
		if why := s.Explain(second); why.Cause != "key_limit" {
			t.Errorf("the key's next call waits because of %v, want the key's limit", why)
		}
		s.breakOnly("echo")
		s.expect(method, fmt.Sprintf(`{"id": %q%s}`, first, map[string]string{"Workflows/Answer": `, "event": "approved"`}[method]), 200)
		s.wantEnd(first, outcome, 1)
		s.wantEnd(second, "ValueError", 1)
	}
}

func TestAWorkflowResumesInItsShardWithinTheDeadlineOfAnOrderedCall(t *testing.T) {
	s := newPlanningShop(t, 3, entryAndApproval)
	s.wantEnd(s.submitFor(actorAt(2), "a"), "ValueError", 1)
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_SOCKET, Name: "shop.echo", Fields: []string{"socket.per", "socket.key_concurrency", "socket.ordered", "socket.deadline"},
		Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{Ordered: true, Deadline: new(time.Hour.Milliseconds())}}}})
	s.breakOnly("")
	first := s.redrive()
	s.awaitApproval(first)
	second := s.submitFor(actorAt(2), "b")
	if why := s.Explain(second); why.Cause != "ordered" {
		t.Errorf("the next call waits because of %v, want the order", why)
	}
	for _, c := range s.callsOf("shop.echo", "") {
		if c.State == "running" && (partitionOf(c.Id) != 2 || c.DeadlineAt == 0 || c.DeadlineAt >= c.Received+time.Hour.Microseconds()) {
			t.Errorf("got the call %v, want one in partition 2 whose deadline has started before its relay", c)
		}
	}
	s.breakOnly("echo")
	s.expect("Workflows/Answer", fmt.Sprintf(`{"id": %q, "event": "approved"}`, first), 200)
	s.wantEnd(second, "ValueError", 1)
}

// Each round ends with a call for the next key, so that some of these calls are relayed.
func TestALoopOverMailboxKeysHasTheSameRoundsWithShards(t *testing.T) {
	const rounds = 6
	page := func(argument string) string {
		n, _ := strconv.Atoi(argument)
		if n == rounds {
			return entryAndApproval("")
		}
		return fmt.Sprintf(`{"pipeline": [{"run": "shop.ledger", "args": [1]}, %s]}`, echoStep(strconv.Itoa(n+1)))
	}
	for _, shards := range []int{1, 3} {
		s := newPlanningShop(t, shards, page)
		s.wantEnd(s.submitFor("1", "a"), "ValueError", rounds)
		if shards == 1 {
			s.addShards()
		}
		s.breakOnly("")
		id := s.redrive()
		s.awaitApproval(id)
		if listed, _ := s.expect("Mailboxes/List", `{"socket": "shop.echo"}`, 200)["mailboxes"].([]any); len(listed) != 1 {
			t.Errorf("got the busy keys %v, want only that of the first call", listed)
		}
		s.expect("Workflows/Answer", fmt.Sprintf(`{"id": %q, "event": "approved"}`, id), 200)
		s.wantEnd(id, `"state":"finished"`, rounds)
	}
}
