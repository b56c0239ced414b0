// Package flagvalue has the types that parse and validate the values of flags, such as durations, sizes
// and lists.
package flagvalue

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/pflag"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages/amount"
	"github.com/elasticcode/flow/messages/setting"
	"github.com/elasticcode/flow/messages/textfile"
)

// maxTextFile bounds a file that becomes a field of an object.
const maxTextFile = 64 << 10

type Text struct{ Value string }

func (v *Text) String() string { return v.Value }
func (v *Text) Type() string   { return "text" }
func (v *Text) Set(s string) error {
	if !utf8.ValidString(s) {
		return fmt.Errorf("value is not valid UTF-8")
	}
	v.Value = s
	return nil
}
func (v *Text) ProtoValue(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfString(v.Value)
}

// Uint is a number that is not negative.
type Uint struct {
	Long   bool // it may be greater than 2^31
	Number int64
	Given  bool
}

func (v *Uint) String() string {
	if !v.Given {
		return ""
	}
	return strconv.FormatInt(v.Number, 10)
}
func (v *Uint) Type() string { return "number" }
func (v *Uint) Set(s string) error {
	bits := 32
	if v.Long {
		bits = 64
	}
	n, err := strconv.ParseInt(s, 10, bits)
	if err != nil || n < 0 {
		return fmt.Errorf("value must be an integer from 0 to %d", uint64(1)<<(bits-1)-1)
	}
	v.Number, v.Given = n, true
	return nil
}
func (v *Uint) ProtoValue(kind protoreflect.Kind) protoreflect.Value {
	switch kind {
	case protoreflect.Int32Kind:
		return protoreflect.ValueOfInt32(int32(v.Number))
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(v.Number))
	}
	return protoreflect.ValueOfInt64(v.Number)
}

// Size is a number of bytes.
type Size struct{ Uint }

func (v *Size) Type() string { return "size" }
func (v *Size) Set(s string) (err error) {
	v.Number, err = amount.Bytes(s)
	v.Given = err == nil
	return err
}

// CPUs is a number of CPUs with a fraction, which is kept in thousandths.
type CPUs struct{ Uint }

func (v *CPUs) String() string {
	if !v.Given {
		return ""
	}
	return strconv.FormatFloat(float64(v.Number)/1000, 'g', -1, 64)
}
func (v *CPUs) Type() string { return "CPUs" }
func (v *CPUs) Set(s string) error {
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || !(n >= 0.001 && n <= 4096) {
		return fmt.Errorf("value must be a number of CPUs from 0.001 to 4096, such as 0.05")
	}
	v.Number, v.Given = int64(math.Round(n*1000)), true
	return nil
}

type Bool struct{ on, given bool }

func (v *Bool) String() string {
	if !v.given {
		return ""
	}
	return strconv.FormatBool(v.on)
}
func (v *Bool) Type() string { return "bool" }
func (v *Bool) Set(s string) (err error) {
	v.on, err = setting.Boolean(s)
	v.given = err == nil
	return err
}
func (v *Bool) ProtoValue(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfBool(v.on)
}

// Duration takes 500ms, 5min, 1h30m or 7d, and a bare number in a unit of its own.
type Duration struct {
	DefaultUnit time.Duration // what a number without a unit counts
	Min         time.Duration // of a number without a unit above 0: who writes less means another unit
	Unit        time.Duration // what the field counts; 0: milliseconds
	Value       time.Duration
	Given       bool
}

func (v *Duration) String() string {
	if !v.Given {
		return ""
	}
	return v.Value.String()
}
func (v *Duration) Type() string { return "duration" }
func (v *Duration) Set(s string) error {
	d, err := amount.Duration(s, v.DefaultUnit)
	if err != nil {
		return err
	}
	if _, bad := strconv.ParseFloat(s, 64); bad == nil && d > 0 && d < v.Min {
		return fmt.Errorf("the duration is only %v, because a number without a unit means milliseconds; write %ss for seconds or %[2]sms for milliseconds", d, s)
	}
	unit := max(v.Unit, time.Millisecond)
	if d%unit != 0 {
		return fmt.Errorf("duration must be a whole number of %s", map[time.Duration]string{time.Second: "seconds, such as 1s, 90s or 5min", time.Millisecond: "milliseconds"}[unit])
	}
	v.Value, v.Given = d, true
	return nil
}
func (v *Duration) ProtoValue(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfInt64(int64(v.Value / max(v.Unit, time.Millisecond)))
}

// File is the text of a file that people name.
type File struct{ name, Text string }

func (v *File) String() string { return v.name }
func (v *File) Type() string   { return "file" }
func (v *File) Set(name string) error {
	data, err := os.ReadFile(name)
	text := textfile.Decode(data)
	switch {
	case err != nil:
		return err
	case len(text) > maxTextFile:
		return fmt.Errorf("file is too large: %d bytes (limit %d)", len(text), maxTextFile)
	case !utf8.ValidString(text):
		return fmt.Errorf("file is not valid UTF-8")
	}
	v.name, v.Text = name, text
	return nil
}
func (v *File) ProtoValue(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfString(v.Text)
}

type Choice struct {
	Choices []string
	Empty   string // how people write that there is none
	chosen  string
}

func (v *Choice) String() string { return v.chosen }
func (v *Choice) Type() string   { return strings.Join(v.Choices, "|") }
func (v *Choice) Set(s string) (err error) {
	v.chosen, err = setting.Choice(s, v.Choices)
	return err
}

func (v *Choice) ProtoValue(protoreflect.Kind) protoreflect.Value {
	if v.chosen == v.Empty {
		return protoreflect.ValueOfString("")
	}
	return protoreflect.ValueOfString(v.chosen)
}

// List is a comma-separated list. A repeated flag adds to the list, and an empty value clears it.
type List struct{ Items []string }

func (v *List) String() string { return strings.Join(v.Items, ",") }
func (v *List) Type() string   { return "words" }
func (v *List) Set(s string) error {
	words := setting.List(s)
	if len(words) == 0 {
		v.Items = nil
	}
	// Only words of earlier flags are skipped, so the node still validates each list as it was typed.
	v.Items = append(v.Items, slices.DeleteFunc(words, func(word string) bool { return slices.Contains(v.Items, word) })...)
	return nil
}

// Choices gives the words that a flag takes, if it takes one of a few.
func Choices(f *pflag.Flag) ([]string, bool) {
	if f == nil {
		return nil, false
	}
	v, ok := f.Value.(*Choice)
	if !ok {
		return nil, false
	}
	return v.Choices, true
}

// WithTimeout gives a context that ends when the time is over, and the answer to a
// request that has the same time-out would have come; without one, ctx.
func (v *Duration) WithTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if !v.Given || v.Value == 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, v.Value+ResponseGrace)
}

// ResponseGrace is how long a command waits beyond its timeout for the response. Tests can raise it.
var ResponseGrace = 100 * time.Millisecond
