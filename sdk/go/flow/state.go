package flow

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// A state is an actor's state during one method.
type state struct {
	value  any // a pointer to the user's struct
	stored raw // nil for a new actor
	// loaded is the JSON of value before the method. It is nil if stored can stand in for it, which
	// saves most methods a second encoding.
	loaded raw
	// mustNotChange is set if a change would fail the method. A value that is probably the same then counts
	// as unchanged, and sets reordered.
	mustNotChange, reordered bool
	latest                   raw // the JSON of value after the method
}

// loadState decodes a state. Unless exact is set, another spelling of the same value counts as a change.
func loadState(blobs blobStore, t reflect.Type, stored raw, exact bool) (s state, err error) {
	s = state{value: reflect.New(t).Interface(), stored: stored}
	if stored != nil && !exact && !bytes.Contains(stored, []byte(blobTag)) && !schema.HasUnmarshaler(t) {
		d := newDecoder(stored)
		if d.DisallowUnknownFields(); d.Decode(s.value) == nil {
			return s, nil
		}
		s.value = reflect.New(t).Interface()
	}
	if err := decodeState(blobs, t, &s); err != nil {
		return s, err
	}
	s.loaded, err = s.marshal()
	return s, err
}

func decodeState(blobs blobStore, t reflect.Type, s *state) error {
	if _, ok := s.value.(json.Unmarshaler); !ok || len(s.stored) == 0 || bytes.Contains(s.stored, []byte(blobTag)) {
		return decode(blobs, "the actor's state", s.stored, s.value)
	}
	if checked := checkedStates.take(t, s.stored); checked != nil {
		s.value = checked
	} else if err := schema.DecodeValid(s.stored, s.value); err != nil {
		return rejectf(ErrBadValue, "cannot decode the actor's state: %v", err)
	}
	return nil
}

// check is checkValue for a state. It saves the decoded copy for the next method.
func (s *state) check(blobs blobStore, by reader, text raw) error {
	found, decoded := schema.Losses(s.value, text)
	if _, ok := decoded.(json.Unmarshaler); ok {
		checkedStates.put(text, decoded)
	}
	return reportFindings(blobs, by, "the actor's state", s.value, text, found)
}

func (s *state) marshal() (raw, error) {
	text, err := schema.Remarshal(s.value, s.loaded)
	if err != nil {
		return nil, rejectf(ErrBadResult, "cannot encode the actor's state: %v", err)
	}
	if text[0] != '{' {
		return nil, rejectf(ErrBadResult, "the actor's state must be a JSON object, not %.40s", text)
	}
	return text, nil
}

// changed returns the state to store, or nil if the method has not changed it.
func (s *state) changed(blobs blobStore) (raw, error) {
	text, err := s.marshal()
	if err != nil {
		return nil, err
	}
	change := schema.Same
	if s.latest = text; !bytes.Equal(text, s.stored) {
		change = schema.Compare(s.value, text, s.loaded)
	}
	// A change to a part that JSON drops leaves the text unchanged.
	if s.reordered = change == schema.Reordered && s.mustNotChange; s.reordered || change == schema.Same {
		return nil, s.check(blobs, sameActor, text)
	}
	if err := s.check(blobs, nextMethod, text); err != nil {
		return nil, err
	}
	if s.stored != nil && s.loaded != nil {
		text = keepUndeclared(reflect.TypeOf(s.value).Elem(), s.stored, s.loaded, text)
	}
	if text, err = storeBlobs(blobs, text, nil); err == nil && len(text) > maxStored {
		err = rejectf(ErrBadResult, "the actor's state is too large: %d bytes of JSON (limit %d); move its largest collection to a flow.StoredMap", len(text), maxStored)
	}
	return text, err
}

// isUnchanged reports whether the value behind v, whose JSON is text, is still the one that was loaded.
// A reader gets the benefit of the doubt, and a writer does not, so that no write is lost.
func isUnchanged(v any, text, loaded raw, isReader bool) bool {
	change := schema.Compare(v, text, loaded)
	return change == schema.Same || change == schema.Reordered && isReader
}

// keepUndeclared is merge for a value of the type t. It returns after instead if the kept members would
// override the change, as they do if an UnmarshalJSON method converts an old member to a new one.
func keepUndeclared(t reflect.Type, stored, before, after raw) raw {
	merged := merge(stored, before, after)
	if bytes.Equal(merged, after) || !schema.HasUnmarshaler(t) {
		return merged
	}
	v, text := reencode(t, merged)
	if _, want := reencode(t, after); schema.Compare(v, text, want) == schema.Different {
		return after
	}
	return merged
}

// reencode returns what text decodes to, with empty blobs, and its JSON. That is nil after an error.
func reencode(t reflect.Type, text raw) (any, raw) {
	text, _ = rewriteHandles(text, func(h *handle) error {
		*h = handle{Type: bytesType}
		h.setData(nil)
		return nil
	})
	v := reflect.New(t).Interface()
	if unmarshal(text, v) != nil {
		return v, nil
	}
	text, _ = marshal(v)
	return v, text
}

// merge applies the change from before to after to a stored value, whose decoded form was before. The
// result keeps the members that decoding has dropped, and the handles of unchanged blobs.
func merge(stored, before, after raw) raw {
	if bytes.Equal(before, after) && stored != nil {
		return stored
	}
	if bytes.Equal(stored, before) || bytes.HasPrefix(after, []byte("{"+blobTag)) {
		return after
	}
	if s, b, a, ok := decodeAll[map[string]raw]('{', stored, before, after); ok {
		declared := map[string]bool{} // encoding/json ignores the case of a field's name
		for name := range b {
			declared[strings.ToLower(name)] = true
		}
		for name, value := range a {
			a[name], declared[strings.ToLower(name)] = merge(s[name], b[name], value), true
		}
		for name, value := range s {
			if !declared[strings.ToLower(name)] {
				a[name] = value
			}
		}
		return mustMarshal(a)
	}
	// A set that was written in another order has lost nothing, and its positions mean nothing.
	if s, b, a, ok := decodeAll[[]raw]('[', stored, before, after); ok && len(s) == len(b) && !schema.IsPermutation(stored, before) {
		return mustMarshal(mergeElements(s, b, a))
	}
	return after
}

// mergeElements recognizes an unchanged element anywhere in a list. It recognizes a changed one only
// if the list has kept its length, and no element has moved.
func mergeElements(stored, before, after []raw) []raw {
	positions, inPlace := map[string][]int{}, len(before) == len(after)
	kept := func(i int) bool { return i < min(len(before), len(after)) && bytes.Equal(before[i], after[i]) }
	for i, element := range before {
		if !kept(i) {
			positions[string(element)] = append(positions[string(element)], i)
		}
	}
	var changed []int
	for i, element := range after {
		if from := positions[string(element)]; kept(i) {
			after[i] = stored[i]
		} else if len(from) > 0 {
			after[i], positions[string(element)], inPlace = stored[from[0]], from[1:], false
		} else {
			changed = append(changed, i)
		}
	}
	for _, i := range changed {
		if inPlace {
			after[i] = merge(stored[i], before[i], after[i])
		}
	}
	return after
}

// decodeAll decodes three values if they all start with an opening bracket.
func decodeAll[T any](bracket byte, x, y, z raw) (a, b, c T, ok bool) {
	read := func(text raw, v *T) bool { return len(text) > 0 && text[0] == bracket && unmarshal(text, v) == nil }
	ok = read(x, &a) && read(y, &b) && read(z, &c)
	return a, b, c, ok
}
