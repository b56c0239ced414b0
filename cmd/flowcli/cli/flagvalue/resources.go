package flagvalue

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

// Resources is a repeatable flag with comma-separated NAME=AMOUNT pairs.
type Resources struct{ amounts map[string]float64 }

func (v *Resources) Type() string   { return "name=amount" }
func (v *Resources) String() string { return messages.FormatResources(v.amounts) }

func (v *Resources) Set(s string) (err error) {
	if s != "" {
		s = v.String() + "," + s
	}
	v.amounts, err = messages.ParseResources[float64](s)
	return err
}

// SetIn replaces a map field of a message with the flag's value.
func (v *Resources) SetIn(m protoreflect.Message, field protoreflect.FieldDescriptor) {
	m.Clear(field)
	for name, amount := range v.amounts {
		m.Mutable(field).Map().Set(protoreflect.ValueOfString(name).MapKey(), protoreflect.ValueOfFloat64(amount))
	}
}

// WholeUnits formats what a node must offer to run one worker with a request.
func WholeUnits(request map[string]float64) string {
	units := map[string]float64{}
	for name, amount := range request {
		units[name] = max(amount, 1)
	}
	return messages.FormatResources(units)
}
