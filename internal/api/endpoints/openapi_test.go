package endpoints_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

func setEndpoint(s *apitest.Server, path string) error {
	_, err := s.Objects.Update(s.Within(), connect.NewRequest(&messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "proc1",
		Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Endpoint: path}}}, Fields: []string{"processor.endpoint"}}))
	return err
}

func TestAVariableIsNotAnEndpoint(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	for _, value := range []string{"db1", "", "postgres://joe:db1@host/shop?x"} {
		err := setEndpoint(s, "DB_HOST="+value)
		if !apitest.IsKind(err, messages.Invalid) || !strings.Contains(err.Error(), "--secret DB_HOST") || strings.Contains(err.Error(), "db1") {
			t.Errorf("DB_HOST=%s: %v", value, err)
		}
	}
	if err := setEndpoint(s, "/v=2"); err != nil {
		t.Errorf("a path with a leading slash: %v", err)
	}
}

// TestResponsesMatchTheDocument checks real responses against the document. Generated clients drop the
// body of a response that has no schema.
func TestResponsesMatchTheDocument(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(2)
	if err := setEndpoint(s, "/orders"); err != nil {
		t.Fatal(err)
	}
	send := func(method, path, body string, headers ...string) (status int, value any) {
		t.Helper()
		request, err := http.NewRequestWithContext(s.Within(), method, s.URL+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		for i := 0; i < len(headers); i += 2 {
			request.Header.Set(headers[i], headers[i+1])
		}
		status, _, text := s.Send(request)
		if err := json.Unmarshal([]byte(text), &value); err != nil {
			t.Fatalf("%s %s: %q is not JSON", method, path, text)
		}
		return status, value
	}
	_, document := send("GET", "/orders", "")
	check := func(want int, method, function, call, body string, headers ...string) any {
		t.Helper()
		path, described := "/orders/"+function, "/orders/"+function
		if call != "" {
			path, described = path+"/"+call, path+"/{call}"
		}
		status, value := send(method, path, body, headers...)
		schema := at(document, "paths", described, strings.ToLower(method), "responses", strconv.Itoa(status), "content", "application/json", "schema")
		if err := validate(document, schema, value); status != want || err != nil {
			t.Errorf("%s %s %s: status %d (want %d) with %v: %v", method, path, body, status, want, value, err)
		}
		return value
	}

	for _, result := range []string{`1.5`, `"text"`, `null`, `[1]`, `{"a": true}`} {
		check(200, "POST", "emit_one", "", `{"one": `+result+`}`)
	}
	check(400, "POST", "emit_one", "", `{"two": 1}`)
	check(500, "POST", "fails", "", "")
	check(200, "POST", "emit_one", "", "1", "Idempotency-Key", "k")
	check(409, "POST", "emit_one", "", "2", "Idempotency-Key", "k")
	finished := at(check(202, "POST", "emit_one", "", "1", "Idempotency-Key", "k", "Prefer", "respond-async"), "call")
	check(200, "GET", "emit_one", fmt.Sprint(finished), "")
	running := at(check(202, "POST", "hold", "", "", "Prefer", "respond-async"), "call")
	check(202, "GET", "hold", fmt.Sprint(running), "")
	check(404, "GET", "hold", messages.NewCallID("never sent", 1, 0).String(), "")
}

// at returns the member of nested JSON objects, or nil.
func at(v any, keys ...string) any {
	for _, key := range keys {
		object, _ := v.(map[string]any)
		v = object[key]
	}
	return v
}

// validate checks a value against a JSON Schema. A keyword that it does not implement is an error.
func validate(document, schema, value any) error {
	keywords, ok := schema.(map[string]any)
	if !ok {
		return errors.New("the document has no schema for it")
	}
	var errs []error
	for keyword, argument := range keywords {
		switch keyword {
		case "$ref":
			errs = append(errs, validate(document, at(document, strings.Split(argument.(string), "/")[1:]...), value))
		case "type":
			if want := map[any]string{"object": "map[string]interface {}", "string": "string"}[argument]; want != fmt.Sprintf("%T", value) {
				errs = append(errs, fmt.Errorf("%v is not of type %v", value, argument))
			}
		case "required":
			for _, name := range argument.([]any) {
				if at(value, name.(string)) == nil {
					errs = append(errs, fmt.Errorf("%v is missing", name))
				}
			}
		case "properties": // stricter than JSON Schema: every member must be described
			members, _ := value.(map[string]any)
			for name, member := range members {
				errs = append(errs, validate(document, at(argument, name), member))
			}
		default:
			errs = append(errs, fmt.Errorf("unknown keyword %s", keyword))
		}
	}
	return errors.Join(errs...)
}
