package compare

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

const (
	removed      = "was removed, so the code ignores its stored values"
	nestedRemedy = "if you renamed it, convert the outer field to a field with a new name, or in Go keep its tag"

	// maxSteps limits the pairs of types that one walk compares. Unions of classes multiply them.
	maxSteps = 10_000
)

// walk compares the types of two versions of a class or function.
type walk struct {
	subject, noun, typeRemedy string
	before, after             document
	changes                   []Change
	active                    map[[2]*schema]bool // the pairs on the current path, which a recursive type repeats
	steps                     int
}

func newWalk(subject string, before, after document) *walk {
	return &walk{subject: subject, before: before, after: after, active: map[[2]*schema]bool{}}
}

func (w *walk) add(kind Kind, path []string, text, remedy string) {
	w.changes = append(w.changes, Change{kind, w.subject, path, "the " + w.noun + " " + strings.Join(path, ".") + " " + text, remedy})
}

func below(path []string, name string) []string { return append(slices.Clip(path), name) }

// member compares the type and the default of a field.
func (w *walk) member(path []string, old, now *schema) {
	var was, is any
	found, hadDefault := len(w.changes), json.Unmarshal(old.Default, &was) == nil
	if old.Inferred && was != nil { // only this value is known to have fitted
		old = &schema{Type: old.Type, Enum: []any{was}}
	}
	w.value(path, old, now)
	if len(w.changes) == found && hadDefault && json.Unmarshal(now.Default, &is) == nil {
		w.defaults(path, was, is, now.Inferred)
	}
}

// defaults compares two defaults. If the type is inferred, an object's default also declares its members.
func (w *walk) defaults(path []string, old, now any, inferred bool) {
	was, wasObject := old.(map[string]any)
	is, isObject := now.(map[string]any)
	if !wasObject || !isObject {
		if !reflect.DeepEqual(old, now) {
			w.add(Behavior, path, "has another default, which also applies to existing actors that have not stored it", "if they need the old value, store it before you change the default")
		}
		return
	}
	for _, name := range sortedKeys(was) {
		if _, remains := is[name]; remains {
			w.defaults(below(path, name), was[name], is[name], inferred)
		} else if inferred {
			w.add(IgnoredField, below(path, name), removed, nestedRemedy)
		}
	}
	for _, name := range sortedKeys(is) {
		if _, existed := was[name]; !existed && inferred {
			w.add(Behavior, below(path, name), "is new, and stored objects do not get its default", "handle the missing value, or convert the outer field")
		}
	}
}

// value reports the values of the old type that the new type does not accept, or reads only in part.
// A missing type proves nothing, because parsers omit the types that need an import.
func (w *walk) value(path []string, old, now *schema) {
	was, is := w.before.alternatives(old), w.after.alternatives(now)
	if is == nil || !slices.ContainsFunc(was, func(s *schema) bool { return !w.match(path, s, is) }) {
		return
	}
	if from, to := describe(was), describe(is); from != to {
		w.add(Unreadable, path, "changed from "+from+" to "+to, w.typeRemedy)
	} else {
		w.add(Unreadable, path, "accepts fewer values", w.typeRemedy)
	}
}

// match reports whether a member of a union accepts a type, and adds the changes of the closest one.
func (w *walk) match(path []string, old *schema, union []*schema) (found bool) {
	if len(old.Enum) > 0 {
		return !slices.ContainsFunc(old.Enum, func(value any) bool {
			return !slices.ContainsFunc(union, func(s *schema) bool { return s.allows(value) })
		})
	}
	earlier := w.changes
	var fewest []Change
	for _, now := range union {
		if !now.accepts(old) {
			continue
		}
		w.changes = nil
		if w.contents(path, old, now); !found || len(w.changes) < len(fewest) {
			fewest, found = w.changes, true
		}
		if len(fewest) == 0 {
			break
		}
	}
	w.changes = slices.Concat(earlier, fewest)
	return found
}

// contents compares the items of two arrays, or the members of two objects.
func (w *walk) contents(path []string, old, now *schema) {
	pair := [2]*schema{old, now}
	if w.steps++; w.active[pair] || w.steps > maxSteps || old.Inferred || now.Inferred {
		return
	}
	w.active[pair] = true
	defer delete(w.active, pair)
	if len(old.PrefixItems)+len(old.Properties) == 0 {
		w.value(below(path, "*"), cmp.Or(old.Items, old.AdditionalProperties), cmp.Or(now.Items, now.AdditionalProperties))
	}
	for i, item := range old.PrefixItems {
		if i < len(now.PrefixItems) {
			w.value(below(path, "*"), item, now.PrefixItems[i])
		} else {
			w.value(below(path, "*"), item, now.Items)
		}
	}
	for _, name := range sortedKeys(old.Properties) {
		switch was, is := old.Properties[name], now.Properties[name]; {
		case was != nil && is != nil:
			w.member(below(path, name), was, is)
		case now.Properties == nil:
			w.value(below(path, name), was, now.AdditionalProperties)
		default:
			w.add(IgnoredField, below(path, name), removed, nestedRemedy)
		}
	}
	for _, name := range now.Required {
		if !slices.Contains(old.Required, name) {
			w.add(Unreadable, below(path, name), "is now required", "give it a default")
		}
	}
}
