package workflow

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// Arguments are those of the call that a step is: what comes in, then its own.
func (b Begin) Arguments(values Values) *messages.Arguments {
	own := b.Part.GetArguments()
	args := &messages.Arguments{}
	switch {
	case b.Input == nil || b.Part.NoInput:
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

// TooMany gives how many arguments a value would be spread over, if no command holds that many; 0: it does.
// They are counted before the value is taken apart, which would stop all replicas for minutes.
func (b Begin) TooMany(values Values) int {
	if !b.Part.Spread || messages.ValueSize(b.Input) <= messages.MaxInline {
		return 0
	}
	if n := countMembers(values.Text(b.Input)); n > messages.MaxInline { // each has a byte at least
		return n
	}
	return 0
}

// countMembers is how many members a list or an object has; of anything else 1.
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

// spread takes a list apart into positional arguments, and an object into named ones.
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
