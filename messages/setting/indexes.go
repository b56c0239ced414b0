package setting

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// The settings of indexes belong to an actor class, and each of its methods repeats them.
const (
	index         = "index"          // comma-separated attributes
	unique        = "unique"         // comma-separated attributes
	indexDefaults = "index_defaults" // a JSON object, which Flow derives from the class
)

// IsOfIndex reports whether a setting describes the indexes of a class.
func IsOfIndex(s *messages.Setting) bool {
	return s.GetName() == index || s.GetName() == unique || s.GetName() == indexDefaults
}

// OfIndexes returns the settings that describe indexes.
func OfIndexes(settings []*messages.Setting) (kept []*messages.Setting) {
	for _, s := range settings {
		if IsOfIndex(s) {
			kept = append(kept, s)
		}
	}
	return kept
}

// Indexes returns the indexes that the settings of a function declare, sorted by attribute.
func Indexes(function string, kind messages.FunctionKind, settings []*messages.Setting) (indexes []*messages.DeclaredIndex, err error) {
	if !slices.ContainsFunc(settings, IsOfIndex) {
		return nil, nil
	}
	isUnique, defaults := map[string]bool{}, map[string]json.RawMessage{}
	for _, s := range OfIndexes(settings) {
		switch {
		case !kind.Method():
			return nil, refuse(function, s, "only an actor class can have indexes")
		case s.Unread:
			return nil, refuse(function, s, notLiteral).WithHint(`write index=["status"], and give the attribute a literal default, such as "open"`)
		case s.Name == indexDefaults:
			if json.Unmarshal([]byte(s.Value), &defaults) != nil {
				return nil, refuse(function, s, "value must be a JSON object")
			}
			continue
		}
		for _, attribute := range List(s.Value) {
			if len(attribute) > messages.MaxName {
				return nil, refuse(function, s, fmt.Sprintf("an attribute's name is too long: %d bytes (limit %d)", len(attribute), messages.MaxName))
			}
			isUnique[attribute] = isUnique[attribute] || s.Name == unique
		}
		if len(isUnique) > messages.MaxIndexes {
			return nil, refuse(function, s, fmt.Sprintf("the class has too many indexes: %d (limit %d)", len(isUnique), messages.MaxIndexes))
		}
	}
	class, _ := messages.SplitMethod(function)
	for _, attribute := range slices.Sorted(maps.Keys(isUnique)) {
		value := defaults[attribute]
		if len(value) > messages.MaxIndexDefault {
			return nil, messages.Errorf(messages.Invalid, reading, function, "the default of the indexed attribute %s is too large: %d bytes (limit %d)", attribute, len(value), messages.MaxIndexDefault)
		}
		indexes = append(indexes, &messages.DeclaredIndex{Class: class, Attribute: attribute, Unique: isUnique[attribute], DefaultValue: string(value)})
	}
	return indexes, nil
}
