package model

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

// settable returns the fields of a kind that Update can change, in order, or nil. They are the
// fields marked settable in model.proto and some common fields.
func settable(kind messages.Kind) (fields []string) {
	switch kind {
	case messages.Kind_KIND_PROCESSOR, messages.Kind_KIND_NODE:
		fields = []string{"enabled", "requested_status"}
	case messages.Kind_KIND_USER:
		fields = []string{"enabled"}
	}
	spec := (&messages.Object{}).ProtoReflect().Descriptor().Fields().ByName(protoreflect.Name(kind.Word()))
	if spec == nil {
		return fields
	}
	for i := range spec.Message().Fields().Len() {
		if f := spec.Message().Fields().Get(i); proto.GetExtension(f.Options(), messages.E_Settable).(bool) {
			fields = append(fields, string(spec.Name()+"."+f.Name()))
		}
	}
	slices.Sort(fields)
	return fields
}
