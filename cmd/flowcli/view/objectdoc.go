package view

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// secrets never leave the network.
var secrets = []protoreflect.Name{"password", "password_hash", "sealed", "value"}

// ObjectDocument is an object for programs: what all objects have, and below
// the name of its class what that class adds.
func ObjectDocument(o *messages.Object) document.Object {
	d := document.Object{
		{Name: "id", Value: o.Id},
		{Name: "name", Value: o.Name},
		{Name: "kind", Value: o.Kind.Word()},
		{Name: "owner", Value: document.OrNull(o.Owner)},
		{Name: "created", Value: document.OrNull(Clock(o.Created))},
		{Name: "lastupdated", Value: document.OrNull(Clock(o.Lastupdated))},
		{Name: "status", Value: document.OrNull(o.Status)},
		{Name: "requested_status", Value: document.OrNull(o.RequestedStatus)},
		{Name: "enabled", Value: o.Enabled},
		{Name: "version", Value: o.Version},
		{Name: "message", Value: document.OrNull(o.Message)},
	}
	m := o.ProtoReflect()
	if spec := m.WhichOneof(m.Descriptor().Oneofs().ByName("spec")); spec != nil {
		d = append(d, document.Member{Name: string(spec.Name()), Value: MessageDocument(m.Get(spec).Message())})
	}
	return d
}

// MessageDocument writes every field of a message, also those that are empty,
// so that a program finds the same members each time.
func MessageDocument(m protoreflect.Message) document.Object {
	d := document.Object{}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if slices.Contains(secrets, f.Name()) {
			continue
		}
		member := document.Member{Name: string(f.Name())}
		if !f.HasPresence() || m.Has(f) {
			member.Value = fieldDocument(f, m.Get(f))
		}
		d = append(d, member)
	}
	return d
}

func fieldDocument(f protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch {
	case f.IsList():
		items := []any{}
		for i := range v.List().Len() {
			items = append(items, single(f, v.List().Get(i)))
		}
		return items
	case f.IsMap():
		members := document.Object{}
		v.Map().Range(func(key protoreflect.MapKey, value protoreflect.Value) bool {
			members = append(members, document.Member{Name: key.String(), Value: single(f.MapValue(), value)})
			return true
		})
		slices.SortFunc(members, func(a, b document.Member) int { return cmp.Compare(a.Name, b.Name) })
		return members
	}
	return single(f, v)
}

func single(f protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch f.Kind() {
	case protoreflect.MessageKind:
		return MessageDocument(v.Message())
	case protoreflect.EnumKind:
		return strings.ToLower(string(f.Enum().Values().ByNumber(v.Enum()).Name()))
	}
	return v.Interface()
}
