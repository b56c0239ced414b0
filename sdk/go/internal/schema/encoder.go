package schema

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"unicode/utf8"
)

// Marshal is [MarshalPlain] with the registered codecs.
func Marshal(v any) ([]byte, error) { return Remarshal(v, nil) }

// Remarshal is [Marshal] for a value whose JSON is probably still earlier. If so, it may return that slice
// instead of a copy.
func Remarshal(v any, earlier []byte) ([]byte, error) {
	if codecs.Load() == nil || v == nil {
		return marshalPlain(v, earlier)
	}
	return encodeHook(nil).encode(reflect.ValueOf(v), 0)
}

// MarshalPlain is json.Marshal without the escapes for HTML.
func MarshalPlain(v any) ([]byte, error) { return marshalPlain(v, nil) }

func marshalPlain(v any, earlier []byte) ([]byte, error) {
	w := lineWriter{expected: earlier}
	e := json.NewEncoder(&w)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return w.line, err
}

// A lineWriter collects one line without its newline. It does not copy a line that it expects.
type lineWriter struct{ expected, line []byte }

func (w *lineWriter) Write(b []byte) (int, error) {
	if text := bytes.TrimSuffix(b, []byte("\n")); w.line == nil && bytes.Equal(text, w.expected) {
		w.line = slices.Clip(w.expected)
	} else {
		w.line = append(w.line, text...)
	}
	return len(b), nil
}

func (h encodeHook) encode(v reflect.Value, depth int) (json.RawMessage, error) {
	switch r, kind := routeOf(v.Type()), v.Kind(); {
	case h != nil && isBinary(v.Type()) && v.CanInterface():
		return h(addressOf(v).Interface())
	case !r.encodes && (h == nil || !r.binary) && v.CanInterface(): // reflect can read an unexported embedded struct only by its fields
		if v.CanAddr() {
			v = v.Addr()
		}
		return MarshalPlain(v.Interface())
	case depth > maxCodecDepth:
		return nil, errTooDeep
	case r.codec != nil:
		return r.codec.encode(v)
	case kind == reflect.Struct:
		return h.encodeStruct(r, v, depth+1)
	case kind != reflect.Array && v.IsNil():
		return json.RawMessage("null"), nil
	case kind == reflect.Pointer, kind == reflect.Interface:
		return h.encode(v.Elem(), depth+1)
	case kind == reflect.Map:
		return h.encodeMap(v, depth+1)
	}
	return h.encodeList(v, depth+1)
}

// encode removes white space, which protojson varies between builds.
func (c *Codec) encode(v reflect.Value) (json.RawMessage, error) {
	text, err := c.Marshal(addressOf(v).Interface())
	if err != nil {
		return nil, fmt.Errorf("the codec for %v: %w", v.Type(), err)
	}
	var compact bytes.Buffer
	if json.Compact(&compact, text) != nil || !utf8.Valid(text) {
		return nil, fmt.Errorf("the codec for %v did not return valid JSON", v.Type())
	}
	return compact.Bytes(), nil
}

// addressOf returns a pointer to v, or to a copy of it.
func addressOf(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return v.Addr()
	}
	copied := reflect.New(v.Type())
	copied.Elem().Set(v)
	return copied
}

func (h encodeHook) encodeList(v reflect.Value, depth int) (json.RawMessage, error) {
	list := []byte("[")
	for i := range v.Len() {
		text, err := h.encode(v.Index(i), depth)
		if err != nil {
			return nil, err
		}
		list = append(append(list, text...), ',')
	}
	return append(bytes.TrimSuffix(list, []byte(",")), ']'), nil
}

func (h encodeHook) encodeMap(v reflect.Value, depth int) (json.RawMessage, error) {
	members := reflect.MakeMapWithSize(reflect.MapOf(v.Type().Key(), rawType), v.Len())
	for key, value := range v.Seq2() {
		text, err := h.encode(value, depth)
		if err != nil {
			return nil, err
		}
		members.SetMapIndex(key, reflect.ValueOf(text))
	}
	return MarshalPlain(members.Interface())
}

func (h encodeHook) encodeStruct(r *route, v reflect.Value, depth int) (json.RawMessage, error) {
	if r.err != nil {
		return nil, r.err
	}
	members := reflect.New(r.members)
	for i, f := range r.fields {
		part, absent := v.FieldByIndexErr(f.index)
		if absent != nil || f.omitEmpty && isOmittedAsEmpty(part) || f.omitZero && isOmittedAsZero(part) {
			continue
		}
		text, err := h.encodeField(f, part, depth)
		if err != nil {
			return nil, err
		}
		members.Elem().Field(i).SetBytes(text)
	}
	return MarshalPlain(members.Interface())
}

func (h encodeHook) encodeField(f field, v reflect.Value, depth int) (json.RawMessage, error) {
	if !f.quoted || routeOf(f.t).encodes {
		return h.encode(v, depth)
	}
	text, err := MarshalPlain(quotedCopy(v).Addr().Interface())
	if err != nil {
		return nil, err
	}
	return text[len(`{"V":`) : len(text)-1], nil
}

func isOmittedAsEmpty(v reflect.Value) bool {
	if v.Kind() == reflect.Array {
		return v.Len() == 0
	}
	return v.Kind() != reflect.Struct && isEmpty(v)
}

func isOmittedAsZero(v reflect.Value) bool {
	type zeroer interface{ IsZero() bool }
	switch t := v.Type(); {
	case !v.CanInterface():
	case t.Implements(reflect.TypeFor[zeroer]()):
		held := reflect.ValueOf(v.Interface())
		return !held.IsValid() || held.Kind() == reflect.Pointer && held.IsNil() || v.Interface().(zeroer).IsZero()
	case implements[zeroer](t):
		return addressOf(v).Interface().(zeroer).IsZero()
	}
	return v.IsZero()
}
