package schema

import (
	"bytes"
	"reflect"
	"slices"
)

// A hook replaces the JSON methods of flow.Bytes and flow.File for one value, so that their data need not
// pass through JSON. It can be nil. It does not reach into other types that have their own JSON methods.
type (
	encodeHook func(pointer any) ([]byte, error)
	decodeHook func(text []byte, pointer any) error
)

func isBinary(t reflect.Type) bool {
	return t.PkgPath() == flowPackage && (t.Name() == "Bytes" || t.Name() == "File")
}

// reachesBinary reports whether a type declares flow.Bytes or flow.File outside all other types with their
// own JSON form.
func reachesBinary(t reflect.Type, seen map[reflect.Type]bool) bool {
	if isBinary(t) || seen[t] || hasOwnForm(t) {
		return isBinary(t)
	}
	if seen[t] = true; hasElem(t) {
		return reachesBinary(t.Elem(), seen)
	}
	return slices.ContainsFunc(fieldsOf(t), func(f field) bool { return f.problem == "" && reachesBinary(f.t, seen) })
}

// MarshalBinary is [Marshal], but hook encodes each flow.Bytes and flow.File, to which it gets a pointer.
// That is slower for the rest of the value, so it happens only if one of them is large.
func MarshalBinary(v any, isLarge func(pointer any) bool, hook encodeHook) ([]byte, error) {
	if v != nil {
		if found, err := findBinary(reflect.ValueOf(v), isLarge, 0); found && err == nil {
			return hook.encode(reflect.ValueOf(v), 0)
		}
	}
	return Marshal(v)
}

// UnmarshalBinary is [Unmarshal], but hook decodes each flow.Bytes and flow.File.
func UnmarshalBinary(text []byte, v any, hook decodeHook) error {
	if pointer := reflect.ValueOf(v); pointer.Kind() == reflect.Pointer && !pointer.IsNil() {
		return hook.decode(bytes.TrimSpace(text), pointer.Elem())
	}
	return unmarshalPlain(text, v)
}

// findBinary visits the whole value, so that it also detects a cycle.
func findBinary(v reflect.Value, isLarge func(any) bool, depth int) (found bool, err error) {
	visit := func(part reflect.Value) bool {
		var inPart bool
		inPart, err = findBinary(part, isLarge, depth+1)
		found = found || inPart
		return err == nil
	}
	switch r, kind := routeOf(v.Type()), v.Kind(); {
	case !r.binary:
	case depth > maxCodecDepth:
		return false, errTooDeep
	case isBinary(v.Type()):
		return v.CanInterface() && isLarge(addressOf(v).Interface()), nil
	case kind == reflect.Struct:
		for _, f := range r.fields {
			if part, absent := v.FieldByIndexErr(f.index); absent == nil && !visit(part) {
				break
			}
		}
	case kind == reflect.Pointer:
		if !v.IsNil() {
			visit(v.Elem())
		}
	default:
		for _, part := range v.Seq2() {
			if !visit(part) {
				break
			}
		}
	}
	return found, err
}
