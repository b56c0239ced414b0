package endpoints

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// progressInterval is the time between two progress notifications.
const progressInterval = time.Second

// toolWait is how long a tool waits for its call. Many clients and proxies time out after 30 seconds.
var toolWait = 25 * time.Second

// apiError is an error response of the API.
type apiError struct {
	status  int
	message string
}

func (e *apiError) Error() string { return e.message }

// ask sends an API request on behalf of the MCP client, and decodes the response.
func (t *toolbox) ask(method string, m, into proto.Message) *apiError {
	response := t.service.ask(t.request, method, m)
	if response.status != http.StatusOK {
		var refusal struct{ Message string }
		_ = json.Unmarshal(response.body, &refusal) // otherwise the body is plain text
		return &apiError{response.status, cmp.Or(refusal.Message, string(response.body))}
	}
	if err := protojson.Unmarshal(response.body, into); err != nil {
		return &apiError{http.StatusInternalServerError, err.Error()}
	}
	return nil
}

// run submits a call and waits for it.
func (t *toolbox) run(ctx context.Context, m *mcp.CallToolRequest, f function) *mcp.CallToolResult {
	arguments, err := f.toolArguments(m.Params.Arguments)
	if err != nil {
		return toolError(err)
	}
	request, accepted := f.runRequest(arguments), new(messages.SubmitResponse)
	request.Id = "mcp-" + rand.Text()
	if request.RunTags, err = runTags(t.request.Header); err != nil {
		return toolError(err)
	}
	if err := t.submit(f, request, accepted); err != nil {
		return toolError(err)
	}
	defer t.cancelIfClosed(f, accepted.Id)
	call := &messages.CallInfo{Id: accepted.Id, State: accepted.State}
	if t.service.guard.May(t.request.Context(), messagesconnect.TasksResultProcedure, &messages.ResultRequest{Id: call.Id}) {
		return t.await(ctx, m, call)
	}
	// A token that may only run functions gets a result by repeating its request.
	request.Timeout = toolWait.Milliseconds()
	if err := t.ask("Tasks/Run", request, call); err != nil {
		return unreadable(call, err)
	}
	return t.report(call)
}

// toolArguments checks the arguments of a tool. They all have names, even the positional-only ones.
func (f function) toolArguments(text []byte) (*messages.Arguments, error) {
	if text = bytes.TrimSpace(text); len(text) == 0 || string(text) == "null" {
		text = []byte("{}")
	} else if text[0] != '{' {
		return nil, errors.New("the arguments must be a JSON object")
	}
	arguments, err := spread.Data(text)
	if err != nil {
		return nil, err
	}
	for _, p := range f.parameters {
		at := slices.IndexFunc(arguments.Named, func(n *messages.NamedValue) bool { return n.Name == p.Name })
		if at < 0 || p.GetArgument().GetKind() != messages.ArgumentKind_POSITIONAL_ONLY {
			break
		}
		arguments.Positional = append(arguments.Positional, arguments.Named[at].Value)
		arguments.Named = slices.Delete(arguments.Named, at, at+1)
	}
	if wrong := f.check(arguments); wrong != nil {
		return nil, wrong
	}
	return arguments, nil
}

// onCall returns a tool whose argument is the ID of a call. It accepts only calls of this endpoint,
// because the client's token may allow much more than its model should do.
func (t *toolbox) onCall(act func(context.Context, *mcp.CallToolRequest, *messages.CallInfo) *mcp.CallToolResult) mcp.ToolHandler {
	return func(ctx context.Context, m *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
		var arguments struct{ Call string }
		if json.Unmarshal(m.Params.Arguments, &arguments) != nil || arguments.Call == "" {
			return toolError(errors.New(`the argument "call" must be the ID of a call`)), nil
		}
		call := new(messages.CallInfo)
		if err := t.ask("Tasks/GetCall", &messages.GetCallRequest{Id: arguments.Call}, call); err != nil {
			return toolError(err), nil
		}
		if !slices.ContainsFunc(t.endpoint.functions, func(f function) bool { return f.socketName == call.Socket }) {
			return toolError(fmt.Errorf("call %s does not belong to a tool of %s", call.Id, t.endpoint.path)), nil
		}
		return act(ctx, m, call), nil
	}
}

func (t *toolbox) cancel(_ context.Context, _ *mcp.CallToolRequest, call *messages.CallInfo) *mcp.CallToolResult {
	if err := t.ask("Tasks/CancelCall", &messages.CancelCallRequest{Id: call.Id}, call); err != nil {
		return toolError(err)
	}
	text := fmt.Sprintf("Call %s is in state %s.", call.Id, call.State)
	if !completed(call) {
		text = fmt.Sprintf("Call %s is being cancelled. Use %s to wait for its outcome.", call.Id, resultTool)
	}
	return toolResult(call, object{"call": call.Id, "state": call.State}, text)
}

// await waits for a call, and reports its outcome or what it is waiting for. Every result names the
// call, so that the model does not start it again.
func (t *toolbox) await(ctx context.Context, m *mcp.CallToolRequest, call *messages.CallInfo) *mcp.CallToolResult {
	deadline := time.Now().Add(toolWait)
	for round := 1; ; round++ {
		wait := time.Until(deadline)
		if token := m.Params.GetProgressToken(); token != nil && !completed(call) {
			wait = min(wait, progressInterval)
			if round > 1 {
				t.addActivity(call)
			}
			// The protocol requires a value that increases, which a retried function's progress does not.
			note := &mcp.ProgressNotificationParams{ProgressToken: token, Progress: float64(round), Message: "call " + call.Id + ": " + status(call)}
			_ = m.Session.NotifyProgress(ctx, note) // after a disconnect, the next API request fails
		}
		latest := new(messages.CallInfo)
		if err := t.ask("Tasks/Result", &messages.ResultRequest{Id: call.Id, Timeout: max(wait.Milliseconds(), 1)}, latest); err != nil {
			return unreadable(call, err)
		}
		if call = latest; completed(call) {
			return t.report(call)
		}
		if !time.Now().Before(deadline) {
			t.addActivity(call)
			return t.report(call)
		}
	}
}

// addActivity adds a call's progress and what it waits for, if its nodes respond.
func (t *toolbox) addActivity(call *messages.CallInfo) {
	if latest := new(messages.CallInfo); t.ask("Tasks/GetCall", &messages.GetCallRequest{Id: call.Id, Progress: true, Inner: true}, latest) == nil {
		call.Waiting, call.Awaits, call.Progress = latest.Waiting, latest.Awaits, latest.Progress
		call.Attempts, call.Tries, call.Crashes, call.Lost = latest.Attempts, latest.Tries, latest.Crashes, latest.Lost
	}
}

// report describes a call's outcome or what it waits for, with a generator's first items.
func (t *toolbox) report(call *messages.CallInfo) *mcp.CallToolResult {
	result := pending(call)
	if completed(call) {
		result = outcome(call)
	}
	if call.Kind == messages.FunctionKind_FUNCTION_GENERATOR {
		items, err := t.firstItems(call, maxToolResult-encodedSize(result.Content))
		if err != nil {
			return unreadable(call, err)
		}
		addItems(call, result, items)
	}
	if encodedSize(result.Content)+encodedSize(result.StructuredContent) > maxToolResult {
		result.StructuredContent = nil
	}
	return result
}

// firstItems returns the items that fit in a text of the given size.
func (t *toolbox) firstItems(call *messages.CallInfo, space int) ([]json.RawMessage, *apiError) {
	items := []json.RawMessage{}
	for uint64(len(items)) < call.Items {
		page := new(messages.ItemsResponse)
		err := t.ask("Generators/Items", &messages.ItemsRequest{Id: call.Id, Offset: uint64(len(items)), Timeout: progressInterval.Milliseconds()}, page)
		if err != nil && err.status != http.StatusNotFound { // a long stream has dropped its first items
			return nil, err
		}
		if len(page.Items) == 0 {
			break
		}
		for _, item := range page.Items {
			if space -= encodedSize(item); space < 0 {
				return items, nil
			}
			items = append(items, json.RawMessage(item))
		}
	}
	return items, nil
}
