package flow

import (
	"bytes"
	"encoding/json"

	"github.com/elasticcode/flow/sdk/go/internal/wire"
)

// decode is like [json.Unmarshal] for valid JSON. It reads the usual members of a method's context itself,
// because encoding/json takes longer for them than most methods run, and scans the state twice.
func (c *callContext) decode(text []byte) error {
	if !bytes.HasPrefix(text, []byte(`{"kind":"`+kindMethod+`",`)) && !bytes.HasPrefix(text, []byte(`{"kind":"`+kindReadOnly+`",`)) {
		return json.Unmarshal(text, c)
	}
	var others []byte
	for _, member := range wire.Elements(text) {
		if name, value, _ := bytes.Cut(member, []byte(":")); !c.setMember(name, bytes.TrimSpace(value)) {
			others = append(append(others, ','), member...)
		}
	}
	if others == nil {
		return nil
	}
	others[0] = '{'
	return json.Unmarshal(append(others, '}'), c)
}

// setMember reports whether it has decoded a member.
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
	case `"slow_load"`:
		c.SlowLoad = string(value) == "true"
	case `"memory"`: // only other languages use it
	default:
		return false
	}
	return true
}

// setUnescaped decodes a JSON string, and reports whether it could. The string must have no escapes.
func setUnescaped(s *string, text []byte) bool {
	if text[0] != '"' || bytes.IndexByte(text, '\\') >= 0 {
		return false
	}
	*s = string(text[1 : len(text)-1])
	return true
}
