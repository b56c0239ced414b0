package flow

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// Convert computes the field to from the former field from when an actor is loaded. Both are named as in
// the state's JSON. f must be pure. It receives the zero value if a stored state has neither field, and
// its error stalls the call. It applies to any method of the class. Several conversions run in order.
//
// Each write marks the former field as moved, so code that still declares it cannot load the actor. To
// undo a conversion, deploy one with the names swapped.
func Convert[Old, New any](to, from string, f func(Old) (New, error)) Option {
	c := conversion{To: to, From: from}
	if f != nil {
		c.run = func(blobs blobStore, text raw) (any, error) {
			var old Old
			if err := decode(blobs, from, text, &old); err != nil {
				return nil, err
			}
			return byPointer(f(old))
		}
	}
	return Option{"Convert", "convert_field", c, onMethod | onDurableMethod}
}

const (
	movedTag                     = "$flow.moved"
	errUnreadableState ErrorType = "unreadable_state"
)

// A conversion is the value of [Convert]. Its JSON is part of the state's schema.
type conversion struct {
	To   string `json:"to"`
	From string `json:"from"`
	run  func(blobs blobStore, text raw) (any, error)
}

// A layout describes how the states of a class are loaded.
type layout struct {
	state       reflect.Type
	conversions []conversion
}

// servedLayouts has the conversions of this program's classes by layoutKey, because [FindActors] does
// not receive the handlers.
var servedLayouts sync.Map

type layoutKey struct {
	state reflect.Type
	class string
}

// layoutOf returns the layout with which a client reads the states of a class.
func layoutOf(state reflect.Type, class string) layout {
	known, _ := servedLayouts.Load(layoutKey{schema.Indirect(state), class})
	conversions, _ := known.([]conversion)
	return layout{schema.Indirect(state), conversions}
}

func (f *function) layout() layout { return layout{f.state, f.conversions} }

// attachConversions gives each method the conversions of its class. Several methods can repeat one.
func attachConversions(functions []*function) error {
	classes := map[layoutKey][]conversion{}
	for _, f := range functions {
		key := layoutKey{f.state, classOf(f.name)}
		for _, o := range f.options {
			c, ok := o.value.(conversion)
			if ok && f.state != nil && !slices.ContainsFunc(classes[key], func(other conversion) bool { return other.To == c.To && other.From == c.From }) {
				classes[key] = append(classes[key], c)
			}
		}
	}
	for _, f := range functions {
		key := layoutKey{f.state, classOf(f.name)}
		f.conversions = classes[key]
		for i, c := range f.conversions {
			if err := f.layout().check(c, f.conversions[i+1:]); err != nil {
				return fmt.Errorf("flow.Convert: %s cannot convert %q to %q: %w", key.class, c.From, c.To, err)
			}
			servedLayouts.Store(key, f.conversions)
		}
	}
	return nil
}

func (l layout) check(c conversion, later []conversion) error {
	switch {
	case c.run == nil || c.From == "":
		return errors.New("it needs a former name and a function")
	case l.declares(c.From) || strings.EqualFold(c.From, c.To):
		return errors.New("the state still has the former field; remove it, and give the new field another name")
	case slices.ContainsFunc(later, func(next conversion) bool { return next.From == c.From || next.To == c.To }):
		return errors.New("one of the fields has another conversion")
	case schema.Fields(l.state) != nil && !hasField(l.state, c.To) && !slices.ContainsFunc(later, func(next conversion) bool { return next.From == c.To }):
		return fmt.Errorf("the JSON of %v lacks the new field, and no later conversion reads it", l.state)
	}
	return nil
}

// declares reports whether the state decodes a member. Like encoding/json, it ignores case.
func (l layout) declares(name string) bool {
	return slices.ContainsFunc(schema.StructFields(l.state), func(f schema.Field) bool { return strings.EqualFold(f.Name, name) })
}

// movedFields has the new name of each field that a conversion has replaced.
type movedFields map[string]string

// trail returns the names to which a field has moved, in order.
func (m movedFields) trail(name string) (trail []string) {
	for next := m[spelling(m, name)]; next != "" && !slices.Contains(trail, next); next = m[spelling(m, next)] {
		trail = append(trail, next)
	}
	return trail
}

func (m movedFields) leadsTo(from, to string) bool {
	return slices.ContainsFunc(m.trail(from), func(name string) bool { return strings.EqualFold(name, to) })
}

func (m movedFields) unreadable(name string) error {
	trail := m.trail(name)
	return unreadablef("cannot be loaded, because %s has moved to %s; deploy code that has %[2]s, or that converts it back", name, trail[len(trail)-1])
}

// mark adds the markers to a state, which may be nil.
func (m movedFields) mark(state raw) (raw, error) {
	if len(m) == 0 || state == nil {
		return state, nil
	}
	var members map[string]raw
	if err := unmarshal(state, &members); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(m)) {
		if members[name] != nil {
			return nil, m.unreadable(name)
		}
		members[name] = mustMarshal(object{movedTag: m[name]})
	}
	return marshal(members)
}

// spelling returns the key that equals a name except for its case, or else the name.
func spelling[V any](members map[string]V, name string) string {
	if _, ok := members[name]; ok {
		return name
	}
	for _, key := range slices.Sorted(maps.Keys(members)) {
		if strings.EqualFold(key, name) {
			return key
		}
	}
	return name
}

func unreadablef(format string, args ...any) error {
	return asMisfit(misfitState, stallf(errUnreadableState, "the stored state %s", fmt.Sprintf(format, args...)))
}

// read returns a stored state after its conversions and without its markers, and the markers for the
// next write. stored is nil for a new actor.
func (l layout) read(blobs blobStore, stored raw) (raw, movedFields, error) {
	if len(l.conversions) == 0 && !bytes.Contains(stored, []byte(movedTag)) {
		return stored, nil, nil
	}
	values, moved := map[string]raw{}, movedFields{}
	if stored == nil {
		for _, c := range l.conversions {
			moved[c.From] = c.To
		}
		return nil, moved, nil
	}
	if err := unmarshal(stored, &values); err != nil {
		return nil, nil, err
	}
	for name, value := range values {
		var marker map[string]string
		if bytes.Contains(value, []byte(movedTag)) && unmarshal(value, &marker) == nil && len(marker) == 1 && marker[movedTag] != "" {
			moved[name] = marker[movedTag]
			delete(values, name)
		}
	}
	for _, c := range l.conversions {
		if err := l.apply(blobs, c, values, moved); err != nil {
			return nil, nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(moved)) {
		if l.declares(name) {
			return nil, nil, moved.unreadable(name)
		}
	}
	return mustMarshal(values), moved, nil
}

// apply runs a conversion if a state needs it.
func (l layout) apply(blobs blobStore, c conversion, values map[string]raw, moved movedFields) error {
	from := spelling(values, c.From)
	old, hasNew := values[from], values[spelling(values, c.To)] != nil
	switch {
	case old != nil && hasNew:
		return unreadablef("has values for both %s and %s; remove one with `flowcli actor set`", from, c.To)
	case old == nil && moved.trail(from) != nil:
		if !hasNew && !moved.leadsTo(from, c.To) {
			return moved.unreadable(from)
		}
		return nil
	case old == nil && moved.trail(c.To) != nil && !moved.leadsTo(c.To, from):
		moved[from] = c.To
		return nil
	case old != nil || !l.hasLater(values, c.To): // omitempty leaves out a zero value
		text, err := l.convert(blobs, c, old)
		if err == nil {
			values[c.To] = text
		} else if old != nil {
			return unreadablef("cannot be converted from %s to %s: %v; deploy a fixed conversion, or correct the value with `flowcli actor set`", from, c.To, err)
		}
	}
	delete(values, from)
	delete(moved, spelling(moved, c.To))
	moved[from] = c.To
	return nil
}

// hasLater reports whether a state has a value for a field, or for one that it is converted to.
func (l layout) hasLater(values map[string]raw, name string) bool {
	for _, c := range l.conversions {
		if c.From == name && values[spelling(values, name)] == nil {
			name = c.To
		}
	}
	return values[spelling(values, name)] != nil
}

// convert returns the JSON of a converted value that fits its field.
func (l layout) convert(blobs blobStore, c conversion, old raw) (text raw, err error) {
	err = catchPanic(func() error {
		value, err := c.run(blobs, old)
		if err == nil {
			text, err = marshal(value)
		}
		if err == nil && hasField(l.state, c.To) {
			err = decode(blobs, "the result", mustMarshal(object{c.To: text}), reflect.New(l.state).Interface())
		}
		return err
	})
	return text, err
}

// decode is decode for a stored state.
func (l layout) decode(blobs blobStore, what string, stored raw, v any) error {
	text, _, err := l.read(blobs, stored)
	if err != nil {
		return rejectf(ErrBadValue, "cannot decode %s: %s", what, failureOf(err).Message)
	}
	return decode(blobs, what, text, v)
}

// warnedLayouts has the layoutKey of each warning from warnIfUnconverted.
var warnedLayouts sync.Map

// warnIfUnconverted warns once if a state may need a conversion that this program does not know. It is no
// error, because a client may declare only some fields, and omitempty may leave out one of those.
func (l layout) warnIfUnconverted(class, indexed string, stored raw) {
	key := layoutKey{l.state, class}
	if _, warned := warnedLayouts.Load(key); warned || len(l.conversions) > 0 {
		return
	}
	if missing, unknown := l.mismatch(indexed, stored); len(missing) > 0 && len(unknown) > 0 {
		warnedLayouts.Store(key, true)
		slog.Warn("flow: FindActors read missing fields as zero; if the class computes them with flow.Convert, declare the state as a map",
			"class", class, "missing", missing, "unknown", unknown)
	}
}

// mismatch returns the declared fields that a state lacks, and its members that are not declared. It ignores
// markers, and the field whose value an index supplies.
func (l layout) mismatch(indexed string, stored raw) (missing, unknown []string) {
	var members map[string]raw
	fields := schema.Fields(l.state)
	if len(fields) == 0 || unmarshal(stored, &members) != nil {
		return nil, nil
	}
	for _, f := range fields {
		name := spelling(members, f.Name)
		if members[name] == nil && f.Name != indexed {
			missing = append(missing, f.Name)
		}
		delete(members, name)
	}
	maps.DeleteFunc(members, func(_ string, value raw) bool { return bytes.Contains(value, []byte(movedTag)) })
	return missing, slices.Sorted(maps.Keys(members))
}
