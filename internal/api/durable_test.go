package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/api/tables/sqlite"
	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// shop serves a processor at /shop with an actor, a durable function, a generator and a keyed socket.
type shop struct{ *apitest.Server }

func newShop(t *testing.T) shop {
	s := shop{apitest.Serve(t, func(c *api.Config) { c.SQL = sqlite.Select })}
	function := func(name string, kind messages.FunctionKind, parameters ...string) *messages.Function {
		f := &messages.Function{Name: name, Kind: kind}
		for _, p := range parameters {
			f.Parameters = append(f.Parameters, &messages.Parameter{Name: p, Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD})
		}
		return f
	}
	s.Functions = []*messages.Function{
		function("fulfil", messages.FunctionKind_FUNCTION_DURABLE),
		function("rows", messages.FunctionKind_FUNCTION_GENERATOR),
		function("export", messages.FunctionKind_FUNCTION_PLAIN, "tenant"),
		function("Cart.add", messages.FunctionKind_FUNCTION_METHOD, "actor_id", "sku"),
	}
	s.Finish = s.work
	s.Create(&messages.Object{Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	processor := apitest.ProcessorAt("shop", "file:///repo")
	processor.GetProcessor().Endpoint = "/shop"
	s.Create(processor)
	for _, f := range s.Functions {
		socket := &messages.Socket{Processor: "shop", Queue: "q", Function: f.Name}
		if f.Name == "export" {
			socket.Per, socket.KeyConcurrency = "tenant", 2
		}
		s.Create(&messages.Object{Name: "shop." + f.Name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: socket}})
	}
	s.Grant("shop", 2)
	return s
}

// work simulates the functions. fulfil waits for the event "approved", and returns its answer.
func (s shop) work(start *messages.Start, done *messages.Complete) {
	switch start.Function {
	case "Cart.add":
		last := start.Arguments.Places()[1]
		done.Changes = &messages.Changes{State: fmt.Appendf(nil, `{"sku":%s}`, *last)}
	case "rows":
		s.Change(messages.CallIDFrom(start.Call).Partition(), &messages.AppendItems{Session: start.Session, Slot: start.Slot, Call: start.Call,
			Attempt: start.Attempt, Number: 1, Items: [][]byte{[]byte("1"), []byte(`"two"`)}})
		done.Result, done.Log = []byte("null"), nil
	case "fulfil":
		done.Changes = &messages.Changes{Version: 1}
		inputs := start.Turn.Turn.Inputs
		switch {
		case len(inputs) == 0:
			done.Outcome, done.Changes.Awaits = messages.Outcome_SUSPENDED, []*messages.Awaited{{Event: "approved"}}
		case inputs[0].Error != nil:
			done.Outcome, done.Failure = messages.Outcome_EXCEPTION, inputs[0].Error
		default:
			done.Result = inputs[0].Value
		}
	}
}

// expect sends a request, checks the status and parts of the response, and returns the response.
func (s shop) expect(method, body string, status int, parts ...string) map[string]any {
	s.T.Helper()
	got, response, text := s.Post(method, body)
	s.check(method+" "+body, got, status, strings.ReplaceAll(text, `": `, `":`), parts)
	return response
}

// visit is like expect for a path of the endpoint. headers holds names and values.
func (s shop) visit(method, path, body string, headers []string, status int, parts ...string) string {
	s.T.Helper()
	request, err := http.NewRequestWithContext(s.Within(), method, s.URL+path, strings.NewReader(body))
	if err != nil {
		s.T.Fatal(err)
	}
	for pair := range slices.Chunk(headers, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	got, _, text := s.Send(request)
	s.check(path+" "+body, got, status, text, parts)
	return text
}

func (s shop) check(request string, got, want int, text string, parts []string) {
	s.T.Helper()
	if got != want || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
		s.T.Fatalf("%s: got %d %s, want %d with %q", request, got, text, want, parts)
	}
}

// suspended submits a durable call, and returns its ID once it waits for its event.
func (s shop) suspended() string {
	s.T.Helper()
	id := s.expect("Tasks/Submit", `{"socket": "shop.fulfil"}`, 200)["id"].(string)
	s.Workers.Wait()
	return id
}

func TestDelayedCallsWaitAndInvalidDelaysAreRejected(t *testing.T) {
	conditions.Skip(t, conditions.RefusedByShards, conditions.Sharded)
	s := newShop(t)
	id := s.expect("Tasks/Submit", `{"socket": "shop.export", "data": "1", "delay": 600000}`, 200)["id"]
	s.expect("Tasks/GetCall", fmt.Sprintf(`{"id": %q}`, id), 200, `"held":"delayed"`, `"state":"queued"`)
	id = s.expect("Tasks/SubmitBatch", `{"socket": "shop.export", "data": ["1", "2"], "delay": 600000}`, 200)["first"]
	s.expect("Tasks/Explain", fmt.Sprintf(`{"id": %q}`, id), 200, `"cause":"delayed"`)
	for fields, reason := range map[string]string{
		`"delay": -1`:                         "negative",
		`"delay": 1, "not_before": 1`:         "not both",
		`"delay": "9000000000000000000"`:      "10 years",
		`"not_before": "9000000000000000000"`: "10 years",
		`"delay": 1, "to_gate": true`:         "just one of a call's arguments",
	} {
		s.expect("Tasks/Submit", `{"socket": "shop.export", "named": {"tenant": "1"}, `+fields+`}`, 400, reason)
	}
	s.expect("Tasks/Submit", `{"workflow": "{\"run\": \"shop.rows\"}", "delay": 1}`, 400, "cannot be delayed")
}

func TestOneMailboxCanBePausedAndOverridden(t *testing.T) {
	s := newShop(t)
	s.expect("Mailboxes/Update", `{"socket": "shop.export", "key": "acme", "paused": true, "concurrency": 20}`, 200, `"concurrency":20`, `"paused":true`)
	id := s.expect("Tasks/Submit", `{"socket": "shop.export", "data": "\"acme\""}`, 200)["id"]
	s.expect("Tasks/Run", `{"socket": "shop.export", "data": "\"other\""}`, 200, `"state":"finished"`)
	s.expect("Mailboxes/List", `{"socket": "shop.export"}`, 200, `"key":"acme"`, `"cause":"key_paused"`)
	s.expect("Mailboxes/Update", `{"socket": "shop.export", "key": "acme", "clear": true}`, 200, `"concurrency":2`)
	s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, id), 200, `"state":"finished"`)
	s.expect("Access/ListAudit", `{}`, 200, "mailbox acme")

	s.expect("Mailboxes/List", `{"socket": "shop.rows"}`, 400, "needs a function whose calls are grouped by an argument")
	s.expect("Mailboxes/Update", `{"socket": "shop.export", "key": "acme"}`, 400, "no change")
	s.expect("Mailboxes/Update", `{"socket": "shop.export", "key": "acme", "rate": "fast"}`, 400, "N/s")
	s.expect("Mailboxes/Update", `{"socket": "shop.Cart.add", "key": "ada", "concurrency": 2}`, 400, "only be paused")
}

func TestActorStateCanBeReadEditedAndQueried(t *testing.T) {
	s := newShop(t)
	const ada = `"class": "shop.Cart", "actor_id": "007"`
	s.visit("POST", "/shop/Cart.add?actor_id=007", `{"sku": "tea"}`, nil, 200, `"007"`)
	s.visit("POST", "/shop/Cart.add?actor_id=bob", `["jam"]`, nil, 200, `"bob"`)
	s.visit("POST", "/shop/Cart.add?actor_id=bob&sku=oil", ``, nil, 200, `"bob"`)
	s.visit("POST", "/shop/Cart.add?actor_id=bob", `{"actor_id": "eve", "sku": "tea"}`, nil, 400, "more than once")
	s.expect("Actors/Get", `{`+ada+`}`, 200, "tea")
	s.expect("Actors/List", `{"class": "shop.Cart"}`, 200, `"total":"2"`)
	s.expect("Tables/Select", `{"statement": "select class, actor_id from actor where state ->> 'sku' = 'oil'"}`, 200, `[\"shop.Cart\",\"bob\"]`)
	s.expect("Tables/Select", `{"statement": "select count(*) from actor where actor_id in ('007', 'eve')"}`, 200, `"[1]"`)

	s.expect("Actors/Set", `{`+ada+`, "state": "{\"sku\": \"milk\"}", "expect_tag": "old"}`, 400, "failed_precondition")
	s.expect("Actors/Set", `{`+ada+`, "state": "[]"}`, 400, "JSON object")
	s.expect("Actors/Set", `{`+ada+`, "state": "{\"sku\": \"milk\"}"}`, 200, "milk")
	s.expect("Access/ListAudit", `{}`, 200, "actor Cart 007")
	s.expect("Actors/Delete", `{`+ada+`}`, 200)
	s.expect("Actors/List", `{"class": "shop.Cart"}`, 200, `"total":"1"`)
	s.expect("Actors/List", `{"class": "shop.Kart"}`, 404, "its classes are: Cart")
}

func TestRemovingAClassWithStateNeedsForce(t *testing.T) {
	s := newShop(t)
	s.visit("POST", "/shop/Cart.add?actor_id=ada", `["tea"]`, nil, 200)
	s.expect("Objects/Delete", `{"kind": "KIND_SOCKET", "name": "shop.Cart.add"}`, 200)
	s.expect("Objects/Delete", `{"kind": "KIND_PROCESSOR", "name": "shop"}`, 400, "state of 1 actor")
	withCart := s.Functions
	s.Functions, s.Commit = withCart[:3], strings.Repeat("b", 40)
	s.expect("Objects/Control", `{"processor": "shop", "action": "restart"}`, 400, "removing class Cart", "state of 1 actor")
	document := s.expect("Compose/Export", `{}`, 200)["text"].(string)
	document = strings.Replace(document, "module: pyfi.processors.sample", "module: pyfi.processors.sample\n    branch: dev", 1)
	s.expect("Compose/Apply", fmt.Sprintf(`{"text": %q}`, document), 400, "removing class Cart")
	s.expect("Actors/List", `{"class": "shop.Cart"}`, 200, `"total":"1"`)

	s.expect("Objects/Control", `{"processor": "shop", "action": "restart", "force": true}`, 200)
	s.Functions = withCart
	s.expect("Objects/Control", `{"processor": "shop", "action": "restart"}`, 200)
	s.Create(&messages.Object{Name: "again", Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "shop", Queue: "q", Function: "Cart.add"}}})
	if state := s.expect("Actors/Get", `{"class": "shop.Cart", "actor_id": "ada"}`, 200)["state"]; state != nil && state != "" {
		t.Errorf("the state survived: %v", state)
	}
}

func TestRemovedFunctionRemainsWhileCallsArePinned(t *testing.T) {
	s := newShop(t)
	id := s.suspended()
	s.Functions, s.Commit = slices.Delete(s.Functions, 2, 3), strings.Repeat("b", 40)
	s.expect("Objects/Control", `{"processor": "shop", "action": "restart"}`, 200)
	s.expect("Tasks/Submit", `{"socket": "shop.export", "data": "1"}`, 400, "removed from the code")
	s.expect("Objects/Delete", `{"kind": "KIND_SOCKET", "name": "shop.export"}`, 400, "1 call in progress")
	s.expect("Tasks/CancelCall", fmt.Sprintf(`{"id": %q, "force": true}`, id), 200, `"state":"cancelled"`)
	s.expect("Objects/Delete", `{"kind": "KIND_SOCKET", "name": "shop.export"}`, 200)
}

func TestDurableCallIsAnsweredByPathAndRerun(t *testing.T) {
	s := newShop(t)
	id := s.suspended()
	call := fmt.Sprintf(`{"id": %q}`, id)
	s.expect("Journals/Get", call, 200, `"state":"running"`, `"held":"suspended"`, `"event":"approved"`)
	s.expect("Tasks/Explain", call, 200, `"state":"running"`, `"cause":"awaiting"`)
	s.expect("Tasks/ListCalls", `{"durable": true, "awaiting": true}`, 200, id)
	s.expect("Journals/Upgrade", call, 200)
	s.expect("Workflows/Pause", call, 200, `"paused":true`)
	s.expect("Workflows/Resume", call, 200)
	s.Workers.Wait()
	s.visit("POST", "/shop/fulfil/"+id+"/approved", `yes`, nil, 400, "not JSON")
	s.visit("POST", "/shop/fulfil/"+id+"/approved", `[1, 2]`, []string{"Idempotency-Key", "a"}, 200, id)
	s.expect("Tasks/Result", call, 200, `"state":"finished"`, "[1,")

	id = s.suspended()
	s.expect("Workflows/Answer", fmt.Sprintf(`{"id": %q, "event": "approved", "refuse": true}`, id), 200)
	s.expect("Tasks/Result", fmt.Sprintf(`{"id": %q}`, id), 200, `"state":"failed"`)
	s.expect("Workflows/Rerun", fmt.Sprintf(`{"id": %q, "from": "root"}`, id), 400, "turn numbers")
	again := s.expect("Workflows/Rerun", fmt.Sprintf(`{"id": %q, "from_turn": 1}`, id), 200)["id"]
	s.expect("Journals/Get", fmt.Sprintf(`{"id": %q}`, again), 200, id)
}

func TestItemsAreStreamedAndResumeByOffset(t *testing.T) {
	s := newShop(t)
	accept := []string{"Accept", "text/event-stream"}
	text := s.visit("POST", "/shop/rows", ``, append(accept, "Idempotency-Key", "k"), 200, ".1\ndata: 1\n", ".2\ndata: \"two\"\n")
	if strings.Count(text, "event: item") != 2 || !strings.HasSuffix(text, "event: result\nid: end\ndata: null\n\n") {
		t.Errorf("events: %s", text)
	}
	id := s.expect("Tasks/Submit", `{"socket": "shop.rows", "id": "k"}`, 200)["id"].(string)
	if text := s.visit("GET", "/shop/rows/"+id, ``, append(accept, "Last-Event-Id", "0.0.0.1"), 200, "two"); strings.Count(text, "event: item") != 1 {
		t.Errorf("resumed events: %s", text)
	}
	s.expect("Generators/Items", fmt.Sprintf(`{"id": %q, "offset": 2}`, id), 200, `"ended":true`)
	s.expect("Journals/Get", fmt.Sprintf(`{"id": %q}`, id), 400, "durable")
}

func TestOwningACallDoesNotRevealItsJournal(t *testing.T) {
	s := access(t, []string{"RUN_TASK proc1"})
	_, body := s.post("Tasks/Submit", `{"socket": "sample.fails", "id": "mine"}`, tokenOf("right"))
	var submitted struct{ ID string }
	if err := json.Unmarshal([]byte(body), &submitted); err != nil {
		t.Fatal(body, err)
	}
	for method, want := range map[string]int{"Tasks/GetCall": 200, "Generators/Items": 200, "Journals/Get": 403, "Journals/Upgrade": 403} {
		if status, body := s.post(method, `{"id": "`+submitted.ID+`"}`, tokenOf("right")); status != want {
			t.Errorf("%s: %d %s, want %d", method, status, body, want)
		}
	}
}
