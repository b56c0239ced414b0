package endpoints_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/api/endpoints"
	"github.com/elasticcode/flow/messages"
)

// The tests with Python's client, tokens and a real node are in sdk/python/tests/agent_tests.

type mcpClient struct {
	*apitest.Server
	session *mcp.ClientSession
}

func connectMCP(t *testing.T) mcpClient {
	t.Helper()
	s := apitest.Serve(t)
	s.Quickstart(2)
	_, err := s.Objects.Update(s.Within(), connect.NewRequest(&messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "proc1",
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Endpoint: "/orders"}}}, Fields: []string{"processor.endpoint"}}))
	if err != nil {
		t.Fatal(err)
	}
	session, err := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(s.Within(), &mcp.StreamableClientTransport{Endpoint: s.URL + "/orders"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { session.Close() })
	return mcpClient{s, session}
}

func (c mcpClient) call(name, arguments string) (result *mcp.CallToolResult, text string) {
	c.T.Helper()
	result, err := c.session.CallTool(c.Within(), &mcp.CallToolParams{Name: name, Arguments: json.RawMessage(arguments)})
	if err != nil {
		c.T.Fatal(err)
	}
	return result, result.Content[0].(*mcp.TextContent).Text
}

func TestFunctionsAreTools(t *testing.T) {
	endpoints.SetToolWait(t, time.Hour)
	c := connectMCP(t)
	listed, err := c.session.ListTools(c.Within(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, tool := range listed.Tools {
		names = append(names, tool.Name)
	}
	if want := []string{"add_two", "do_something", "emit_one", "fails", "flow-cancel", "flow-result", "hold"}; !slices.Equal(names, want) || listed.CacheScope != "private" {
		t.Errorf("the tools are %v with cache scope %q, want %v and private", names, listed.CacheScope, want)
	}
	for _, each := range []struct {
		tool, arguments, want string
		isError               bool
	}{
		{"emit_one", `{"one": 9223372036854775809}`, "9223372036854775809", false},
		{"emit_one", `{"one": "a \"b\""}`, `a "b"`, false},
		{"emit_one", `{}`, "missing one", true},
		{"emit_one", `{"one": 1, "two": 2}`, "no argument named two", true},
		{"emit_one", `[1]`, "must be a JSON object", true},
		{"fails", `null`, "ValueError: no", true},
		{"flow-result", `{"call": 7}`, "must be the ID of a call", true},
	} {
		if result, text := c.call(each.tool, each.arguments); result.IsError != each.isError || !strings.Contains(text, each.want) {
			t.Errorf("%s %s returned %q with isError %v, want %q", each.tool, each.arguments, text, result.IsError, each.want)
		}
	}
}

func TestLargeToolResultsAreTruncated(t *testing.T) {
	endpoints.SetToolWait(t, time.Hour)
	c := connectMCP(t)
	for size, truncated := range map[int]bool{200_000: false, 300_000: true} {
		result, text := c.call("emit_one", `{"one": "`+strings.Repeat(`\"é`, size)+`"}`)
		encoded, _ := json.Marshal(result)
		if len(encoded) > 1<<20 || strings.Contains(text, "The result is truncated") != truncated || !strings.HasPrefix(text, strings.Repeat(`"é`, 200_000)) {
			t.Errorf("size %d: the result has %d bytes, and ends with %q", size, len(encoded), text[len(text)-200:])
		}
	}
}

func TestLongToolCallsAreCollectedOrCancelled(t *testing.T) {
	endpoints.SetToolWait(t, time.Millisecond)
	c := connectMCP(t)
	start := func() string {
		result, text := c.call("hold", `{}`)
		id, _ := result.Meta["flow/call"].(string)
		if result.IsError || id == "" || !strings.Contains(text, `flow-result with {"call": "`+id+`"}`) {
			t.Fatalf("a long call returned %q", text)
		}
		return `{"call": "` + id + `"}`
	}
	collected, cancelled := start(), start()
	if result, text := c.call("flow-cancel", cancelled); result.IsError {
		t.Fatal(text)
	}
	c.LetGo()
	endpoints.SetToolWait(t, time.Hour)
	if result, text := c.call("flow-result", collected); result.IsError || text != "held" {
		t.Errorf("the collected call returned %q", text)
	}
}

func TestMCPRequestsPassTheNodesChecks(t *testing.T) {
	c := connectMCP(t)
	const both = "application/json, text/event-stream"
	for _, each := range []struct {
		name, method, accept, host, origin, padding string
		status                                      int
	}{
		{"a message", "POST", both, "", "", "", http.StatusOK},
		{"a program behind a proxy", "POST", both, "flow.example", "", "", http.StatusOK},
		{"another site's page", "POST", both, "", "https://other.example", "", http.StatusForbidden},
		{"a page under another name", "POST", both, "other.example", "http://other.example", "", http.StatusForbidden},
		{"a stream of notifications", "GET", "text/event-stream", "", "", "", http.StatusMethodNotAllowed},
		{"a large message", "POST", both, "", "", strings.Repeat(" ", 4<<20), http.StatusRequestEntityTooLarge},
	} {
		request, err := http.NewRequestWithContext(c.Within(), each.method, c.URL+"/orders", strings.NewReader(`{"jsonrpc": "2.0", "id": 1, "method": "tools/list"}`+each.padding))
		if err != nil {
			t.Fatal(err)
		}
		request.Host = each.host
		request.Header = http.Header{"Accept": {each.accept}, "Content-Type": {"application/json"}}
		if each.origin != "" {
			request.Header.Set("Origin", each.origin)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != each.status {
			t.Errorf("%s: status %d, want %d", each.name, response.StatusCode, each.status)
		}
	}
}
