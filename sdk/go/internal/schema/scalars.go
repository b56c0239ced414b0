package schema

import "strconv"

// This file handles the most common small values, for which encoding/json takes longer than most steps run.

// MarshalScalar is [Marshal] for an int, an int64, a bool or a plain string, or for a pointer to one. It
// returns nil for all other values.
func MarshalScalar(v any) []byte {
	if n, ok := valueOf[int](v); ok {
		return strconv.AppendInt(nil, int64(n), 10)
	}
	if n, ok := valueOf[int64](v); ok {
		return strconv.AppendInt(nil, n, 10)
	}
	if b, ok := valueOf[bool](v); ok {
		return strconv.AppendBool(nil, b)
	}
	if s, ok := valueOf[string](v); ok && IsPlain(s) {
		return append(append(append(make([]byte, 0, len(s)+2), '"'), s...), '"')
	}
	return nil
}

func valueOf[T any](v any) (T, bool) {
	if p, ok := v.(*T); ok && p != nil {
		return *p, true
	}
	value, ok := v.(T)
	return value, ok
}

// UnmarshalScalar is [Unmarshal] for the same types. It reports whether it has set v.
func UnmarshalScalar(text []byte, v any) bool {
	switch p := v.(type) {
	case *int:
		n, length := LeadingInteger(text)
		return setIf(p, int(n), length > 0 && length == len(text) && int64(int(n)) == n)
	case *int64:
		n, length := LeadingInteger(text)
		return setIf(p, n, length > 0 && length == len(text))
	case *bool:
		return setIf(p, string(text) == "true", string(text) == "true" || string(text) == "false")
	case *string:
		last := len(text) - 1
		return last > 0 && text[0] == '"' && text[last] == '"' && IsPlain(text[1:last]) && setIf(p, string(text[1:last]), true)
	}
	return false
}

func setIf[T any](p *T, value T, valid bool) bool {
	if valid = valid && p != nil; valid {
		*p = value
	}
	return valid
}

// LeadingInteger reads the JSON integer at the start of a text, up to 18 digits. The length is 0 if there is none.
func LeadingInteger(text []byte) (n int64, length int) {
	sign, start := int64(1), 0
	if len(text) > 0 && text[0] == '-' {
		sign, start = -1, 1
	}
	for i := start; i < min(len(text), start+18) && text[i]-'0' <= 9 && (i == start || n > 0); i++ {
		n, length = 10*n+int64(text[i]-'0'), i+1
	}
	return sign * n, length
}

// IsPlain reports whether a text has only printable ASCII characters that JSON does not escape.
func IsPlain[T string | []byte](text T) bool {
	for i := range len(text) {
		if c := text[i]; c-' ' > '~'-' ' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}
