package workflow

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Arguments returns the arguments of a step's call: the input, then the step's own arguments.
func (b Begin) Arguments(values Values) *messages.Arguments {
	own := b.Part.GetArguments()
	args := &messages.Arguments{Named: b.Variables}
	switch {
	case b.Input == nil || b.Part.NoInput || b.Part.Evaluation != nil:
	case b.Part.Spread:
		args = spread(values.Text(b.Input))
	default:
		args.Positional = append(args.Positional, b.Input)
	}
	args.Positional = append(args.Positional, own.GetPositional()...)
	for _, n := range own.GetNamed() {
		args.Named = slices.DeleteFunc(args.Named, func(other *messages.NamedValue) bool { return other.Name == n.Name })
	}
	args.Named = append(args.Named, own.GetNamed()...)
	slices.SortFunc(args.Named, func(a, b *messages.NamedValue) int { return cmp.Compare(a.Name, b.Name) })
	return args
}

// TooMany returns the number of arguments that the input expands to if that is too many for a
// command, and 0 otherwise. It counts without decoding, because decoding could stall all replicas
// for minutes.
func (b Begin) TooMany(values Values) int {
	if !b.Part.Spread || messages.ValueSize(b.Input) <= messages.MaxInline {
		return 0
	}
	if n := countMembers(values.Text(b.Input)); n > messages.MaxInline { // each takes at least one byte
		return n
	}
	return 0
}

// IsTagged reports whether a value is an inline blob, a directory or a special float. These are JSON
// objects, but they are not spread, just as a stored blob is not.
func IsTagged(values Values, value []byte) bool {
	if r, large := messages.ReadReference(value); large {
		value = values.Chunk(r, 0)
	}
	members, isObject := bytes.CutPrefix(bytes.TrimSpace(value), []byte("{"))
	return isObject && bytes.HasPrefix(bytes.TrimSpace(members), []byte(`"$flow.`))
}

// countMembers returns the number of members of a list or an object, and 1 for any other value.
func countMembers(text []byte) int {
	n, depth, quoted := 1, 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			quoted = !quoted
		case quoted:
			if c == '\\' {
				i++
			}
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		case c == ',' && depth == 1:
			n++
		}
	}
	return n
}

// spread expands a list into positional arguments and an object into named arguments.
func spread(text []byte) *messages.Arguments {
	args := &messages.Arguments{}
	var elements []json.RawMessage
	var fields map[string]json.RawMessage
	switch text = bytes.TrimLeft(text, " \t\r\n"); {
	case bytes.HasPrefix(text, []byte("[")) && json.Unmarshal(text, &elements) == nil:
		for _, element := range elements {
			args.Positional = append(args.Positional, element)
		}
	case bytes.HasPrefix(text, []byte("{")) && json.Unmarshal(text, &fields) == nil:
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			args.Named = append(args.Named, &messages.NamedValue{Name: name, Value: fields[name]})
		}
	default:
		args.Positional = append(args.Positional, text)
	}
	return args
}
