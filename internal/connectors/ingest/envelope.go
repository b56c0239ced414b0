package ingest

import (
	"encoding/base64"
	"time"
	"unicode/utf8"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

// object is a JSON object.
type object map[string]any

// put adds bytes as text, or as NAME_base64 if they are not UTF-8. nil becomes null.
func (o object) put(name string, value []byte) {
	switch {
	case value == nil:
		o[name] = nil
	case utf8.Valid(value):
		o[name] = string(value)
	default:
		o[name+"_base64"] = value
	}
}

// commonFields returns what the formats "message" and "full" share.
func commonFields(m *broker.Message) object {
	fields := object{"time": nil}
	if !m.Time.IsZero() {
		fields["time"] = m.Time.UTC().Format(time.RFC3339Nano)
	}
	fields.put("id", append([]byte(nil), m.ID...)) // nil if it is empty
	fields.put("key", m.Key)
	if fields.put("body", m.Body); m.Body == nil && !m.Tombstone {
		fields["body"] = ""
	}
	return fields
}

// envelope returns a message in the format "message". Functions rely on its ID, key and headers being
// text, so binary ones appear twice: with replacement characters, and in base64.
func envelope(m *broker.Message) []byte {
	fields, headers, binary := commonFields(m), object{}, object{}
	if m.ID != "" {
		fields["id"] = m.ID
	}
	if m.Key != nil {
		fields["key"] = string(m.Key)
	}
	for _, h := range m.Headers {
		headers[h.Name] = string(h.Value)
		delete(binary, h.Name)
		if h.Binary {
			headers[h.Name] = base64.StdEncoding.EncodeToString(h.Value)
		} else if !utf8.Valid(h.Value) {
			binary[h.Name] = h.Value
		}
	}
	if fields["headers"] = headers; len(binary) > 0 {
		fields["headers_base64"] = binary
	}
	return encode(fields)
}

// fullEnvelope returns a message in the format "full".
func fullEnvelope(m *broker.Message) []byte {
	fields, headers, properties := commonFields(m), make([]object, len(m.Headers)), object{}
	for i, h := range m.Headers {
		headers[i] = object{}
		headers[i].put("name", []byte(h.Name))
		headers[i].put("value", h.Value)
	}
	for name, value := range m.Properties {
		if text, ok := value.(string); ok {
			properties.put(name, []byte(text))
		} else {
			properties[name] = value
		}
	}
	fields["headers"], fields["properties"] = headers, properties
	return encode(fields)
}
