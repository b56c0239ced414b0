package flow

import (
	"bytes"
	"encoding/json"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// decode is like [json.Unmarshal] for valid JSON. It reads the usual members of a context itself,
// because encoding/json takes longer for them than most functions run, and scans the state twice.
func (c *callContext) decode(text []byte) error {
	_, err := decodeMembers(text, c)
	return err
}

// A memberSetter is a struct that decodes some members of its JSON object itself.
type memberSetter interface {
	// setMember decodes the value at the start of a text. It returns that value's length, or 0 if it
	// has not decoded it.
	setMember(name, text []byte) int
}

// decodeMembers decodes the value at the start of a text, and returns its length. It offers each member
// of an object to v, and passes the remaining ones to encoding/json.
func decodeMembers(text []byte, v memberSetter) (length int, err error) {
	if !bytes.HasPrefix(text, []byte(`{"`)) {
		length = wire.ValueLength(text)
		return length, json.Unmarshal(text[:length], v)
	}
	var others []byte
	for text[length] != '}' {
		start := skipSpace(text, length+1)
		nameEnd := wire.ClosingQuote(text, start)
		value := skipSpace(text, skipSpace(text, nameEnd+1)+1)
		n := v.setMember(text[start+1:nameEnd], text[value:])
		if n == 0 {
			n = wire.ValueLength(text[value:])
			others = append(append(others, ','), text[start:value+n]...)
		}
		length = skipSpace(text, value+n)
	}
	if others != nil {
		others[0] = '{'
		err = json.Unmarshal(append(others, '}'), v)
	}
	return length + 1, err
}

func skipSpace(text []byte, i int) int {
	for text[i] <= ' ' {
		i++
	}
	return i
}

func (c *callContext) setMember(name, text []byte) int {
	switch string(name) {
	case "kind":
		return setUnescaped(&c.Kind, text)
	case "actor_id":
		return setUnescaped(&c.ActorID, text)
	case "tag":
		return setUnescaped(&c.Tag, text)
	case "state":
		return setRaw(&c.State, text)
	case "slow_load":
		return setTrue(&c.SlowLoad, text)
	case "step":
		return setObject(&c.Step, text)
	case "turn":
		c.Turn = new(turn)
		return setObject(c.Turn, text)
	case "memory": // only other languages use it
		return wire.ValueLength(text)
	}
	return 0
}

func (s *stepContext) setMember(name, text []byte) int {
	switch string(name) {
	case "name":
		return setUnescaped(&s.Name, text)
	case "parent":
		return setUnescaped(&s.Parent, text)
	case "kind":
		return setUnescaped(&s.Kind, text)
	case "request":
		return setInteger(&s.Request, text)
	}
	return 0
}

func (t *turn) setMember(name, text []byte) int {
	switch string(name) {
	case "number":
		return setInteger(&t.Number, text)
	case "tag":
		return setInteger(&t.Tag, text)
	case "attempt":
		return setInteger(&t.Attempt, text)
	case "version":
		return setInteger(&t.Version, text)
	case "time":
		return setInteger(&t.Time, text)
	case "seed":
		return setUnescaped(&t.Seed, text)
	case "runtime":
		return setUnescaped(&t.Runtime, text)
	case "records_patches":
		return setTrue(&t.RecordsPatches, text)
	case "matches":
		return setTrue(&t.Matches, text)
	case "lists_awaited":
		return setTrue(&t.ListsAwaited, text)
	case "inputs":
		return setObjects(&t.Inputs, text)
	case "requests":
		return setObjects(&t.Requests, text)
	case "history":
		return setObjects(&t.History, text)
	case "round", "salt": // only other languages use them
		return wire.ValueLength(text)
	}
	return 0
}

func (in *input) setMember(name, text []byte) int {
	switch string(name) {
	case "kind":
		return setUnescaped(&in.Kind, text)
	case "state":
		return setUnescaped(&in.State, text)
	case "number":
		return setInteger(&in.Number, text)
	case "request":
		return setInteger(&in.Request, text)
	case "time":
		return setInteger(&in.Time, text)
	case "value":
		return setRaw(&in.Value, text)
	}
	return 0
}

func (r *request) setMember(name, text []byte) int {
	switch string(name) {
	case "kind":
		return setUnescaped(&r.Kind, text)
	case "target":
		return setUnescaped(&r.Target, text)
	case "digest":
		return setUnescaped(&r.Digest, text)
	case "line":
		return setUnescaped(&r.Line, text)
	case "number":
		return setInteger(&r.Number, text)
	case "ordinal":
		return setInteger(&r.Ordinal, text)
	}
	return 0
}

// The remaining functions decode the usual form of the value at the start of a text. They return its
// length, or 0 if it has another form.

func setRaw(r *raw, text []byte) int {
	*r = bytes.Clone(text[:wire.ValueLength(text)])
	return len(*r)
}

func setUnescaped(s *string, text []byte) int {
	if text[0] != '"' {
		return 0
	}
	content := text[1:wire.ClosingQuote(text, 0)]
	if bytes.IndexByte(content, '\\') >= 0 {
		return 0
	}
	*s = string(content)
	return len(content) + 2
}

func setInteger[T int | int64](n *T, text []byte) int {
	parsed, length := schema.LeadingInteger(text)
	if next := text[length]; next != ',' && next != '}' || int64(T(parsed)) != parsed {
		return 0
	}
	*n = T(parsed)
	return length
}

func setTrue(b *bool, text []byte) int {
	if *b = text[0] == 't'; *b {
		return len("true")
	}
	return 0
}

func setObject(v memberSetter, text []byte) int {
	if text[0] == '{' {
		if length, err := decodeMembers(text, v); err == nil {
			return length
		}
	}
	return 0
}

func setObjects[T any, P interface {
	*T
	memberSetter
}](list *[]T, text []byte) (length int) {
	if !bytes.HasPrefix(text, []byte("[{")) {
		return 0
	}
	var elements []T
	for text[length] != ']' {
		start := skipSpace(text, length+1)
		elements = append(elements, *new(T))
		n := setObject(P(&elements[len(elements)-1]), text[start:])
		if n == 0 {
			return 0
		}
		length = skipSpace(text, start+n)
	}
	*list = elements
	return length + 1
}
