package flagvalue

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

// Concurrency is the value of -w: a number, auto or auto:MAX.
type Concurrency struct {
	number      int32
	Auto, given bool
}

func (v *Concurrency) Type() string { return "number" }

func (v *Concurrency) String() string {
	if !v.given {
		return ""
	}
	return (&messages.Processor{Concurrency: v.number, Auto: v.Auto}).ConcurrencyText()
}

func (v *Concurrency) Set(s string) (err error) {
	v.number, v.Auto, err = messages.ParseConcurrency(s)
	v.given = err == nil
	return err
}

func (v *Concurrency) ProtoValue(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfInt32(v.number)
}
