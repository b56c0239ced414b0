package api_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// shardedShop is a shop whose processor has its home in partition 1, and can get three shards.
type shardedShop struct{ shop }

func newShardedShop(t *testing.T, shards int) shardedShop {
	s := shardedShop{shop{apitest.ServeForShards(t)}}
	s.Finish = s.work
	s.Create(&messages.Object{Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	s.deploy("shop", shards)
	return s
}

// deploy creates a processor without slots. Its socket "ledger" stays at home.
func (s shardedShop) deploy(name string, shards int) {
	optional := []*messages.Parameter{{Name: "value", Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD, HasDefault: true}}
	s.Functions = []*messages.Function{{Name: "echo", Parameters: optional}, {Name: "ledger", Parameters: optional}, {Name: "fails", Parameters: optional},
		{Name: "plan"}, {Name: "fulfil", Kind: messages.FunctionKind_FUNCTION_DURABLE}, {Name: "rows", Kind: messages.FunctionKind_FUNCTION_GENERATOR}}
	o := apitest.ProcessorAt(name, "file:///repo")
	p := o.GetProcessor()
	p.Shards, p.Concurrency, p.RequestedPartition = uint32(shards), 3, 1
	s.Create(o)
	for _, f := range s.Functions {
		socket := &messages.Socket{Processor: name, Queue: "q", Function: f.Name, Home: f.Name == "ledger"}
		s.Create(&messages.Object{Name: name + "." + f.Name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: socket}})
	}
}

func (s shardedShop) raise() {
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor.shards"},
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Shards: 3}}}})
}

func (s shardedShop) sendHome(socket string) {
	s.Must(messages.Meta, &messages.Update{Kind: messages.Kind_KIND_SOCKET, Name: socket, Fields: []string{"socket.home"},
		Object: &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{Home: true}}}})
}

func (s shardedShop) objectID(kind messages.Kind, name string) (id string) {
	_ = s.View(context.Background(), func(view kv.View, _ uint64) error { // it cannot fail
		o, _ := model.Get(view, kind, name)
		id = o.GetId()
		return nil
	})
	return id
}

func (s shardedShop) callsOf(socket, tracking string) []*messages.CallInfo {
	s.T.Helper()
	page, err := s.Tasks.ListCalls(s.Within(), connect.NewRequest(&messages.ListCallsRequest{Socket: socket, Tracking: tracking, Rows: 256, Ascend: true}))
	if err != nil {
		s.T.Fatal(err)
	}
	return page.Msg.Calls
}

func (s shardedShop) runTree(key, tree string) *messages.CallInfo {
	s.T.Helper()
	info, err := s.Run(&messages.RunRequest{Id: key, Workflow: tree})
	if err != nil {
		s.T.Fatal(err)
	}
	return info
}

func partitionOf(id string) messages.GroupID {
	parsed, _ := messages.ParseCallID(id) // an invalid ID has partition 0
	return parsed.Partition()
}

func partitionsOf(results []*messages.SendResult) []messages.GroupID {
	seen := map[messages.GroupID]bool{}
	for _, r := range results {
		seen[partitionOf(r.Id)] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

// laneItems returns the items of each kind of lane.
func laneItems(n int) map[string][]*messages.SendItem {
	lanes := map[string][]*messages.SendItem{}
	for i := range n {
		key := fmt.Sprint("key ", i)
		lanes["calls"] = append(lanes["calls"], runItem("shop.echo", key, "[1]"))
		lanes["batches"] = append(lanes["batches"], batchItem("shop.echo", key, "[1]", "[2]"))
		lanes["workflows"] = append(lanes["workflows"], &messages.SendItem{Run: &messages.RunRequest{Workflow: `{"run": "shop.echo"}`, Id: key}})
	}
	return lanes
}

func TestASpreadLaneTakesOneCommandForEachShard(t *testing.T) {
	for name, items := range laneItems(30) {
		t.Run(name, func(t *testing.T) {
			s := newShardedShop(t, 3)
			for _, word := range []string{"new", "duplicate"} {
				results, commands := sendCounting(s.Server, items...)
				shards := partitionsOf(results)
				if got := sendSummary(results); len(shards) < 2 || commands != len(shards) || strings.Count(got, word) != len(items) {
					t.Fatalf("%d commands for the shards %v, want each item %s: %s", commands, shards, word, got)
				}
				for _, partition := range shards {
					wantStoredInOrder(s.Server, slices.DeleteFunc(slices.Clone(results), func(r *messages.SendResult) bool { return partitionOf(r.Id) != partition }))
				}
			}
		})
	}
}

// Clients take the result of a socket's last item for that of all earlier ones.
func TestNoItemOfASpreadLaneSucceedsAfterOneThatMustBeResent(t *testing.T) {
	s := newShardedShop(t, 3)
	sendItems(s.Server, batchItem("shop.echo", "used", "[1]"))
	items := laneItems(20)["calls"]
	got := sendSummary(sendItems(s.Server, slices.Insert(slices.Clone(items), 2, batchItem("shop.echo", "used", "[2]"))...))
	rest, ok := strings.CutPrefix(got, "new new CONFLICT ")
	if !ok || strings.Contains(rest, "new") || !strings.Contains(rest, "UNAVAILABLE") || !strings.Contains(rest, "skipped") {
		t.Fatalf("got %s, want skipped items in the batch's shard, and unavailable ones in the others", got)
	}
	want := "duplicate duplicate " + strings.NewReplacer("UNAVAILABLE", "duplicate", "skipped", "new").Replace(rest)
	if got := sendSummary(sendItems(s.Server, items...)); got != want {
		t.Errorf("the resent items are\n%s, want\n%s", got, want)
	}
}

func TestALaneFollowsAChangedRouteAndKeepsItsKeys(t *testing.T) {
	for name, items := range laneItems(24) {
		t.Run(name, func(t *testing.T) {
			s := newShardedShop(t, 1)
			before := sendItems(s.Server, items[:12]...)
			s.Lag()
			s.raise()
			after := sendItems(s.Server, items...)
			if got, want := sendSummary(after), strings.TrimSpace(strings.Repeat("duplicate ", 12)+strings.Repeat("new ", 12)); got != want || len(partitionsOf(after)) < 2 {
				t.Fatalf("got %s in the shards %v, want %s", got, partitionsOf(after), want)
			}
			s.sendHome("shop.echo")
			for i, again := range sendItems(s.Server, items...) {
				if !again.Duplicate || again.Id != after[i].Id || i < len(before) && again.Id != before[i].Id {
					t.Errorf("item %d is %v, want a duplicate of %s", i, again, after[i].Id)
				}
			}
		})
	}
}

func TestALaneThatHasGoneHomeKeepsItsOrder(t *testing.T) {
	s := newShardedShop(t, 3)
	s.Lag()
	s.sendHome("shop.echo")
	results := sendItems(s.Server, laneItems(20)["calls"]...)
	if got := partitionsOf(results); !slices.Equal(got, []messages.GroupID{1}) {
		t.Fatalf("the calls are in the partitions %v: %s", got, sendSummary(results))
	}
	wantStoredInOrder(s.Server, results)
}

func TestALargeWorkflowFollowsAChangedRoute(t *testing.T) {
	s := newShardedShop(t, 1)
	s.Lag()
	s.raise()
	input := `"` + strings.Repeat("x", 2*messages.MaxInline) + `"`
	sent := s.expect("Tasks/Submit", fmt.Sprintf(`{"workflow": %q, "data": %q, "id": "b"}`, `{"run": "shop.echo"}`, input), 200)["id"].(string)
	s.Grant("shop", 1)
	done, err := s.Tasks.Result(s.Within(), connect.NewRequest(&messages.ResultRequest{Id: sent}))
	if err != nil || done.Msg.GetResult() != input || partitionOf(sent) == 1 {
		t.Errorf("workflow %s has a result of %d bytes, want its input in another shard than home: %v", sent, len(done.Msg.GetResult()), err)
	}
}

func TestAWrapperKeepsItsKeyAcrossARaise(t *testing.T) {
	s := newShardedShop(t, 1)
	var calls, wrappers []*messages.SendItem
	for i := range 8 {
		call := runItem("shop.echo", fmt.Sprint(i), "[1]")
		call.Run.Policy = &messages.StepPolicy{Retries: new(uint32(2))}
		calls = append(calls, call)
		wrappers = append(wrappers, &messages.SendItem{Run: &messages.RunRequest{Workflow: `{"run": "shop.echo", "args": [1], "retries": 2, "input": false}`, Id: call.Run.Id}})
	}
	first := sendItems(s.Server, slices.Concat(calls[:4], wrappers[4:])...)
	s.raise()
	for i, again := range sendItems(s.Server, slices.Concat(wrappers[:4], calls[4:])...) {
		if !again.Duplicate || again.Id != first[i].Id {
			t.Errorf("item %d is %v, want a duplicate of %s", i, again, first[i].Id)
		}
	}
}

func TestStepsRunInTheirWorkflowsShardOrWhereTheirSocketIs(t *testing.T) {
	s := newShardedShop(t, 3)
	s.deploy("other", 3)
	s.Grant("shop", 1)
	s.Grant("other", 1)
	homes, apart := map[messages.GroupID]bool{}, 0
	for i := range 12 {
		run := s.runTree(fmt.Sprint(i), `{"pipeline": [{"run": "shop.echo", "args": [1]}, "shop.ledger", "other.echo", "shop.echo"]}`)
		homes[partitionOf(run.Id)] = true
		for socket, want := range map[string][]messages.GroupID{"shop.echo": {partitionOf(run.Id), partitionOf(run.Id)}, "shop.ledger": {1}} {
			var got []messages.GroupID
			for _, step := range s.callsOf(socket, run.Tracking) {
				got = append(got, partitionOf(step.Id))
			}
			if !slices.Equal(got, want) || run.GetResult() != "1" {
				t.Fatalf("workflow %s is %s, with steps of %s in %v, want %v", run.Id, run.State, socket, got, want)
			}
		}
		if partitionOf(s.callsOf("other.echo", run.Tracking)[0].Id) != partitionOf(run.Id) {
			apart++
		}
	}
	if len(homes) < 2 || apart == 0 {
		t.Errorf("the workflows are in %v, and %d steps of another processor are elsewhere", homes, apart)
	}
}

func TestRerunsReuseResultsInOtherShards(t *testing.T) {
	const tree = `{"pipeline": [{"run": "other.echo", "args": [1]}, "other.echo", "other.echo", "other.echo", "other.echo", "other.fails"]}`
	for name, outer := range map[string]string{"sent": tree, "returned": `{"run": "shop.plan"}`} {
		t.Run(name, func(t *testing.T) {
			s := newShardedShop(t, 3)
			s.deploy("other", 3)
			var echoes atomic.Int32
			s.Finish = func(start *messages.Start, done *messages.Complete) {
				switch start.Function {
				case "echo":
					echoes.Add(1)
				case "plan":
					returned, err := s.API.Tree(context.Background(), messages.CallIDFrom(start.Call), []byte(tree), nil)
					if err != nil {
						t.Error(err)
					}
					command, _ := messages.NewCommand(returned) // it has been checked
					done.Workflow = command.Body
				}
			}
			s.Grant("shop", 1)
			s.Grant("other", 1)
			failed := s.runTree("a", outer)
			again := s.expect("Workflows/Rerun", fmt.Sprintf(`{"id": %q, "key": "b"}`, failed.Id), 200)["id"]
			s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, again), 200, "ValueError")
			if n := echoes.Load(); n != 5 {
				t.Errorf("the first five steps ran %d times", n)
			}
		})
	}
}

func TestAChildWorkflowStaysInItsParentsShard(t *testing.T) {
	s := newShardedShop(t, 3)
	r := &messages.Request{Number: 1, Kind: messages.RequestKind_REQUEST_WORKFLOW, Workflow: []byte(`{"pipeline": ["shop.ledger", "shop.echo"]}`)}
	if err := s.API.Resolve(t.Context(), messages.NewCallID("parent", 3, 0), s.objectID(messages.Kind_KIND_PROCESSOR, "shop"), s.Commit, []*messages.Request{r}); err != nil {
		t.Fatal(err)
	}
	decoded, err := messages.Command{Type: messages.CommandStartWorkflow, Body: r.Workflow}.Decode()
	if err != nil {
		t.Fatal(err, r.Rejected)
	}
	if parts := decoded.(*messages.StartWorkflow).Parts; r.Partition != 3 || parts[1].Partition != 1 || parts[2].Partition != 3 {
		t.Errorf("the workflow is in partition %d, with the parts %v", r.Partition, parts)
	}
}

func TestAnAnswerByTagsReachesEveryShard(t *testing.T) {
	s := newShardedShop(t, 3)
	s.Grant("shop", 1)
	var ids []string
	for i := range 12 {
		ids = append(ids, s.expect("Tasks/Submit", fmt.Sprintf(`{"socket": "shop.fulfil", "id": "%d", "tags": ["kind=order"]}`, i), 200)["id"].(string))
	}
	s.sendHome("shop.fulfil") // its calls stay where they are
	value := `"` + strings.Repeat("x", 2*messages.MaxInline) + `"`
	s.expect("Workflows/AnswerSocket", fmt.Sprintf(`{"socket": "shop.fulfil", "tags": ["kind=order"], "event": "approved", "data": %q}`, value), 200)
	s.Workers.Wait()
	for _, id := range ids {
		s.expect("Tasks/GetCall", fmt.Sprintf(`{"id": %q}`, id), 200, `"state":"finished"`)
	}

	r := &messages.Request{Kind: messages.RequestKind_REQUEST_ANSWER_SOCKET, Target: "shop.fulfil", Event: "approved"}
	err := s.API.Resolve(t.Context(), messages.NewCallID("parent", 3, 0), s.objectID(messages.Kind_KIND_PROCESSOR, "shop"), s.Commit, []*messages.Request{r})
	if err != nil || r.Partition != 1 || !slices.Equal(slices.Sorted(slices.Values(r.Shards)), []byte{2, 3}) {
		t.Errorf("a function's answer is resolved as %v: %v", r, err)
	}
}

func newRelayingShop(t *testing.T) shardedShop {
	conditions.Skip(t, "the ID of a leader depends on the time of its relay", conditions.Downtime)
	s := newShardedShop(t, 3)
	s.Grant("shop", 1)
	return s
}

// relayed submits a workflow with one step, for a socket that goes home before that step begins. It returns the
// workflow and the relayed step.
func (s shardedShop) relayed(socket, options string) (workflow, step string) {
	s.T.Helper()
	tree := fmt.Sprintf(`{"pipeline": [{"event": "go"}, {"run": %q, "input": false%s}]}`, socket, options)
	workflow = s.expect("Tasks/Submit", fmt.Sprintf(`{"workflow": %q, "id": "b"}`, tree), 200)["id"].(string)
	s.sendHome(socket)
	s.expect("Workflows/Answer", fmt.Sprintf(`{"id": %q, "event": "go"}`, workflow), 200)
	s.Workers.Wait()
	listed := s.callsOf(socket, "")
	if len(listed) != 1 {
		s.T.Fatalf("the list has the calls %v, want only the step's leader", listed)
	}
	leader, _ := messages.ParseCallID(listed[0].Id) // the node has formatted it
	stored, err := s.Query(s.Within(), &messages.QueryRequest{Group: uint32(leader.Partition()), Query: &messages.QueryRequest_Call{Call: &messages.CallQuery{Id: leader.Bytes()}}})
	if len(stored.GetCall().GetRelayOf()) == 0 {
		s.T.Fatalf("no step of workflow %s was relayed: %v", workflow, err)
	}
	return workflow, messages.CallIDFrom(stored.Call.RelayOf).String()
}

func TestARelayedDurableCallWorksThroughItsOwnID(t *testing.T) {
	s := newRelayingShop(t)
	workflow, step := s.relayed("shop.fulfil", "")
	id := fmt.Sprintf(`{"id": %q`, step)
	s.expect("Tasks/Explain", id+"}", 200, `"cause":"awaiting"`, step)
	s.expect("Tasks/GetCall", id+"}", 200, `"event":"approved"`)
	s.expect("Journals/Get", id+"}", 200, `"turns":`)
	for _, options := range []string{"", `, "steps": true`} {
		outline := fmt.Sprint(s.expect("Workflows/Get", fmt.Sprintf(`{"id": %q%s}`, workflow, options), 200, "approved"))
		if strings.Contains(outline, step) {
			t.Errorf("the outline shows the follower: %s", outline)
		}
	}
	s.expect("Workflows/Pause", id+"}", 200, `"paused":true`)
	s.expect("Workflows/Resume", id+"}", 200)
	ask := s.expect("Workflows/Ask", id+`, "event": "status"}`, 200)["id"]
	s.expect("Workflows/Answer", id+`, "event": "approved", "data": "7"}`, 200)
	s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, workflow), 200, `"result":"7"`)
	s.expect("Tasks/Result", id+"}", 200, `"result":"7"`)
	s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, ask), 200, messages.FailureUnanswered)
}

func TestARelayedGeneratorHasItsItems(t *testing.T) {
	s := newRelayingShop(t)
	_, step := s.relayed("shop.rows", "")
	s.expect("Generators/Items", fmt.Sprintf(`{"id": %q}`, step), 200, `"1"`, "two", `"ended":true`)
}

func TestAFinishedRelayedStepHasItsProgressAndArtifacts(t *testing.T) {
	s := newRelayingShop(t)
	s.Finish = func(_ *messages.Start, done *messages.Complete) {
		done.Progress, done.Artifacts = &messages.Progress{Message: "halfway"}, []byte(`{"note.txt":null}`)
	}
	_, step := s.relayed("shop.echo", `, "args": [1]`)
	s.expect("Tasks/GetCall", fmt.Sprintf(`{"id": %q, "progress": true}`, step), 200, `"state":"finished"`, "halfway", "note.txt")
}

func TestARelayedStepHasItsLogsAndLargeValues(t *testing.T) {
	s := newRelayingShop(t)
	text := strings.Repeat("x", 2*messages.MaxInline)
	workflow, step := s.relayed("shop.echo", `, "args": ["`+text+`"]`)
	s.expect("Tasks/Logs", fmt.Sprintf(`{"id": %q}`, step), 200, "a line")
	for _, id := range []string{step, workflow} {
		s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, id), 200, text)
	}
}

func TestErasingEitherCallOfARelayErasesBoth(t *testing.T) {
	s := newRelayingShop(t)
	_, step := s.relayed("shop.echo", `, "args": [1]`)
	for _, id := range []string{step, s.callsOf("shop.echo", "")[0].Id} {
		s.expect("Tasks/Erase", fmt.Sprintf(`{"ids": [%q], "reason": "T-1", "dryRun": true}`, id), 200, `"calls":2`)
	}
}

// A task holds a key at home, and blocks on a task in another shard. That one blocks on a call that needs the key.
func TestExplainReportsACycleThroughAKeyAndAnotherShard(t *testing.T) {
	for concurrency, want := range map[int]string{1: "deadlock", 2: "key_limit"} { // with 2, an unrelated holder can end
		s := newShardedShop(t, 3)
		s.Functions = []*messages.Function{{Name: "hold", Parameters: s.Functions[0].Parameters}}
		desk := apitest.ProcessorAt("desk", "file:///repo")
		desk.GetProcessor().Shards, desk.GetProcessor().Concurrency, desk.GetProcessor().RequestedPartition = 3, 9, 1
		s.Create(desk)
		for name, spec := range map[string]*messages.Socket{"book": {Per: "value", KeyConcurrency: int32(concurrency), Home: true}, "check": {}} {
			spec.Processor, spec.Queue, spec.Function = "desk", "q", "hold"
			s.Create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: spec}})
		}
		s.Grant("desk", 3)
		send := func(socket, key string, partition messages.GroupID, parent *messages.Enqueue) *messages.Enqueue {
			id := s.objectID(messages.Kind_KIND_SOCKET, socket)
			e := &messages.Enqueue{Id: messages.NewCallID(key, partition, 0).Bytes(), Socket: id, Arguments: messages.Only([]byte("1"))}
			_ = s.View(context.Background(), func(view kv.View, _ uint64) error { // it cannot fail
				o, _ := model.Get(view, messages.Kind_KIND_SOCKET, id)
				e.Route = shard.Version(model.Route(view, o))
				return nil
			})
			if e.Tracking = e.Id; parent != nil {
				e.Parent, e.Tracking, e.Blocking = parent.Id, parent.Tracking, true
			}
			s.Must(partition, e)
			return e
		}
		holder := send("book", "holder", 1, nil)
		if concurrency == 2 {
			send("book", "unrelated", 1, nil)
		}
		last := send("book", "last", 1, send("check", "child", 2, holder))
		if why := s.Explain(messages.CallIDFrom(last.Id).String()); why.Cause != want {
			t.Errorf("with a concurrency of %d, got %v, want the cause %s", concurrency, why, want)
		}
	}
}

func TestACallIsRerunInAnyShardOfItsSuccessor(t *testing.T) {
	s := newShardedShop(t, 3)
	s.Grant("shop", 1)
	id := s.expect("Tasks/Submit", `{"socket": "shop.fulfil", "id": "b"}`, 200)["id"].(string)
	s.Workers.Wait()
	s.expect("Objects/Delete", `{"kind": "KIND_PROCESSOR", "name": "shop", "force": true}`, 200)
	s.deploy("shop", 3)
	again := s.expect("Workflows/Rerun", fmt.Sprintf(`{"id": %q}`, id), 200)["id"].(string)
	if partitionOf(id) == 1 || partitionOf(again) != partitionOf(id) {
		t.Errorf("call %s was rerun as %s, want both in the same shard, away from home", id, again)
	}
}
