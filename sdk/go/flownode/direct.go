package flownode

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"
	"unicode/utf8"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sdk/go/internal/api"
)

// Direct implements api.Direct.
func (t *transport) Direct(ctx context.Context, r api.Request, response api.CallResponse) (served bool, err error) {
	defer t.begin()()
	o := t.current.Load()
	if o.Direct == nil || t.stopped.Load() {
		return false, nil
	}
	token, _ := o.token() // RoundTrip reports the error
	request := requestOf(r)
	if token == "" || request == nil {
		return false, nil
	}
	if r.Parent != "" {
		request.Header().Set(rpc.ParentHeader, r.Parent)
	}
	if r.Method == api.ReadMethod {
		request.Header().Set("Prefer", api.ReadPreference)
	}
	result, refusal := o.Direct(ctx, "/flow.v1."+r.Method, token, request)
	if refusal != nil {
		info := api.ErrorInfo{Kind: refusal.Kind.String(), Code: refusal.Code.String(), Op: refusal.Op, Subject: refusal.Subject, Reason: refusal.Reason, Hint: refusal.Hint, ActorFull: refusal.ActorFull, Persistent: refusal.Persistent}
		return true, info.Err(time.Duration((refusal.RetryAfter+999)/1000) * time.Second) // as in the header Retry-After
	}
	switch m := result.(type) {
	case *messages.SubmitResponse:
		response.Set(m.Id, m.State, "")
	case *messages.CallInfo:
		if m.State != "finished" || m.Result == nil {
			return true, convert(m, response)
		}
		response.Set(m.Id, m.State, *m.Result)
	}
	return result != nil, nil
}

func convert(m proto.Message, response any) error {
	text, err := protojson.Marshal(m)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, response)
}

// requestOf returns a request's message. It returns nil if the request needs the node's JSON decoder.
func requestOf(r api.Request) connect.AnyRequest {
	if r.Method != "Tasks/Run" && r.Method != "Tasks/Submit" && r.Method != "Tasks/Result" && r.Method != api.ReadMethod {
		return nil
	}
	m := new(messages.RunRequest)
	for name, value := range r.Fields {
		if !isUTF8(value) || !setField(m, name, value) {
			return nil
		}
	}
	if r.Method == "Tasks/Result" {
		return connect.NewRequest(&messages.ResultRequest{Id: m.Id, Timeout: m.Timeout})
	}
	// The node may modify the message, and the client may repeat the request.
	m.Positional, m.Named, m.Tags = slices.Clone(m.Positional), maps.Clone(m.Named), slices.Clone(m.Tags)
	m.RunTags, m.ProtectedTags = slices.Clone(m.RunTags), slices.Clone(m.ProtectedTags)
	return connect.NewRequest(m)
}

// setField sets a field by its name in JSON, and reports whether it knows the name and the type.
func setField(m *messages.RunRequest, name string, value any) (ok bool) {
	switch name {
	case "socket":
		m.Socket, ok = value.(string)
	case "id":
		m.Id, ok = value.(string)
	case "positional":
		m.Positional, ok = value.([]string)
	case "named":
		m.Named, ok = value.(map[string]string)
	case "timeout":
		m.Timeout, ok = value.(int64)
	case "priority":
		m.Priority, ok = value.(int32)
	case "delay":
		m.Delay, ok = value.(int64)
	case "notBefore":
		m.NotBefore, ok = value.(int64)
	case "tracking":
		m.Tracking, ok = value.(string)
	case "traceparent":
		m.Traceparent, ok = value.(string)
	case "tags":
		m.Tags, ok = value.([]string)
	case "runTags":
		m.RunTags, ok = value.([]string)
	case "protectedTags":
		m.ProtectedTags, ok = value.([]string)
	case "policy":
		text, err := json.Marshal(value)
		m.Policy = new(messages.StepPolicy)
		ok = err == nil && protojson.Unmarshal(text, m.Policy) == nil
	}
	return ok
}

// isUTF8 reports whether a value's strings are valid. JSON repairs the others, and protobuf refuses them.
func isUTF8(value any) bool {
	switch v := value.(type) {
	case string:
		return utf8.ValidString(v)
	case []string:
		return !slices.ContainsFunc(v, func(s string) bool { return !utf8.ValidString(s) })
	case map[string]string:
		for key, s := range v {
			if !utf8.ValidString(key) || !utf8.ValidString(s) {
				return false
			}
		}
	}
	return true
}
