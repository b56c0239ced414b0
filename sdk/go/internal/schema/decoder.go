package schema

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
)

// Unmarshal is json.Unmarshal with the registered codecs. A number in an interface is a json.Number.
func Unmarshal(text []byte, v any) error {
	if codecs.Load() != nil {
		return UnmarshalBinary(text, v, nil)
	}
	return unmarshalPlain(text, v)
}

func unmarshalPlain(text []byte, v any) error {
	// A Decoder copies the text, and scans it once more.
	if v != nil && routeOf(reflect.TypeOf(v)).static {
		if err := json.Unmarshal(text, v); err == nil || json.Valid(text) {
			return err
		}
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(v)
}

// isStatic reports whether a type has no interface and no method for decoding, at any depth. Such a type
// needs no UseNumber, and cannot keep or change its text.
func isStatic(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || t == timeType {
		return true
	}
	seen[t] = true
	if _, streams := reflect.PointerTo(t).MethodByName("UnmarshalJSONFrom"); streams || t.Kind() == reflect.Interface ||
		implements[json.Unmarshaler](t) || implements[encoding.TextUnmarshaler](t) {
		return false
	}
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		if !isStatic(t.Field(i).Type, seen) {
			return false
		}
	}
	return (t.Kind() != reflect.Map || isStatic(t.Key(), seen)) && (!hasElem(t) || isStatic(t.Elem(), seen))
}

func (h decodeHook) decode(text []byte, v reflect.Value) error {
	switch r := routeOf(v.Type()); {
	case h != nil && isBinary(v.Type()) && v.CanInterface():
		return h(text, v.Addr().Interface())
	case !r.decodes && (h == nil || !r.binary) && v.CanInterface():
		return unmarshalPlain(text, v.Addr().Interface())
	case string(text) == "null":
		if isNullable(v.Type()) && v.CanSet() {
			v.SetZero()
		}
		return nil
	case r.codec != nil:
		return r.codec.Unmarshal(bytes.Clone(text), v.Addr().Interface()) // it may keep or change its argument
	case v.Kind() == reflect.Struct:
		return h.decodeStruct(r, text, v)
	case v.Kind() == reflect.Map:
		return h.decodeMap(text, v)
	case v.Kind() == reflect.Pointer:
		if err := allocate(v); err != nil {
			return err
		}
		return h.decode(text, v.Elem())
	}
	return h.decodeList(text, v)
}

// allocate sets v to a new value if it is a nil pointer.
func allocate(v reflect.Value) error {
	if v.Kind() != reflect.Pointer || !v.IsNil() {
		return nil
	}
	if !v.CanSet() {
		return fmt.Errorf("cannot set an embedded pointer to the unexported struct %v", v.Type().Elem())
	}
	v.Set(reflect.New(v.Type().Elem()))
	return nil
}

// split decodes the JSON of a value of the type t into a new container of raw parts.
func split(text []byte, t, container reflect.Type) (reflect.Value, error) {
	parts := reflect.New(container)
	err := json.Unmarshal(text, parts.Interface())
	if mismatch := new(json.UnmarshalTypeError); errors.As(err, &mismatch) && mismatch.Type == container {
		mismatch.Type = t
	}
	return parts.Elem(), err
}

func (h decodeHook) decodeList(text []byte, v reflect.Value) error {
	elements, err := split(text, v.Type(), reflect.SliceOf(rawType))
	if err != nil {
		return err
	}
	if v.SetZero(); v.Kind() == reflect.Slice {
		v.Set(reflect.MakeSlice(v.Type(), elements.Len(), elements.Len()))
	}
	for i := range min(v.Len(), elements.Len()) {
		if err := h.decode(elements.Index(i).Bytes(), v.Index(i)); err != nil {
			return fmt.Errorf("element %d: %w", i, err)
		}
	}
	return nil
}

func (h decodeHook) decodeMap(text []byte, v reflect.Value) error {
	members, err := split(text, v.Type(), reflect.MapOf(v.Type().Key(), rawType))
	if err != nil {
		return err
	}
	if v.IsNil() {
		v.Set(reflect.MakeMapWithSize(v.Type(), members.Len()))
	}
	for key, member := range members.Seq2() {
		value := reflect.New(v.Type().Elem()).Elem()
		// The order of a map is random, but a replay must get the same error.
		if failure := h.decode(member.Bytes(), value); failure != nil && (err == nil || failure.Error() < err.Error()) {
			err = failure
		}
		v.SetMapIndex(key, value)
	}
	return err
}

func (h decodeHook) decodeStruct(r *route, text []byte, v reflect.Value) error {
	if r.err != nil {
		return r.err
	}
	members, err := split(text, v.Type(), r.members)
	if err != nil {
		return err
	}
	for i, f := range r.fields {
		if member := members.Field(i).Bytes(); member != nil {
			if err := h.decodeField(f, member, v); err != nil {
				return fmt.Errorf("%s: %w", f.name, err)
			}
		}
	}
	return nil
}

// decodeField sets a field in the struct v.
func (h decodeHook) decodeField(f field, text []byte, v reflect.Value) error {
	for _, i := range f.index {
		if err := allocate(v); err != nil {
			return err
		}
		v = reflect.Indirect(v).Field(i)
	}
	if !f.quoted || routeOf(f.t).decodes {
		return h.decode(text, v)
	}
	holder := quotedCopy(v)
	err := unmarshalPlain(fmt.Appendf(nil, `{"V":%s}`, text), holder.Addr().Interface())
	v.Set(holder.Field(0))
	return err
}
