package flow

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"unicode/utf8"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

const maxKeyBytes, maxKeyParts = 512, 16

// A mapKey is the key of a stored map in a form that can be compared.
type mapKey struct {
	text  raw
	parts []keyPart
}

type keyPart struct {
	number int64
	text   string
}

// partsOf returns a tuple's elements, or else the key itself.
func partsOf(key reflect.Value) (parts []reflect.Value, isTuple bool) {
	switch key.Kind() {
	case reflect.Struct:
		for i := range key.NumField() {
			parts = append(parts, key.Field(i))
		}
	case reflect.Array:
		for i := range key.Len() {
			parts = append(parts, key.Index(i))
		}
	default:
		return []reflect.Value{key}, false
	}
	return parts, true
}

func encodeKey[K any](key K) (k mapKey, err error) {
	parts, isTuple := partsOf(reflect.ValueOf(&key).Elem())
	values, size := []any{}, 0
	for _, p := range parts {
		switch {
		case p.CanSet() && p.Kind() == reflect.String && utf8.ValidString(p.String()):
			k.parts, values, size = append(k.parts, keyPart{text: p.String()}), append(values, p.String()), size+p.Len()
		case p.CanSet() && (p.CanInt() || p.CanUint() && p.Uint() <= math.MaxInt64):
			n := p.Convert(reflect.TypeFor[int64]()).Int()
			k.parts, values, size = append(k.parts, keyPart{number: n}), append(values, n), size+8
		default:
			return k, rejectf(ErrBadResult, "a map's key must be a UTF-8 string, an integer that fits int64, or an array or a struct with exported fields of those, not %#v", key)
		}
	}
	if size > maxKeyBytes || len(parts) > maxKeyParts {
		return k, rejectf(ErrBadResult, "a map's key is too large: %d bytes in %d parts (limit %d in %d)", size, len(parts), maxKeyBytes, maxKeyParts)
	}
	if k.text = mustMarshal(values); !isTuple {
		k.text = k.text[1 : len(k.text)-1]
	}
	return k, nil
}

func decodeKey[K any](text raw) (key K, err error) {
	parts, isTuple := partsOf(reflect.ValueOf(&key).Elem())
	texts := [][]byte{text}
	if text[0] == '[' {
		texts = wire.Elements(text)
	}
	fits := isTuple == (text[0] == '[') && len(texts) == len(parts)
	for i := 0; fits && i < len(parts); i++ {
		var part keyPart
		switch p := parts[i]; {
		case p.CanSet() && p.Kind() == reflect.String && unmarshal(texts[i], &part.text) == nil:
			p.SetString(part.text)
		case p.CanSet() && unmarshal(texts[i], &part.number) == nil &&
			(p.CanInt() && !p.OverflowInt(part.number) || p.CanUint() && part.number >= 0 && !p.OverflowUint(uint64(part.number))):
			p.Set(reflect.ValueOf(part.number).Convert(p.Type()))
		default:
			fits = false
		}
	}
	if !fits {
		return key, rejectf(ErrBadValue, "cannot decode the map's key %s as %T", text, key)
	}
	return key, nil
}

// compare orders two keys of one type as a node does.
func (k mapKey) compare(other mapKey) int {
	return slices.CompareFunc(k.parts, other.parts, func(a, b keyPart) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.text, b.text))
	})
}
