package recording

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/compare"
)

// Attribute is a stored attribute that does not match an actor's constructor.
type Attribute struct {
	Name   string
	Text   string
	Breaks bool // it has another type than its default; otherwise the constructor does not set it
}

// CompareState compares an actor's stored state with the state of a new actor, and with the fields
// that its class declares. class can be nil.
func CompareState(stored, defaults string, class *compare.Class) (found []Attribute) {
	state, _ := decode([]byte(stored), nil).(map[string]any)
	initial, _ := decode([]byte(defaults), nil).(map[string]any)
	for _, name := range sortedKeys(state) {
		switch value, isSet := initial[name]; {
		case strings.HasPrefix(name, "_"): // workers ignore it
		case isMoved(state[name]), class.HasType(name), !isSet && class.Reads(name): // loading decides
		case !isSet:
			found = append(found, Attribute{name, name + " is stored, but the constructor does not set it", false})
		case value != nil && typeOf(value) != typeOf(state[name]):
			found = append(found, Attribute{name, fmt.Sprintf("%s is %s, but now starts as %s", name, typeOf(state[name]), typeOf(value)), true})
		}
	}
	return found
}

// isMoved reports whether a value is the marker that a conversion leaves in the old field.
func isMoved(value any) bool {
	members, _ := value.(map[string]any)
	return members["$flow.moved"] != nil
}

func typeOf(value any) string {
	switch value := value.(type) {
	case nil:
		return "null"
	case bool:
		return "a boolean"
	case json.Number:
		return "a number"
	case string:
		return "a string"
	case []any:
		return "a list"
	case map[string]any:
		for tag, name := range map[string]string{blobTag: "a blob", "$flow.dir": "a directory", "$flow.float": "a number"} {
			if value[tag] != nil {
				return name
			}
		}
	}
	return "an object"
}

func sortedKeys[V any](object map[string]V) []string { return slices.Sorted(maps.Keys(object)) }
