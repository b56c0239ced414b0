package endpoints

import (
	"encoding/json"

	"github.com/google/jsonschema-go/jsonschema"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/elasticcode/flow/messages"
)

// outputSchema describes a tool's structured content. No member is required, because a call that
// has not completed has no result.
//
// Before edition 3 it returns nil. A schema makes structured content mandatory, and clients of those
// editions rely on a large result having none.
func (f function) outputSchema() any {
	if f.edition < 3 {
		return nil
	}
	declared := object{"x-returns": object{}, "x-yields": object{}}
	_ = json.Unmarshal([]byte(f.inputSchema), &declared) // without a schema, any value is allowed
	text := func(description string) object { return object{"type": "string", "description": description} }
	properties := object{
		"result":    declared["x-returns"],
		"call":      text("The ID of a call that has no result."),
		"state":     text("The state of that call."),
		"waiting":   text("What the call is waiting for."),
		"next":      text("How to get the result."),
		"truncated": object{"type": "boolean", "description": "Whether the result or some items are missing here."},
	}
	if f.kind == messages.FunctionKind_FUNCTION_GENERATOR {
		properties["items"] = object{"type": "array", "items": declared["x-yields"]}
	}
	schema := object{"type": "object", "properties": properties}
	if definitions, ok := declared["$defs"]; ok {
		schema["$defs"] = definitions
	}
	// Some clients enforce formats, and would reject a datetime without a time zone.
	walkSchema(schema, func(s object) { delete(s, "format") })
	return schema
}

// conforming replaces structured content that is missing or violates the schema, as NaN does. The
// client would otherwise report an error for a call that has succeeded.
func conforming(result *mcp.CallToolResult, schema any) *mcp.CallToolResult {
	if schema != nil && !result.IsError && (result.StructuredContent == nil || violates(result.StructuredContent, schema)) {
		result.StructuredContent = object{"call": result.Meta[callMeta], "truncated": true, "next": "Read the text content of this result."}
	}
	return result
}

// violates reports false for a schema that Go cannot compile, such as one with a Python pattern.
func violates(content, schema any) bool {
	var decoded struct {
		Content any
		Schema  jsonschema.Schema
	}
	text, err := json.Marshal(object{"Content": content, "Schema": schema})
	if err != nil || json.Unmarshal(text, &decoded) != nil {
		return false
	}
	resolved, err := decoded.Schema.Resolve(nil)
	return err == nil && resolved.Validate(decoded.Content) != nil
}
