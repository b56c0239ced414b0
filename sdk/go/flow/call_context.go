package flow

import (
	"bytes"
	"encoding/json"
	"strconv"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// decode is like [json.Unmarshal] for valid JSON. It reads the usual members of a context itself,
// because encoding/json takes longer for them than most functions run, and scans the state twice.
func (c *callContext) decode(text []byte) error { return decodeMembers(text, c) }

// A memberSetter is a struct that decodes some members of its JSON object itself.
type memberSetter interface {
	// setMember reports whether it has decoded a member. The name includes its quotes.
	setMember(name, value []byte) bool
}

// decodeMembers offers each member of an object to v, and passes the remaining ones to encoding/json.
func decodeMembers(text []byte, v memberSetter) error {
	if !bytes.HasPrefix(text, []byte(`{"`)) || text[len(text)-1] != '}' {
		return json.Unmarshal(text, v)
	}
	var others []byte
	for _, member := range wire.AppendElements(make([][]byte, 0, 16), text) {
		if name, value, _ := bytes.Cut(member, []byte(":")); !v.setMember(name, bytes.TrimSpace(value)) {
			others = append(append(others, ','), member...)
		}
	}
	if others == nil {
		return nil
	}
	others[0] = '{'
	return json.Unmarshal(append(others, '}'), v)
}

func (c *callContext) setMember(name, value []byte) bool {
	switch string(name) {
	case `"kind"`:
		return setUnescaped(&c.Kind, value)
	case `"actor_id"`:
		return setUnescaped(&c.ActorID, value)
	case `"tag"`:
		return setUnescaped(&c.Tag, value)
	case `"state"`:
		c.State = bytes.Clone(value)
		return true
	case `"slow_load"`:
		return setTrue(&c.SlowLoad, value)
	case `"step"`:
		return decodeMembers(value, &c.Step) == nil
	case `"turn"`:
		c.Turn = new(turn)
		return value[0] == '{' && decodeMembers(value, c.Turn) == nil
	}
	return string(name) == `"memory"` // only other languages use it
}

func (s *stepContext) setMember(name, value []byte) bool {
	switch string(name) {
	case `"name"`:
		return setUnescaped(&s.Name, value)
	case `"parent"`:
		return setUnescaped(&s.Parent, value)
	case `"kind"`:
		return setUnescaped(&s.Kind, value)
	case `"request"`:
		return setInteger(&s.Request, value)
	}
	return false
}

func (t *turn) setMember(name, value []byte) bool {
	switch string(name) {
	case `"number"`:
		return setInteger(&t.Number, value)
	case `"tag"`:
		return setInteger(&t.Tag, value)
	case `"attempt"`:
		return setInteger(&t.Attempt, value)
	case `"version"`:
		return setInteger(&t.Version, value)
	case `"time"`:
		return setInteger(&t.Time, value)
	case `"seed"`:
		return setUnescaped(&t.Seed, value)
	case `"runtime"`:
		return setUnescaped(&t.Runtime, value)
	case `"records_patches"`:
		return setTrue(&t.RecordsPatches, value)
	case `"matches"`:
		return setTrue(&t.Matches, value)
	case `"lists_awaited"`:
		return setTrue(&t.ListsAwaited, value)
	case `"inputs"`:
		return setObjects(&t.Inputs, value)
	case `"requests"`:
		return setObjects(&t.Requests, value)
	case `"history"`:
		return setObjects(&t.History, value)
	}
	return string(name) == `"round"` // only other languages use it
}

func (in *input) setMember(name, value []byte) bool {
	switch string(name) {
	case `"kind"`:
		return setUnescaped(&in.Kind, value)
	case `"state"`:
		return setUnescaped(&in.State, value)
	case `"number"`:
		return setInteger(&in.Number, value)
	case `"request"`:
		return setInteger(&in.Request, value)
	case `"time"`:
		return setInteger(&in.Time, value)
	case `"value"`:
		in.Value = bytes.Clone(value)
		return true
	}
	return false
}

func (r *request) setMember(name, value []byte) bool {
	switch string(name) {
	case `"kind"`:
		return setUnescaped(&r.Kind, value)
	case `"target"`:
		return setUnescaped(&r.Target, value)
	case `"digest"`:
		return setUnescaped(&r.Digest, value)
	case `"line"`:
		return setUnescaped(&r.Line, value)
	case `"number"`:
		return setInteger(&r.Number, value)
	case `"ordinal"`:
		return setInteger(&r.Ordinal, value)
	}
	return false
}

// The remaining functions decode the usual form of a value, and report whether they could.

func setUnescaped(s *string, text []byte) bool {
	if text[0] != '"' || bytes.IndexByte(text, '\\') >= 0 {
		return false
	}
	*s = string(text[1 : len(text)-1])
	return true
}

func setInteger[T int | int64](n *T, text []byte) bool {
	parsed, err := strconv.Atoi(string(text))
	*n = T(parsed)
	return err == nil
}

func setTrue(b *bool, text []byte) bool {
	*b = string(text) == "true"
	return *b
}

func setObjects[T any, P interface {
	*T
	memberSetter
}](list *[]T, text []byte) bool {
	if !bytes.HasPrefix(text, []byte("[{")) {
		return false
	}
	elements := wire.Elements(text)
	*list = make([]T, len(elements))
	for i, element := range elements {
		if decodeMembers(element, P(&(*list)[i])) != nil {
			return false
		}
	}
	return true
}
