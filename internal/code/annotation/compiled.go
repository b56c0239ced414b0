package annotation

import (
	"encoding/json"
	"errors"

	"github.com/elasticcode/flow/messages"
)

// members is a JSON object whose values keep their text.
type members map[string]json.RawMessage

// AddCompiled adds the types that a Python worker has compiled to a function's input schema, if they
// are valid and fit. They describe the fields of classes, and also the result and the items, which
// `flowcli sdk types` reads.
func AddCompiled(f *messages.Function, compiled string) {
	if merged, err := withCompiled([]byte(f.InputSchema), compiled); err == nil && len(merged) <= maxSchema {
		f.InputSchema = string(merged)
	}
}

func withCompiled(input []byte, compiled string) ([]byte, error) {
	var merged, reported members
	var parsed, declared struct{ Properties map[string]members }
	if err := errors.Join(json.Unmarshal([]byte(compiled), &reported), json.Unmarshal([]byte(compiled), &declared),
		json.Unmarshal(input, &merged), json.Unmarshal(input, &parsed)); err != nil {
		return nil, err
	}
	for name, property := range parsed.Properties {
		if better := declared.Properties[name]; len(better) > 0 {
			copyMembers(better, property, "default", "description")
			parsed.Properties[name] = better
		}
	}
	properties, err := json.Marshal(parsed.Properties)
	if err != nil {
		return nil, err
	}
	merged["properties"] = properties
	copyMembers(merged, reported, "$defs", "x-returns", "x-yields")
	return json.Marshal(merged)
}

func copyMembers(to, from members, names ...string) {
	for _, name := range names {
		if value, ok := from[name]; ok {
			to[name] = value
		}
	}
}
