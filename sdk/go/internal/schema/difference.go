package schema

import (
	"bytes"
	"encoding/json"
	"reflect"
	"time"
)

// visited identifies a pointer that is being compared. A type with its own JSON methods can have cycles.
type visited struct {
	address uintptr
	t       reflect.Type
}

// difference returns the first field in which a decoded value differs from the one that was sent. It
// compares unexported fields only through their struct's JSON, because equal values can have several
// representations.
func difference(sent, got reflect.Value, place string, seen map[visited]bool) (field string, differs bool) {
	t := sent.Type()
	if !sent.CanInterface() {
		return "", false
	}
	if HasCodec(t) {
		return place, !sameJSON(sent, got)
	}
	if t == timeType {
		return place, !sent.Interface().(time.Time).Equal(got.Interface().(time.Time))
	}
	switch t.Kind() {
	case reflect.Pointer:
		at := visited{sent.Pointer(), t}
		if sent.IsNil() || got.IsNil() || seen[at] {
			return place, sent.IsNil() != got.IsNil() && !sameJSON(sent, got)
		}
		seen[at] = true
		return difference(sent.Elem(), got.Elem(), place, seen)
	case reflect.Slice, reflect.Array:
		if t.Elem().Kind() == reflect.Uint8 && planOf(t).marshals { // net.IP has two lengths for one address
			return place, !sameJSON(sent, got)
		}
		field, differs = place, sent.Len() != got.Len()
		for i := 0; !differs && i < sent.Len(); i++ {
			field, differs = difference(sent.Index(i), got.Index(i), place, seen)
		}
		return field, differs
	case reflect.Map:
		field, differs = place, sent.Len() != got.Len()
		for entries := sent.MapRange(); !differs && entries.Next(); {
			other := got.MapIndex(entries.Key())
			if !other.IsValid() { // == distinguishes equal times and equal pointers' targets
				return place, t.Key() != timeType && t.Key().Kind() != reflect.Pointer || !sameJSON(sent, got)
			}
			field, differs = difference(entries.Value(), other, place, seen)
		}
		return field, differs
	case reflect.Struct:
		p := planOf(t)
		for i := range p.fields {
			f := &p.fields[i]
			before, absent := sent.FieldByIndexErr(f.index)
			after, err := got.FieldByIndexErr(f.index)
			if err != nil {
				after = reflect.Zero(f.t)
			}
			if absent == nil {
				if field, differs = difference(before, after, f.place, seen); differs {
					return field, true
				}
			}
		}
		return place, p.marshals && !sameJSON(sent, got)
	case reflect.Interface, reflect.Func, reflect.Chan:
		return place, !sameJSON(sent, got)
	}
	return place, !sent.Equal(got) && sent.Equal(sent) // NaN does not equal itself
}

// sameJSON reports whether two values have the same JSON, apart from the order of members.
func sameJSON(a, b reflect.Value) bool {
	var x, y any
	first, second := jsonOf(a), jsonOf(b)
	decode := func(text []byte, v *any) bool {
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber()
		return d.Decode(v) == nil
	}
	if bytes.Equal(first, second) || reflect.DeepEqual(a.Interface(), b.Interface()) { // a map may be written in any order
		return true
	}
	return decode(first, &x) && decode(second, &y) && reflect.DeepEqual(x, y)
}
