// Package document writes what the API gave as JSON or YAML, members in a
// fixed order and every number as it came.
package document

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
)

// Object is a JSON object whose members keep their order.
type Object []Member

// Member is one name and value of an object.
type Member struct {
	Name  string
	Value any // string, number, bool, nil, json.RawMessage, Object or a slice of them
}

// MarshalJSON writes the members in order.
func (o Object) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	err := o.write(&b)
	return b.Bytes(), err
}

func (o Object) write(b *bytes.Buffer) error {
	b.WriteByte('{')
	for i, m := range o {
		if i > 0 {
			b.WriteByte(',')
		}
		if err := writeString(b, m.Name); err != nil {
			return err
		}
		b.WriteByte(':')
		if err := encode(b, m.Value); err != nil {
			return fmt.Errorf("write %s: %w", m.Name, err)
		}
	}
	b.WriteByte('}')
	return nil
}

func writeList(b *bytes.Buffer, list []Object) error {
	if list == nil {
		b.WriteString("null")
		return nil
	}
	b.WriteByte('[')
	for i, o := range list {
		if i > 0 {
			b.WriteByte(',')
		}
		if err := o.write(b); err != nil {
			return err
		}
	}
	b.WriteByte(']')
	return nil
}

// encode writes JSON without the escapes that are meant for HTML.
func encode(b *bytes.Buffer, v any) error {
	switch v := v.(type) { // an encoder for each value would take most of the time of a long list
	case json.RawMessage:
		return json.Compact(b, v)
	case Object:
		return v.write(b)
	case []Object:
		return writeList(b, v)
	case string:
		return writeString(b, v)
	case nil:
		b.WriteString("null")
	case int32:
		b.Write(strconv.AppendInt(b.AvailableBuffer(), int64(v), 10))
	case uint32:
		b.Write(strconv.AppendInt(b.AvailableBuffer(), int64(v), 10))
	default:
		return encodeAny(b, v)
	}
	return nil
}

func writeString(b *bytes.Buffer, text string) error {
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return encodeAny(b, text)
		}
	}
	b.WriteByte('"')
	b.WriteString(text)
	return b.WriteByte('"')
}

func encodeAny(b *bytes.Buffer, v any) error {
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return err
	}
	b.Truncate(b.Len() - 1) // the encoder ends with a line break
	return nil
}

// WriteJSON writes a document, indented, with a line break at its end.
func WriteJSON(w io.Writer, v any) error {
	text, err := indented(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(text, '\n'))
	return err
}

// WriteLine writes a document in one line.
func WriteLine(w io.Writer, v any) error { return WriteLines(w, []any{v}) }

// WriteLines writes a line for each document. It writes only whole lines, and several at a time.
func WriteLines[T any](w io.Writer, documents []T) error {
	const chunk = 32 << 10
	var lines bytes.Buffer
	for i, v := range documents {
		if err := encode(&lines, v); err != nil {
			return err
		}
		if lines.WriteByte('\n'); lines.Len() >= chunk || i == len(documents)-1 {
			if _, err := lines.WriteTo(w); err != nil {
				return err
			}
		}
	}
	return nil
}

func indented(v any) ([]byte, error) {
	var compact, out bytes.Buffer
	if err := encode(&compact, v); err != nil {
		return nil, err
	}
	if err := json.Indent(&out, compact.Bytes(), "", "  "); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}
