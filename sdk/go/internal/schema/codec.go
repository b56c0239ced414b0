package schema

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"unicode"
)

// maxCodecDepth limits the nesting of a value with codecs, and so detects a cycle.
const maxCodecDepth = 2000

var (
	rawType    = reflect.TypeFor[json.RawMessage]()
	errTooDeep = fmt.Errorf("the value has a cycle, or is nested too deeply (limit %d)", maxCodecDepth)

	codecs      atomic.Pointer[[]Codec] // newest first; nil in a program without codecs
	registering sync.Mutex
	routes      sync.Map // caches routeOf
)

// A Codec replaces the JSON form of some types. Its functions get pointers.
type Codec struct {
	For       reflect.Type // a pointer or an interface
	Marshal   func(v any) ([]byte, error)
	Unmarshal func(text []byte, v any) error
}

// Register adds a codec. The program must not be using the affected types yet.
func Register(c Codec) error {
	if t := c.For; !(t.Kind() == reflect.Interface && t.NumMethod() > 0 || t.Kind() == reflect.Pointer && t.Name() == "" && allowsCodec(t.Elem())) {
		return fmt.Errorf("%v must be an interface with methods, or a pointer to a named type outside the packages flow and encoding/json", t)
	}
	registering.Lock()
	defer registering.Unlock()
	all := []Codec{c}
	if older := codecs.Load(); older != nil {
		all = append(all, *older...)
	}
	codecs.Store(&all)
	routes.Clear()
	plans.Clear()
	unmarshalers.Clear()
	return nil
}

// allowsCodec excludes the types that the SDK's own messages consist of.
func allowsCodec(t reflect.Type) bool {
	return t.PkgPath() != "" && t.PkgPath() != flowPackage && t != rawType && t != numberType && t.Kind() != reflect.Interface && t.Kind() != reflect.Pointer
}

// HasCodec reports whether a codec applies to a type itself.
func HasCodec(t reflect.Type) bool { return codecOf(t) != nil }

// codecHint completes a finding about a type's JSON methods.
func codecHint() string {
	if codecs.Load() == nil {
		return ""
	}
	return "; in such methods, only flow.Marshal and flow.Unmarshal apply codecs"
}

func codecOf(t reflect.Type) *Codec {
	all := codecs.Load()
	if all == nil || !allowsCodec(t) {
		return nil
	}
	pointer := reflect.PointerTo(t)
	i := slices.IndexFunc(*all, func(c Codec) bool { return c.For == pointer })
	if i < 0 {
		i = slices.IndexFunc(*all, func(c Codec) bool {
			return c.For.Kind() == reflect.Interface && pointer.Implements(c.For) && !inherits(t, c.For)
		})
	}
	if i < 0 {
		return nil
	}
	return &(*all)[i]
}

// inherits reports whether an embedded field implements an interface. A codec for that interface would
// drop the struct's other fields.
func inherits(t, methods reflect.Type) bool {
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		if f := t.Field(i); f.Anonymous && (f.Type.Implements(methods) || reflect.PointerTo(f.Type).Implements(methods)) {
			return true
		}
	}
	return false
}

// A route says how to reach the codecs in a type. encoding/json handles the parts without any.
type route struct {
	codec            *Codec
	encodes, decodes bool // a codec may apply to the value or to one of its parts
	binary           bool // see reachesBinary
	static           bool // see isStatic

	// The remaining fields describe a struct.
	fields  []field
	members reflect.Type // a struct with a json.RawMessage for each field, so that encoding/json matches the names
	err     error
}

func routeOf(t reflect.Type) *route {
	if r, ok := routes.Load(t); ok {
		return r.(*route)
	}
	r := &route{codec: codecOf(t), encodes: reachesCodec(t, true, map[reflect.Type]bool{}), decodes: reachesCodec(t, false, map[reflect.Type]bool{})}
	r.static = isStatic(t, map[reflect.Type]bool{})
	if r.binary = reachesBinary(t, map[reflect.Type]bool{}); t.Kind() == reflect.Struct && r.codec == nil {
		r.addFields(t)
	}
	routes.Store(t, r)
	return r
}

func (r *route) addFields(t reflect.Type) {
	var members []reflect.StructField
	for _, f := range fieldsOf(t) {
		if f.kind == Unsupported {
			r.err = fmt.Errorf("%s%s", f.place, f.problem)
		}
		if f.problem != "" {
			continue
		}
		member := reflect.StructField{Name: t.FieldByIndex(f.index).Name, Type: rawType, Tag: reflect.StructTag("json:" + strconv.Quote(f.name+",omitempty"))}
		for !unicode.IsUpper([]rune(member.Name)[0]) || slices.ContainsFunc(members, func(other reflect.StructField) bool { return other.Name == member.Name }) {
			member.Name = "X" + member.Name
		}
		r.fields, members = append(r.fields, f), append(members, member)
	}
	r.members = reflect.StructOf(members)
}

func reachesCodec(t reflect.Type, encoding bool, seen map[reflect.Type]bool) bool {
	switch {
	case HasCodec(t):
		return true
	case seen[t], encoding && marshals(t), !encoding && unmarshals(t):
		return false
	case t.Kind() == reflect.Interface:
		return encoding
	}
	if seen[t] = true; hasElem(t) {
		return reachesCodec(t.Elem(), encoding, seen)
	}
	return slices.ContainsFunc(fieldsOf(t), func(f field) bool {
		return f.kind == Unsupported || f.problem == "" && reachesCodec(f.t, encoding, seen)
	})
}

// quotedCopy returns a struct whose only field V has the value v and the option "string".
func quotedCopy(v reflect.Value) reflect.Value {
	holder := reflect.New(reflect.StructOf([]reflect.StructField{{Name: "V", Type: v.Type(), Tag: `json:",string"`}})).Elem()
	holder.Field(0).Set(v)
	return holder
}
