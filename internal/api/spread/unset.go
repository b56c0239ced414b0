package spread

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Unset names the fields of a value that its sender has not set. Its keys are the names or positions of
// the value's parts. A part with an empty Unset is such a field.
type Unset map[string]Unset

// unescape decodes one step of a JSON Pointer, as RFC 6901 defines it.
var unescape = strings.NewReplacer("~1", "/", "~0", "~")

// ParseUnset parses JSON Pointers, each of which must start with one of the roots.
func ParseUnset(pointers []string, roots ...string) (Unset, error) {
	all := Unset{}
	for _, pointer := range pointers {
		steps := strings.SplitN(pointer, "/", MaxDepth+2)
		if len(steps) < 3 || steps[0] != "" || !slices.Contains(roots, steps[1]) {
			return nil, fmt.Errorf("invalid unset field %.80q: must be a JSON Pointer that starts with /%s/", pointer, strings.Join(roots, "/ or /"))
		}
		at := all
		for _, step := range steps[1:] {
			name := unescape.Replace(step)
			if at[name] == nil {
				at[name] = Unset{}
			}
			at = at[name]
		}
	}
	return all, nil
}

// UnsetOfRow returns the JSON Pointers of an outbox row's unset fields. A row lists them among its protected
// tags, because a node of 0.7.0 ignores an unknown entry there, but rejects an unknown option.
func UnsetOfRow(r *messages.RunRequest) (pointers []string) {
	for _, tag := range r.ProtectedTags {
		if pointer, ok := strings.CutPrefix(tag, "flow.unset="); ok {
			pointers = append(pointers, pointer)
		}
	}
	return pointers
}

// OmitFromArguments removes the unset fields from the values of arguments.
func (u Unset) OmitFromArguments(a *messages.Arguments) {
	for i, value := range a.Positional {
		a.Positional[i] = u["args"][strconv.Itoa(i)].Omit(value)
	}
	for _, n := range a.Named {
		n.Value = u["kwargs"][n.Name].Omit(n.Value)
	}
}

// Omit returns a valid JSON value without its unset fields. The other values keep their spelling.
func (u Unset) Omit(value []byte) []byte {
	if value = trim(value); len(u) == 0 || len(value) == 0 || value[0] != '{' && value[0] != '[' {
		return value
	}
	parts, _ := membersUpTo(value, math.MaxInt)
	kept := parts[:0]
	for i, part := range parts {
		if value[0] == '[' {
			kept = append(kept, u[strconv.Itoa(i)].Omit(part))
			continue
		}
		key, name := part[:stringEnd(part)], ""
		_ = json.Unmarshal(key, &name) // the key is a valid string
		switch inner, named := u[name]; {
		case !named:
			kept = append(kept, part)
		case len(inner) > 0:
			kept = append(kept, slices.Concat(key, []byte(":"), inner.Omit(trim(part[len(key):])[1:])))
		}
	}
	return slices.Concat(value[:1], bytes.Join(kept, []byte(",")), value[len(value)-1:])
}
