package sink

import (
	"bytes"
	"encoding/json"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// column is one field of an exported call: a table column or a JSON member.
type column struct {
	name string
	kind kind
	get  func(c *messages.Call) any // returns string, int64, time.Time, json.RawMessage or nil
}

type kind int

const (
	asText kind = iota
	asTime
	asInteger
	asJSON
)

// columns lists the fields in output order. Their names match those of `flowcli sql`.
var columns = []column{
	{"id", asText, func(c *messages.Call) any { return messages.CallIDFrom(c.Id).String() }},
	{"name", asText, func(c *messages.Call) any { return text(c.Name) }},
	{"socket_id", asText, func(c *messages.Call) any { return text(c.Socket) }},
	{"state", asText, func(c *messages.Call) any { return strings.ToLower(c.State.String()) }},
	{"owner", asText, func(c *messages.Call) any { return text(c.Owner) }},
	{"received", asTime, func(c *messages.Call) any { return timestamp(c.Received) }},
	{"started", asTime, func(c *messages.Call) any { return timestamp(c.Started) }},
	{"finished", asTime, func(c *messages.Call) any { return timestamp(c.Finished) }},
	{"lastupdated", asTime, func(c *messages.Call) any { return timestamp(c.Lastupdated) }},
	{"tracking", asText, func(c *messages.Call) any { return id(c.Tracking) }},
	{"parent", asText, func(c *messages.Call) any { return id(c.Parent) }},
	{"taskparent", asText, func(c *messages.Call) any { return id(c.Taskparent) }},
	{"flowparent", asText, func(c *messages.Call) any { return id(c.Flowparent) }},
	{"attempts", asInteger, func(c *messages.Call) any { return int64(c.Attempt) }},
	{"node", asText, func(c *messages.Call) any { return text(c.Node) }},
	{"commit", asText, func(c *messages.Call) any { return text(c.Commit) }},
	{"arguments", asJSON, func(c *messages.Call) any { return arguments(c.Arguments) }},
	{"result", asJSON, func(c *messages.Call) any { return value(c.Result) }},
	{"output", asJSON, func(c *messages.Call) any { return value(c.Output) }},
	{"error", asText, func(c *messages.Call) any { return text(c.Error.GetType()) }},
	{"message", asText, func(c *messages.Call) any { return text(c.Error.GetMessage()) }},
	{"traceback", asText, func(c *messages.Call) any { return text(c.Error.GetTraceback()) }},
	{"tags", asJSON, func(c *messages.Call) any { return value(messages.TagsJSON(c.AllTags())) }}, // last, because older tables lack it
}

func text(s string) any {
	if s == "" {
		return nil
	}
	return s
}

func id(b []byte) any {
	if len(b) == 0 {
		return nil
	}
	return messages.CallIDFrom(b).String()
}

func timestamp(micros int64) any {
	if micros == 0 {
		return nil
	}
	return time.UnixMicro(micros).UTC()
}

func value(text []byte) any {
	if len(text) == 0 {
		return nil
	}
	return json.RawMessage(text)
}

// arguments formats arguments as `flowcli -o json ls call` does, and preserves their text exactly.
func arguments(a *messages.Arguments) any {
	b := bytes.NewBufferString(`{"positional":[`)
	for i, v := range a.GetPositional() {
		separate(b, i)
		b.Write(v)
	}
	b.WriteString(`],"named":{`)
	for i, v := range a.GetNamed() {
		separate(b, i)
		b.Write(quoted(v.Name))
		b.WriteByte(':')
		b.Write(v.Value)
	}
	b.WriteString("}}")
	return json.RawMessage(b.Bytes())
}

func separate(b *bytes.Buffer, i int) {
	if i > 0 {
		b.WriteByte(',')
	}
}

// quoted encodes a string as JSON without escaping <, > and &.
func quoted(s string) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(s) // a string can always be encoded
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// line encodes a call as a single-line JSON object.
func line(c *messages.Call) []byte {
	var b bytes.Buffer
	for i, column := range columns {
		b.WriteByte("{,"[min(i, 1)])
		b.Write(quoted(column.name))
		b.WriteByte(':')
		switch v := column.get(c).(type) {
		case nil:
			b.WriteString("null")
		case json.RawMessage:
			if json.Compact(&b, v) != nil { // unreachable: the value was validated on submission
				b.WriteString("null")
			}
		case string:
			b.Write(quoted(v))
		default:
			text, err := json.Marshal(v)
			if err != nil {
				text = []byte("null") // the year is out of range for JSON
			}
			b.Write(text)
		}
	}
	b.WriteByte('}')
	return b.Bytes()
}
