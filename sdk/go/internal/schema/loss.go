package schema

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"time"
)

// A LossKind says what happens to a part of a value.
type LossKind int

// The kinds of findings.
const (
	Changed       LossKind = iota // it arrives with another value
	Rewritten                     // its type's own JSON methods give it another value
	Unreadable                    // it probably does not decode into its own type
	OpaqueMessage                 // it is a protobuf message whose content is lost
	Nanoseconds                   // it is a time.Duration, which other languages misread
	Unsupported                   // its type has no JSON
)

// A Finding describes a part by its type or field. It never contains data.
type Finding struct {
	Kind LossKind
	Text string
}

const (
	maxJSONDepth = 10_000 // that encoding/json decodes

	interfaceText = " is an interface, which JSON cannot restore; declare a concrete type, such as a string for an error"
	opaqueText    = " is a protobuf message of the opaque API, whose unexported fields JSON would lose; call flow.RegisterCodec(protojson.Marshal, protojson.Unmarshal)"
	durationText  = " is sent as nanoseconds, but Python reads and writes a timedelta as seconds; use a float64 of seconds, or if only Go uses it, declare your own type, as in `type Wait time.Duration`"
)

// Losses returns the distinct findings in a value whose JSON is text. It decodes only the parts that have
// their own JSON methods, and skips the types that cannot change.
//
// If it has decoded the whole text and found nothing, decoded is a pointer to that copy.
func Losses(v any, text []byte) (found []Finding, decoded any) {
	s := search{text: text}
	if v != nil {
		s.visit(reflect.ValueOf(v), "", 0)
	}
	if hasReplacement(text) && hasInvalidString(reflect.ValueOf(v), 0) {
		s.found = append(s.found, Finding{Changed, "a string is not valid UTF-8, so some of its bytes become U+FFFD; use flow.Bytes"})
	}
	if len(s.found) > 0 {
		return s.found, nil
	}
	return nil, s.decoded
}

type search struct {
	text    []byte // the JSON of the whole value
	found   []Finding
	seen    []site
	decoded any // see Losses
}

type site struct{ place, problem string }

// add records a problem of a struct's field, or of a type if place is empty.
func (s *search) add(kind LossKind, place string, t reflect.Type, problem string) {
	if place == "" {
		place = t.String()
	}
	if at := (site{place, problem}); !slices.Contains(s.seen, at) {
		s.seen, s.found = append(s.seen, at), append(s.found, Finding{kind, place + problem})
	}
}

// visit searches a value. place names the nearest field that contains it.
func (s *search) visit(v reflect.Value, place string, depth int) {
	t := v.Type()
	switch p := planOf(t); {
	case p.exact:
	case depth >= maxJSONDepth:
		s.add(Unreadable, place, t, " is nested too deeply; use a slice")
	case t == durationType:
		if !v.IsZero() {
			s.add(Nanoseconds, place, t, durationText)
		}
	case t == numberType:
		if v.IsZero() {
			s.add(Changed, place, t, " is an empty json.Number, which arrives as 0; add omitempty")
		}
	case t == timeType && v.CanInterface():
		if _, offset := v.Interface().(time.Time).Zone(); offset%60 != 0 {
			s.add(Changed, place, t, " has a zone offset with seconds, which are dropped; convert it to UTC")
		}
	case p.custom && v.CanInterface():
		if s.readBack(v, place, depth); !p.marshals {
			s.visitParts(v, p, place, depth)
		}
	case !p.marshals:
		s.visitParts(v, p, place, depth)
	}
}

func (s *search) visitParts(v reflect.Value, p *plan, place string, depth int) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return
		}
		if v.Kind() == reflect.Interface && v.NumMethod() > 0 {
			s.add(Unreadable, place, v.Type(), interfaceText)
		}
		s.visit(v.Elem(), place, depth)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			s.visit(v.Index(i), place, depth+1)
		}
	case reflect.Map:
		for entries := v.MapRange(); entries.Next(); {
			s.visit(entries.Value(), place, depth+1)
		}
	case reflect.Struct:
		for _, f := range p.fields {
			if f.exact {
				continue
			}
			switch part, err := v.FieldByIndexErr(f.index); {
			case err != nil: // an embedded pointer is nil
			case f.problem == "" && !f.omitted(part):
				s.visit(part, f.place, depth+1)
			case f.problem != "" && !isEmpty(part):
				s.add(f.kind, f.place, f.t, f.problem)
			}
		}
	}
}

// readBack decodes the JSON of a value that has its own JSON methods, and compares the result.
func (s *search) readBack(v reflect.Value, place string, depth int) {
	const unreadable = " cannot be decoded from its own JSON; give its type matching methods to marshal and unmarshal"
	t := v.Type()
	defer func() {
		if recover() != nil { // for example, in a method of a nil embedded pointer
			s.add(Unreadable, place, t, unreadable+codecHint())
		}
	}()
	text := s.text
	if depth > 0 || !v.CanAddr() {
		text = jsonOf(v)
	}
	if !v.CanAddr() {
		copied := reflect.New(t).Elem()
		if copied.Set(v); !bytes.Equal(text, jsonOf(copied)) {
			s.add(Changed, place, t, " has a marshal method with a pointer receiver, which is not called in a map or an interface; use a pointer")
		}
	}
	got := reflect.New(t)
	if DecodeValid(text, got.Interface()) != nil {
		s.add(Unreadable, place, t, unreadable+codecHint())
	} else if field, differs := difference(v, got.Elem(), place, map[visited]bool{}); differs {
		kind := Rewritten
		if embedsMarshaler(t) {
			kind = Changed
		}
		s.add(kind, field, t, " would arrive with another value, because of the JSON methods that "+t.String()+" has or embeds"+codecHint())
	} else if depth == 0 && v.CanAddr() {
		s.decoded = got.Interface()
	}
}

// embedsMarshaler reports whether a struct may have inherited a marshal method that ignores its other fields.
func embedsMarshaler(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || t.NumField() < 2 {
		return false
	}
	for i := range t.NumField() {
		if f := t.Field(i); f.Anonymous && planOf(Indirect(f.Type)).marshals {
			return true
		}
	}
	return false
}

// DecodeValid decodes JSON that is known to be valid. It saves the two scans of an object that
// encoding/json makes before it calls UnmarshalJSON.
func DecodeValid(text []byte, v any) error {
	if u, ok := v.(json.Unmarshaler); ok && bytes.HasPrefix(text, []byte("{")) && !HasCodec(reflect.TypeOf(v).Elem()) {
		return u.UnmarshalJSON(bytes.Clone(text)) // the method may change its argument
	}
	return Unmarshal(text, v)
}

// jsonOf returns the JSON of a value in its place, or nil after an error.
func jsonOf(v reflect.Value) []byte {
	if v.CanAddr() {
		v = v.Addr()
	}
	text, _ := Marshal(v.Interface())
	return text
}

func isEmpty(v reflect.Value) bool {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() == 0
	}
	return v.IsZero()
}
