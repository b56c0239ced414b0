package endpoints

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/elasticcode/flow/messages"
)

const (
	// maxToolResult limits the encoded content of a result. The Python client rejects messages above
	// 1 MiB, and the rest of the message needs some space.
	maxToolResult = 1<<20 - 4<<10
	// callMeta is the key of the call's ID in the metadata of a result.
	callMeta = "flow/call"
)

// toolResult has the same facts as data and as text, because clients show only one of them to the model.
func toolResult(call *messages.CallInfo, data object, text string) *mcp.CallToolResult {
	return &mcp.CallToolResult{Meta: mcp.Meta{callMeta: call.Id}, StructuredContent: data, Content: []mcp.Content{&mcp.TextContent{Text: text}}}
}

func toolError(err error) *mcp.CallToolResult {
	return &mcp.CallToolResult{IsError: true, Content: []mcp.Content{&mcp.TextContent{Text: err.Error()}}}
}

func encodedSize(value any) int {
	text, _ := json.Marshal(value) // results contain only strings and valid JSON
	return len(text)
}

// fitting returns a start of a text that fits in a result.
func fitting(text string) string {
	text = text[:min(len(text), maxToolResult)]
	for size := encodedSize(text); size > maxToolResult; size = encodedSize(text) {
		text = text[:int64(len(text))*maxToolResult/int64(size)]
	}
	return strings.ToValidUTF8(text, "")
}

func completed(call *messages.CallInfo) bool {
	return slices.Contains([]string{"finished", "failed", "cancelled", "expired"}, call.State)
}

// outcome describes a completed call.
func outcome(call *messages.CallInfo) *mcp.CallToolResult {
	if call.State == "finished" {
		value := cmp.Or(call.GetResult(), "null")
		text := value
		if value[0] == '"' {
			_ = json.Unmarshal([]byte(value), &text) // results are valid JSON
		}
		if start := fitting(text); start != text {
			text = fmt.Sprintf("%s\n\nThe result is truncated: it has %d bytes (limit 1 MiB). To read all of it, run `flowcli ls call %s`.", start, len(text), call.Id)
		}
		return toolResult(call, object{"result": json.RawMessage(value)}, text)
	}
	kind, message := call.Error.GetType(), cmp.Or(call.Error.GetMessage(), "the call ended in state "+call.State)
	result := toolResult(call, object{"call": call.Id, "state": call.State, "error": kind, "message": message}, cmp.Or(kind, call.State)+": "+message)
	result.IsError = true
	return result
}

// pending describes a call that has not completed.
func pending(call *messages.CallInfo) *mcp.CallToolResult {
	next := fmt.Sprintf(`Do not start the call again. Use the tool %s with {"call": %q} to wait for its result.`, resultTool, call.Id)
	return toolResult(call, object{"call": call.Id, "state": call.State, "waiting": status(call), "next": next},
		fmt.Sprintf("Call %s has not completed yet (%s). %s", call.Id, status(call), next))
}

// unreadable describes a call whose outcome the API did not return.
func unreadable(call *messages.CallInfo, err *apiError) *mcp.CallToolResult {
	if err.status >= http.StatusInternalServerError || err.status == http.StatusTooManyRequests {
		return pending(&messages.CallInfo{Id: call.Id, State: "unknown", Waiting: err.message})
	}
	result := toolError(fmt.Errorf("call %s was accepted, but its result cannot be read: %w", call.Id, err))
	result.Meta = mcp.Meta{callMeta: call.Id}
	return result
}

// status describes what a call is doing or waiting for.
func status(call *messages.CallInfo) string {
	parts := []string{cmp.Or(call.WaitReason(), call.State)}
	for _, awaited := range call.Awaits {
		if !strings.Contains(call.Waiting, awaited.Event) {
			parts = append(parts, "waiting for the event "+awaited.Event)
		}
	}
	if p := call.Progress; p.GetTotal() > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d done", p.Done, p.Total))
	}
	if message := call.Progress.GetMessage(); message != "" {
		parts = append(parts, message)
	}
	return strings.Join(parts, ", ")
}

// addItems adds items to a result. They replace the null that most generators return.
func addItems(call *messages.CallInfo, result *mcp.CallToolResult, items []json.RawMessage) {
	data := result.StructuredContent.(object)
	if call.State == "finished" && cmp.Or(call.GetResult(), "null") == "null" {
		delete(data, "result")
		result.Content = nil
	}
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = string(item)
	}
	data["items"] = items
	result.Content = append(result.Content, &mcp.TextContent{Text: "[" + strings.Join(texts, ",") + "]"})
	if uint64(len(items)) < call.Items {
		data["truncated"] = true
		result.Content = append(result.Content, &mcp.TextContent{Text: fmt.Sprintf("These are the first %d of %d items (limit 1 MiB).", len(items), call.Items)})
	}
}
