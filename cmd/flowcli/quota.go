package main

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

var quotaFields = []field{
	{path: "quota.processors", long: "processors", form: asWords, required: true, usage: "comma-separated names of the processors that share the quota, where * matches any text"},
	{path: "quota.cpus", long: "cpus", form: asDecimal, usage: "total number of CPUs that the quota's processors (deployed modules) can request; 0 means no limit. Each one requests --concurrency multiplied by --call-cpus"},
	{path: "quota.resources", long: "resource", form: asResources, usage: "comma-separated limits on named resources, such as gpu=2 (gpu=0 forbids GPUs); can be repeated. Replaces the quota's existing resource limits. Pass '' to remove them all"},
}

var quotaColumns = standard(
	text("Processors", func(o *messages.Object) string { return strings.Join(o.GetQuota().GetProcessors(), ",") }),
	text("CPUs", func(o *messages.Object) string {
		if cpus := o.GetQuota().GetCpus(); cpus > 0 {
			return decimalText(cpus)
		}
		return ""
	}),
	text("Resources", func(o *messages.Object) string { return messages.FormatResources(o.GetQuota().GetResources()) }),
)

func decimalText(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

// fractionValue is a number that is not negative and can have a fraction.
type fractionValue struct {
	number float64
	given  bool
}

func (v *fractionValue) Type() string { return "number" }

func (v *fractionValue) String() string {
	if !v.given {
		return ""
	}
	return decimalText(v.number)
}

func (v *fractionValue) Set(s string) error {
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || n < 0 || math.IsNaN(n) || math.IsInf(n, 0) {
		return errors.New("value must be a number such as 0.5 or 40")
	}
	v.number, v.given = n, true
	return nil
}

func (v *fractionValue) held(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfFloat64(v.number)
}
