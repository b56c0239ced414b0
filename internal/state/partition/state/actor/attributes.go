package actor

import (
	"bytes"
	"encoding/json"
)

// IndexedValues returns, for each index, the JSON of its attribute in a state, or else its default. All
// are nil if there is no state. The state must be a valid JSON object, which the results point into.
func IndexedValues(indexes []Index, state []byte) [][]byte {
	values := StoredValues(indexes, state)
	for i := range values {
		if values[i] == nil && len(state) > 0 {
			values[i] = []byte(indexes[i].Default)
		}
	}
	return values
}

// Stored is StoredValues for one index.
func (x Index) Stored(state []byte) []byte { return StoredValues([]Index{x}, state)[0] }

// StoredValues is IndexedValues with nil instead of the defaults.
//
// It runs in every commit of a class with indexes, so it decodes nothing and stops after the last match.
func StoredValues(indexes []Index, state []byte) [][]byte {
	values := make([][]byte, len(indexes))
	if len(state) == 0 {
		return values
	}
	for rest, missing := state, len(indexes); missing > 0; {
		start := bytes.IndexByte(rest, '"')
		if start < 0 {
			break
		}
		end := stringEnd(rest, start)
		name := unquote(rest[start:end])
		rest = rest[end+bytes.IndexByte(rest[end:], ':')+1:]
		end = valueEnd(rest)
		for i := range indexes {
			if values[i] == nil && indexes[i].Attribute == string(name) {
				values[i] = bytes.TrimSpace(rest[:end])
				missing--
			}
		}
		rest = rest[end:]
	}
	return values
}

func unquote(quoted []byte) []byte {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1]
	}
	var name string
	_ = json.Unmarshal(quoted, &name) // the state is valid JSON
	return []byte(name)
}

// stringEnd returns the position after the string whose opening quote is at start.
func stringEnd(b []byte, start int) int {
	for i := start + 1; ; i++ {
		switch b[i] {
		case '"':
			return i + 1
		case '\\':
			i++
		}
	}
}

// valueEnd returns the position of the comma or brace that follows the first value of b.
func valueEnd(b []byte) int {
	depth := 0
	for i := 0; ; i++ {
		switch b[i] {
		case '"':
			i = stringEnd(b, i) - 1
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth < 0 {
				return i
			}
		case ',':
			if depth == 0 {
				return i
			}
		}
	}
}
