package flow

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"unicode/utf8"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// The limits of a node, in bytes of JSON.
const (
	maxValue  = 64 << 20
	maxStored = 256 << 10 // a state, an item or a checkpoint
)

type (
	raw    = json.RawMessage
	object = map[string]any
)

// None is the input of a function without arguments, or the result of one without a value.
type None struct{}

// MarshalJSON returns null.
func (None) MarshalJSON() ([]byte, error) { return []byte("null"), nil }

// UnmarshalJSON discards any value.
func (*None) UnmarshalJSON([]byte) error { return nil }

// Named, embedded in an input struct, sends the struct's fields as named arguments. Use it to call a
// function with several parameters in Python or Node.js.
type Named struct{}

func (Named) isNamed() {}

// marshal returns a value's JSON. Callers pass a pointer, so that marshalers with a pointer receiver apply.
func marshal(v any) (raw, error) { return schema.Marshal(v) }

// mustMarshal encodes a value that this package has built from valid parts.
func mustMarshal(v any) raw {
	text, err := schema.MarshalPlain(v)
	if err != nil {
		panic(err)
	}
	return text
}

func newDecoder(text []byte) *json.Decoder {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d
}

func unmarshal(text []byte, v any) error { return schema.Unmarshal(text, v) }

// checkExported refuses a type whose whole value JSON would silently drop. t may be nil.
func checkExported(what string, t reflect.Type) error {
	if t == nil {
		return nil
	}
	if name := schema.Opaque(t); name != "" {
		return rejectf(ErrBadResult, "%s would be lost, because its struct has only unexported fields, such as %s", what, name)
	}
	return nil
}

// encode returns a value's JSON, after it has stored the value's large blobs. what names the value in
// errors.
func encode(blobs blobStore, what string, v any, limit int) (raw, error) {
	return encodeFor(anyLanguage, blobs, what, v, limit)
}

// encodeFor is encode for a known reader. Unless that is anyLanguage, v must be a pointer.
func encodeFor(by reader, blobs blobStore, what string, v any, limit int) (raw, error) {
	if text := schema.MarshalScalar(v); text != nil && len(text) <= limit { // it can lose nothing, and has no blobs
		return text, nil
	}
	if err := checkExported(what, reflect.TypeOf(v)); err != nil {
		return nil, err
	}
	var large largeData
	text, err := large.marshal(v)
	if err != nil {
		return nil, rejectf(ErrBadResult, "cannot encode %s: %v", what, err)
	}
	if err := checkValue(blobs, by, what, v, text); err != nil {
		return nil, err
	}
	if text, err = storeBlobs(blobs, text, large); err != nil {
		return nil, err
	}
	if len(text) > limit {
		return nil, rejectf(ErrBadResult, "%s is too large: %d bytes of JSON (limit %d)", what, len(text), limit)
	}
	return text, nil
}

// decode is the reverse of encode. An empty text leaves v unchanged.
func decode(blobs blobStore, what string, text []byte, v any) (err error) {
	if len(text) == 0 || schema.UnmarshalScalar(text, v) {
		return nil
	}
	// Bytes cannot read a stored blob by itself.
	if err = unmarshal(text, v); errors.Is(err, errStoredBlob) {
		var readErr error
		if err, readErr = unmarshalStored(blobs, text, v); readErr != nil {
			return readErr
		}
	}
	// Within a type's own JSON methods, it needs its data in the text. Named blobs are usually meant for a
	// File, so they are loaded only if the unnamed ones were not enough.
	for round := 0; round < 2 && errors.Is(err, errStoredBlob); round++ {
		if text, err = loadBlobs(blobs, text, round > 0); err != nil {
			return err
		}
		err = unmarshal(text, v)
	}
	if err != nil {
		return rejectf(ErrBadValue, "cannot decode %s: %v", what, err)
	}
	if problem := schema.Ignored(reflect.TypeOf(v), text); problem != "" {
		return rejectf(ErrBadValue, "cannot decode %s: %s", what, problem)
	}
	return nil
}

// A target is a call that has not been encoded yet.
type target struct {
	socket        string
	actorID       *string
	input         any // a pointer
	isNone, named bool
}

func newTarget[In any](socket string, actorID *string, in In) target {
	_, isNone := any(in).(None)
	_, named := any(in).(interface{ isNamed() })
	return target{socket, actorID, &in, isNone, named}
}

// arguments returns the positional arguments, followed by an object with the named ones.
func (t target) arguments(blobs blobStore) (list []raw, err error) {
	if t.actorID != nil {
		if !utf8.ValidString(*t.actorID) { // JSON would give different IDs the same text
			return nil, rejectf(ErrBadResult, "an actor's ID must be valid UTF-8, not %q", *t.actorID)
		}
		list = append(list, mustMarshal(t.actorID))
	}
	if t.isNone {
		return append(list, raw("{}")), nil
	}
	text, err := encode(blobs, "the input of "+t.socket, t.input, maxValue)
	if err != nil || t.named && text[0] == '{' {
		return append(list, text), err
	}
	return append(list, text, raw("{}")), nil
}
