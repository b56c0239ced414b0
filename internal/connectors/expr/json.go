package expr

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

var errTooLarge = fmt.Errorf("the result is too large (limit %d bytes)", MaxResult)

// decode converts JSON to a CEL value. Empty text is null.
func decode(text []byte) (ref.Val, error) {
	if len(text) == 0 {
		return types.NullValue, nil
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var value any
	if err := d.Decode(&value); err != nil {
		return nil, err
	}
	return convert(value), nil
}

func convert(value any) ref.Val {
	switch v := value.(type) {
	case bool:
		return types.Bool(v)
	case string:
		return types.String(v)
	case json.Number:
		return number(string(v))
	case []any:
		list := make([]ref.Val, len(v))
		for i, element := range v {
			list[i] = convert(element)
		}
		return types.NewRefValList(types.DefaultTypeAdapter, list)
	case map[string]any:
		object := make(map[ref.Val]ref.Val, len(v))
		for key, member := range v {
			object[types.String(key)] = convert(member)
		}
		return types.NewRefValMap(types.DefaultTypeAdapter, object)
	}
	return types.NullValue
}

// number returns an int for a number without a fraction or an exponent, if it fits 64 bits.
func number(text string) ref.Val {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return types.Int(n)
	}
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		return types.Uint(n)
	}
	return doubleOrDecimal(text)
}

// encoder writes CEL values as JSON. It stops at MaxResult bytes, because a small value can contain
// the same list many times.
type encoder struct{ bytes.Buffer }

func (w *encoder) value(value ref.Val) error {
	switch v := value.(type) {
	case types.Null:
		w.WriteString("null")
	case types.Bool, types.Int, types.Uint:
		fmt.Fprint(w, v.Value())
	case types.Double:
		return w.double(float64(v))
	case decimal:
		w.WriteString(v.text)
	case types.String:
		w.string(string(v))
	case types.Bytes:
		w.string(base64.StdEncoding.EncodeToString(v))
	case types.Timestamp, types.Duration:
		return w.value(v.ConvertToType(types.StringType))
	case *types.Optional:
		if !v.HasValue() {
			return w.value(types.NullValue)
		}
		return w.value(v.GetValue())
	case traits.Lister:
		return w.list(v)
	case traits.Mapper:
		return w.object(v)
	default:
		return fmt.Errorf("the result contains a value of the type %s, which cannot be converted to JSON", value.Type().TypeName())
	}
	return w.checkSize()
}

func (w *encoder) checkSize() error {
	if w.Len() > MaxResult {
		return errTooLarge
	}
	return nil
}

// double writes 3.0 instead of 3, so that the next expression reads the same type.
func (w *encoder) double(f float64) error {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		return fmt.Errorf("the result contains the number %v, which cannot be converted to JSON", f)
	}
	text, err := json.Marshal(f)
	if !bytes.ContainsAny(text, ".e") {
		text = append(text, ".0"...)
	}
	w.Write(text)
	if err != nil {
		return err
	}
	return w.checkSize()
}

func (w *encoder) string(s string) {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	_ = e.Encode(s)         // a string always has a JSON form
	w.Truncate(w.Len() - 1) // the newline
}

func (w *encoder) list(list traits.Lister) error {
	w.WriteByte('[')
	for i, it := 0, list.Iterator(); it.HasNext() == types.True; i++ {
		if i > 0 {
			w.WriteByte(',')
		}
		if err := w.value(it.Next()); err != nil {
			return err
		}
	}
	w.WriteByte(']')
	return w.checkSize()
}

func (w *encoder) object(object traits.Mapper) error {
	w.WriteByte('{')
	for i, key := range sortedKeys(object) {
		name, ok := key.(types.String)
		if !ok {
			return fmt.Errorf("the result contains an object with the key %v, but keys must be strings; convert the key with string()", key.Value())
		}
		if err := w.member(i, string(name), object.Get(key)); err != nil {
			return err
		}
	}
	w.WriteByte('}')
	return w.checkSize()
}

// member writes the i-th member of an object.
func (w *encoder) member(i int, name string, value ref.Val) error {
	if i > 0 {
		w.WriteByte(',')
	}
	w.string(name)
	w.WriteByte(':')
	return w.value(value)
}

// encodeJSON implements json.encode.
func encodeJSON(value ref.Val) ref.Val {
	var w encoder
	if err := w.value(value); err != nil {
		return types.WrapErr(err)
	}
	return types.String(w.String())
}

// decodeJSON implements json.decode.
func decodeJSON(text ref.Val) ref.Val {
	encoded := []byte(text.(types.String))
	value, err := decode(encoded)
	if err != nil || !json.Valid(encoded) { // decode accepts empty text, and extra text after a value
		return types.NewErr("the text is not valid JSON")
	}
	return value
}
