package flow

import (
	"maps"
	"reflect"
	"time"
)

const (
	sweepBytes = 4 << 20 // of fetched entries, after which the unneeded ones are dropped
	entryBytes = 200     // counted for each entry besides its JSON
)

// sweep drops the fetched entries that the commit does not need, if there are many. Go cannot tell
// whether a method still refers into a value, so a writer keeps each value that has a reference.
func (m *openMap) sweep(readOnly bool) {
	if m.fetched < sweepBytes+len(m.entries)*entryBytes/2 {
		return
	}
	m.fetched = 0
	maps.DeleteFunc(m.entries, func(_ string, e *mapEntry) bool {
		if e.written {
			return false
		}
		drops := !hasReference(reflect.ValueOf(e.value).Elem())
		if !drops && readOnly {
			text, err := marshal(e.value)
			drops = err == nil && isUnchanged(e.value, text, e.loaded, true)
		}
		m.swept = m.swept || drops
		return drops
	})
}

// hasReference reports whether a change to a copy of a value can change the value.
func hasReference(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer, reflect.Map:
		return !v.IsNil() && v.Type() != reflect.TypeFor[*time.Location]()
	case reflect.Slice:
		return v.Len() > 0
	case reflect.Interface:
		return hasReference(v.Elem())
	case reflect.Struct:
		return anyHasReference(v.NumField(), v.Field)
	case reflect.Array:
		return anyHasReference(v.Len(), v.Index)
	default:
		return false
	}
}

func anyHasReference(n int, part func(int) reflect.Value) bool {
	for i := range n {
		if hasReference(part(i)) {
			return true
		}
	}
	return false
}
