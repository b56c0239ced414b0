package builtin

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

type publishArguments struct {
	Value, Key json.RawMessage
	Topic      string
	Headers    map[string]json.RawMessage
	Tombstone  bool
	Properties json.RawMessage
}

// message returns the message that the arguments describe.
func (a publishArguments) message(id string, r *contentReader) (m broker.Outgoing, err error) {
	m = broker.Outgoing{ID: id, Tombstone: a.Tombstone}
	if m.Body, err = r.messagePart(a.Value); err != nil {
		return m, err
	}
	if string(a.Key) != `""` {
		if m.Key, err = r.messagePart(a.Key); err != nil {
			return m, err
		}
	}
	if a.Tombstone && (string(a.Value) != "null" || m.Key == nil) {
		return m, invalidf("a tombstone needs a key, and its value must be null")
	}
	for name, value := range a.Headers {
		content, err := r.messagePart(value)
		if err != nil {
			return m, err
		}
		m.Headers = append(m.Headers, broker.Header{Name: name, Value: content, Binary: handleOf(value).URL != ""})
	}
	broker.SortHeaders(m.Headers)
	if a.Properties != nil {
		d := json.NewDecoder(bytes.NewReader(a.Properties))
		d.DisallowUnknownFields()
		if err := d.Decode(&m.Properties); err != nil {
			return m, invalidf("invalid properties: %v", err)
		}
	}
	return m, nil
}

// messagePart returns the content of a blob or a string, and any other value as JSON.
func (r *contentReader) messagePart(value json.RawMessage) ([]byte, error) {
	text, isString := plainText(value)
	switch url := handleOf(value).URL; {
	case strings.HasPrefix(url, "data:"):
		_, encoded, ok := strings.Cut(url, ";base64,")
		content, err := base64.StdEncoding.DecodeString(encoded)
		if !ok || err != nil {
			return nil, invalidf("an inline blob must be a base64 data URL")
		}
		return content, nil
	case url != "":
		return r.read(value, "")
	case !isString && messages.HasHandles(value):
		return nil, invalidf("binary data cannot be published inside a list or an object; pass it as the whole value, or encode it as text")
	}
	return []byte(text), nil
}
