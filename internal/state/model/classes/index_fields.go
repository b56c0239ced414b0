package classes

import (
	"encoding/json"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// ClassSchema is the part of Function.state_schema that indexes need.
type ClassSchema struct {
	Properties  map[string]FieldSchema
	Conversions []struct{ To, From string } `json:"x-convert"`
	Open        bool                        `json:"x-open"`
}

type FieldSchema struct {
	Format      string
	AnyOf       []FieldSchema
	Default     json.RawMessage
	Constructed bool `json:"x-constructor"`
	Literal     bool `json:"x-literal"`
}

// DescribedIndexes is indexesOf with the types and loaders that the classes' schemas imply.
func DescribedIndexes(view kv.View, functions []*messages.Function, commit string) []*messages.DeclaredIndex {
	indexes := indexesOf(functions)
	if len(indexes) == 0 || store.FeatureLevel(view) < messages.LevelIndexValues {
		return indexes
	}
	for _, f := range functions {
		var s ClassSchema
		if f.Retired || json.Unmarshal([]byte(f.StateSchema), &s) != nil {
			continue
		}
		class, _ := messages.SplitMethod(f.Name)
		for _, d := range indexes {
			if d.Class == class {
				d.ValueType, d.Loader = s.Properties[d.Attribute].valueType(), s.Loader(d.Attribute, f.Name, commit, store.FeatureLevel(view))
			}
		}
	}
	return indexes
}

func (f FieldSchema) valueType() string {
	for _, choice := range append(f.AnyOf, f) {
		switch choice.Format {
		case "decimal":
			return messages.IndexDecimal
		case "date-time":
			return messages.IndexTime
		}
	}
	return ""
}

// Loader returns nil if neither a conversion nor the constructor can set an attribute.
func (s ClassSchema) Loader(attribute, method, commit string, level uint32) *messages.IndexLoader {
	field := s.Properties[attribute]
	l := &messages.IndexLoader{Commit: commit, Method: method, Constructed: field.Constructed || s.Open}
	if l.Constructed && len(field.Default) <= messages.MaxIndexDefault {
		l.Initial = string(field.Default)
	}
	if field.Literal && l.Initial != "" && level >= messages.Level070 {
		l.Constructed = false
	}
	for _, c := range slices.Backward(s.Conversions) {
		if c.To == attribute || slices.Contains(l.Sources, c.To) {
			l.Sources = append(l.Sources, c.From)
		}
	}
	if !l.Constructed && l.Initial == "" && len(l.Sources) == 0 {
		return nil
	}
	return l
}

// FollowIndexCommit makes the current code load its indexes. A commit can change while its functions do not.
func FollowIndexCommit(c Context, o *messages.Object, commit string) {
	indexes := Indexes(c, o.Id)
	for _, d := range indexes {
		if d.Loader != nil && !d.Undeclared {
			d.Loader.Commit = commit
		}
	}
	saveIndexes(c, o, indexes)
}

// StateSchema returns the JSON Schema of a class in a processor's current code, or "" if it is unknown.
func StateSchema(view kv.View, processor, class string) string {
	for o := range tasksNear(view, store.Load(view, messages.Kind_KIND_PROCESSOR, processor), class) {
		task := o.GetTask()
		if name, _ := messages.SplitMethod(task.Function); name == class && !task.Retired && task.StateSchema != "" {
			return task.StateSchema
		}
	}
	return ""
}
