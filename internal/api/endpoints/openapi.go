package endpoints

import (
	"maps"
	"strings"

	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/messages"
)

// object is a JSON object.
type object = map[string]any

// document describes an endpoint in the form of OpenAPI 3.1, https://spec.openapis.org/oas/v3.1.0.
func (e *endpoint) document() object {
	text := object{"type": "string"}
	paths := object{}
	for _, f := range e.functions {
		paths[e.path+"/"+f.name] = object{"post": object{
			"operationId": f.name, "description": f.doc,
			"parameters": []any{
				object{"name": "Idempotency-Key", "in": "header", "schema": text, "description": "Requests with the same key run the function only once."},
				f.preferParameter(),
			},
			"requestBody": object{"content": f.content()},
			"responses": responses(object{
				"202": object{"description": "Accepted. The result will be available at the URL in Location.", "headers": object{"Location": object{"schema": text}}, "content": jsonContent("Pending")},
				"400": problem("The arguments do not match the function's signature."),
				"409": problem("The Idempotency-Key was already used for a different call."),
				"413": problem("The request body is larger than 64 MiB."),
			}),
		}}
		if f.kind.Durable() {
			paths[e.path+"/"+f.name+"/{call}/{event}"] = object{"post": object{
				"operationId": f.name + ".answer", "description": "Answers an event of a call. The answer is kept until the function asks for it.",
				"parameters": []any{
					object{"name": "call", "in": "path", "required": true, "schema": text},
					object{"name": "event", "in": "path", "required": true, "schema": text},
					object{"name": "wait", "in": "query", "schema": object{"type": "boolean"}, "description": "Waits for the function's reply, and returns it."},
					object{"name": "Idempotency-Key", "in": "header", "schema": text, "description": "Requests with the same key count as one answer."},
				},
				"requestBody": object{"content": object{"application/json": object{"schema": object{}}}},
				"responses":   object{"200": object{"description": "The answer is stored. With wait, the body is the reply instead.", "content": jsonContent("Pending")}, "default": problem("The request was rejected.")},
			}}
		}
		paths[e.path+"/"+f.name+"/{call}"] = object{"get": object{
			"operationId": f.name + ".result", "description": "The result of a call that was sent with Prefer: respond-async.",
			"parameters": []any{object{"name": "call", "in": "path", "required": true, "schema": text}},
			"responses":  responses(object{"202": object{"description": "The call has not completed yet.", "content": jsonContent("Pending")}, "404": problem("no such call")}),
		}}
	}
	return object{
		"openapi": "3.1.0", "info": object{"title": e.processor.Name, "version": e.processor.GetProcessor().GetResolvedCommit()}, "paths": paths,
		"security": []object{{"token": []string{}}, {}}, // an open network needs none
		"components": object{
			"securitySchemes": object{"token": object{"type": "http", "scheme": "bearer"}},
			"schemas": object{"Problem": object{"type": "object", "required": []string{"message"},
				"properties": object{"message": text, "code": text, "argument": text, "call": text, "state": text, "error": text}},
				"Pending": object{"type": "object", "required": []string{"call", "state"}, "properties": object{"call": text, "state": text}}},
		},
	}
}

// responses adds the responses that all operations share.
func responses(own object) object {
	maps.Copy(own, object{
		"200": object{"description": "The function's return value.", "content": object{"application/json": object{"schema": object{}},
			eventStream: object{"schema": object{"type": "string", "description": "Server-sent events: print events with the function's output and item events with its items, then a result event with its return value, or a failed event."}}}},
		"500":     problem("The function failed."),
		"default": problem("The request was rejected."),
	})
	return own
}

func problem(description string) object {
	return object{"description": description, "content": jsonContent("Problem")}
}

// jsonContent describes a JSON body that has one of the document's named schemas.
func jsonContent(schema string) object {
	return object{"application/json": object{"schema": object{"$ref": "#/components/schemas/" + schema}}}
}

// schema returns the JSON schema of a value with one of the types.
func (t types) schema() object {
	switch len(t) {
	case 0:
		return object{}
	case 1:
		if element, ok := strings.CutSuffix(t[0], "[]"); ok {
			return object{"type": "array", "items": types{element}.schema()}
		}
		if t.has("blob", "file", "bytes") {
			return object{"type": "object", "required": []string{"$flow.blob"}}
		}
		if t.has("directory") {
			return object{"type": "object", "required": []string{"$flow.dir"}}
		}
		return object{"type": t[0]}
	}
	var each []object
	for _, one := range t {
		each = append(each, types{one}.schema())
	}
	return object{"anyOf": each}
}

// schema returns the JSON schema of an object with the named arguments.
func (f function) schema() object {
	properties, required, more := object{}, []string{}, false
	for _, p := range f.parameters {
		switch a := p.GetArgument(); a.GetKind() {
		case messages.ArgumentKind_VAR_KEYWORD:
			more = true
		case messages.ArgumentKind_VAR_POSITIONAL:
		default:
			property := typesOf(p).schema()
			if target.Optional(a) {
				property["description"] = "default " + a.GetDefaultText()
			} else {
				required = append(required, p.Name)
			}
			properties[p.Name] = property
		}
	}
	return object{"type": "object", "properties": properties, "required": required, "additionalProperties": more}
}

// content describes the request bodies that a function accepts.
func (f function) content() object {
	content := object{"application/json": object{"schema": f.schema()}, formType: object{"schema": f.schema()}}
	form, file := f.schema(), object{"type": "string", "format": "binary"}
	properties := form["properties"].(object)
	for _, p := range f.parameters {
		switch t := typesOf(f.parameter(p.Name)); {
		case t.has("blob", "file", "bytes"):
			properties[p.Name] = file
		case t.has("directory", "blob[]", "file[]", "bytes[]"):
			properties[p.Name] = object{"type": "array", "items": file}
		default:
			continue
		}
		content["multipart/form-data"] = object{"schema": form}
	}
	return content
}
