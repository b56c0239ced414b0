package schema

import (
	"bytes"
	"reflect"
)

// A Change says how a value differs from an earlier one.
type Change int

// The changes, from the smallest to the largest.
const (
	Same      Change = iota
	Reordered        // probably the same: a type that contains a map has written the same bytes in another order
	Different
)

// Compare compares the value behind the pointer v, whose JSON is text, with earlier JSON of its type.
// The texts can differ although nothing has changed, because a marshaler may write a map in any order.
func Compare(v any, text, earlier []byte) Change {
	if bytes.Equal(text, earlier) {
		return Same
	}
	now := reflect.ValueOf(v).Elem()
	if !IsPermutation(text, earlier) || planOf(now.Type()).exact && !reachesCodec(now.Type(), false, map[reflect.Type]bool{}) {
		return Different
	}
	old := reflect.New(now.Type())
	if Unmarshal(earlier, old.Interface()) != nil {
		return Different
	}
	return compare(old.Elem(), now)
}

func compare(old, now reflect.Value) (change Change) {
	t := now.Type()
	switch kind := t.Kind(); {
	case !now.CanInterface(): // an embedded struct of an unexported type, with a tag
		return Different
	case planOf(t).marshals || kind == reflect.Interface:
		return compareWhole(old, now)
	case kind == reflect.Pointer && !old.IsNil() && !now.IsNil():
		return compare(old.Elem(), now.Elem())
	case kind == reflect.Array, kind == reflect.Slice && old.Len() == now.Len() && now.Len() > 0:
		for i := 0; i < now.Len() && change != Different; i++ {
			change = max(change, compare(old.Index(i), now.Index(i)))
		}
	case kind == reflect.Map && old.Len() == now.Len() && now.Len() > 0:
		for entries := now.MapRange(); change != Different && entries.Next(); {
			other := old.MapIndex(entries.Key())
			if !other.IsValid() {
				return compareWhole(old, now)
			}
			change = max(change, compare(other, entries.Value()))
		}
	case kind == reflect.Struct:
		for _, f := range planOf(t).fields {
			before, absent := old.FieldByIndexErr(f.index)
			after, err := now.FieldByIndexErr(f.index)
			if absent != nil || err != nil {
				return compareWhole(old, now)
			}
			if f.name != "" {
				change = max(change, compare(before, after))
			}
		}
	case !bytes.Equal(jsonOf(old), jsonOf(now)):
		return Different
	}
	return change
}

func compareWhole(old, now reflect.Value) Change {
	before, after := jsonOf(old), jsonOf(now)
	switch {
	case bytes.Equal(before, after), reflect.DeepEqual(old.Interface(), now.Interface()):
		return Same
	case IsPermutation(before, after) && hasMap(now, map[visited]bool{}):
		return Reordered
	}
	return Different
}

// IsPermutation reports whether two texts have the same bytes, in any order.
func IsPermutation(a, b []byte) bool {
	if len(a) != len(b) {
		return false
	}
	var counts [256]int
	for i := range a {
		counts[a[i]]++
		counts[b[i]]--
	}
	return counts == [256]int{}
}

// hasMap reports whether a value contains a map with several entries, also in unexported fields.
func hasMap(v reflect.Value, seen map[visited]bool) bool {
	switch v.Kind() {
	case reflect.Map:
		entries := v.MapRange()
		return v.Len() > 1 || entries.Next() && firstVisit(v, seen) && hasMap(entries.Value(), seen)
	case reflect.Pointer:
		return firstVisit(v, seen) && hasMap(v.Elem(), seen)
	case reflect.Interface:
		return hasMap(v.Elem(), seen)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if hasMap(v.Index(i), seen) {
				return true
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if hasMap(v.Field(i), seen) {
				return true
			}
		}
	default:
	}
	return false
}

func firstVisit(v reflect.Value, seen map[visited]bool) (isFirst bool) {
	at := visited{v.Pointer(), v.Type()}
	isFirst, seen[at] = !seen[at], true
	return isFirst
}
