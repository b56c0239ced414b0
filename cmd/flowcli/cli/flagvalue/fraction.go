package flagvalue

import (
	"errors"
	"math"
	"strconv"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/cmd/flowcli/view"
)

// Fraction is a number that is not negative and can have a fraction.
type Fraction struct {
	number float64
	given  bool
}

func (v *Fraction) Type() string { return "number" }

func (v *Fraction) String() string {
	if !v.given {
		return ""
	}
	return view.DecimalText(v.number)
}

func (v *Fraction) Set(s string) error {
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || n < 0 || math.IsNaN(n) || math.IsInf(n, 0) {
		return errors.New("value must be a number such as 0.5 or 40")
	}
	v.number, v.given = n, true
	return nil
}

func (v *Fraction) ProtoValue(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfFloat64(v.number)
}
