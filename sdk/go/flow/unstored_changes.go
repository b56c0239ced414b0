package flow

import (
	"bytes"
	"encoding"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// To limit their cost, checks that only warn run for a method's first calls, and then for a sample.
const inspectedCalls, inspectionInterval = 16, 256

func isSampled(call uint64) bool { return call <= inspectedCalls || call%inspectionInterval == 0 }

// checkDeletion reports a method's notifications, and what it has changed in the state after DeleteState, unless it
// has only cleared fields.
func (a *actor) checkDeletion(blobs blobStore) error {
	t := reflect.TypeOf(a.state.value).Elem()
	after, _ := marshal(a.state.value) // the state is deleted, so it need not be valid
	zero, _ := marshal(reflect.New(t).Interface())
	before, now, cleared, _ := decodeAll[map[string]raw]('{', a.atDeletion, after, zero)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if text := now[name]; !bytes.Equal(text, before[name]) && !bytes.Equal(text, cleared[name]) && string(text) != "{}" && string(text) != "[]" {
			if !hasField(t, name) {
				name = "*" // the key of a map is data
			}
			problem := "a change to " + t.Name() + "." + name + " is not stored, because DeleteState takes effect when the method returns; submit another call that makes the change"
			if err := reportLoss(blobs, "the actor's state", problem); err != nil {
				return err
			}
		}
	}
	if len(a.changes.Notifications) > 0 {
		return reportLoss(blobs, "the actor's state", "the method's notifications would reach nobody, because DeleteState deletes them too; delete the state later, for example from a reminder")
	}
	return nil
}

// checkRepeats reports two parts of a state that share a value, which JSON stores twice.
func (a *actor) checkRepeats(blobs blobStore, f *function) error {
	if !blobs.isStrict() && !isSampled(f.writes.Add(1)) {
		return nil
	}
	if field := (referenceSet{}).repeated(reflect.ValueOf(a.state.value), f.state.Name()); field != "" {
		return reportLoss(blobs, "the actor's state", field+" refers to a value that occurs twice, and the next method gets separate copies; store a key or a copy instead")
	}
	return nil
}

type referenceSet map[reference]bool

type reference struct {
	address uintptr
	target  reflect.Type
}

// repeated adds the structs, maps and slices in a value, and returns the field of one that the set already has.
func (s referenceSet) repeated(v reflect.Value, field string) (found string) {
	if isScalar(v.Kind()) || v.Type().Size() == 0 || encodesItself(v.Type()) {
		return ""
	}
	visit := func(inner reflect.Value, name string) {
		if found == "" {
			found = s.repeated(inner, name)
		}
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		visit(v.Elem(), field)
	case reflect.Struct:
		if v.CanAddr() && !s.add(v.Addr()) {
			return field
		}
		for i := range v.NumField() {
			if isScalar(v.Field(i).Kind()) {
				continue
			}
			if f := v.Type().Field(i); (f.IsExported() || f.Anonymous) && f.Tag.Get("json") != "-" {
				visit(v.Field(i), v.Type().Name()+"."+f.Name)
			}
		}
	case reflect.Map:
		if !v.IsNil() && !s.add(v) {
			return field
		}
		for _, inner := range v.Seq2() {
			visit(inner, field)
		}
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Len() > 0 && !s.add(v) {
			return field
		}
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			visit(v.Index(i), field)
		}
	default:
	}
	return found
}

func (s referenceSet) add(v reflect.Value) (isNew bool) {
	r := reference{v.Pointer(), v.Type()}
	isNew, s[r] = !s[r], true
	return isNew
}

// isScalar reports whether a kind cannot refer to other values. That includes reflect.Invalid.
func isScalar(k reflect.Kind) bool { return k <= reflect.Complex128 || k == reflect.String }

func encodesItself(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return schema.HasCodec(t) || p.Implements(reflect.TypeFor[json.Marshaler]()) || p.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}
