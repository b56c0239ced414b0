package main

import (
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

const (
	second      = time.Second
	millisecond = time.Millisecond
)

// maxTextFile bounds a file that becomes a field of an object.
const maxTextFile = 64 << 10

type textValue struct{ text string }

func (v *textValue) String() string { return v.text }
func (v *textValue) Type() string   { return "text" }
func (v *textValue) Set(s string) error {
	if !utf8.ValidString(s) {
		return fmt.Errorf("value is not valid UTF-8")
	}
	v.text = s
	return nil
}
func (v *textValue) held(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfString(v.text)
}

// wholeValue is a number that is not negative.
type wholeValue struct {
	long   bool // it may be greater than 2^31
	number int64
	given  bool
}

func (v *wholeValue) String() string {
	if !v.given {
		return ""
	}
	return strconv.FormatInt(v.number, 10)
}
func (v *wholeValue) Type() string { return "number" }
func (v *wholeValue) Set(s string) error {
	bits := 32
	if v.long {
		bits = 64
	}
	n, err := strconv.ParseInt(s, 10, bits)
	if err != nil || n < 0 {
		return fmt.Errorf("value must be an integer from 0 to %d", uint64(1)<<(bits-1)-1)
	}
	v.number, v.given = n, true
	return nil
}
func (v *wholeValue) held(kind protoreflect.Kind) protoreflect.Value {
	switch kind {
	case protoreflect.Int32Kind:
		return protoreflect.ValueOfInt32(int32(v.number))
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(v.number))
	}
	return protoreflect.ValueOfInt64(v.number)
}

// sizeValue is a number of bytes.
type sizeValue struct{ wholeValue }

func (v *sizeValue) Type() string { return "size" }
func (v *sizeValue) Set(s string) (err error) {
	v.number, err = amount.Bytes(s)
	v.given = err == nil
	return err
}

// cpusValue is a number of CPUs with a fraction, which is kept in thousandths.
type cpusValue struct{ wholeValue }

func (v *cpusValue) String() string {
	if !v.given {
		return ""
	}
	return strconv.FormatFloat(float64(v.number)/1000, 'g', -1, 64)
}
func (v *cpusValue) Type() string { return "CPUs" }
func (v *cpusValue) Set(s string) error {
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || !(n >= 0.001 && n <= 4096) {
		return fmt.Errorf("value must be a number of CPUs from 0.001 to 4096, such as 0.05")
	}
	v.number, v.given = int64(math.Round(n*1000)), true
	return nil
}

type booleanValue struct{ on, given bool }

func (v *booleanValue) String() string {
	if !v.given {
		return ""
	}
	return strconv.FormatBool(v.on)
}
func (v *booleanValue) Type() string { return "bool" }
func (v *booleanValue) Set(s string) (err error) {
	v.on, err = setting.Boolean(s)
	v.given = err == nil
	return err
}
func (v *booleanValue) held(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfBool(v.on)
}

// durationValue takes 500ms, 5min, 1h30m or 7d, and a bare number in a unit of its own.
type durationValue struct {
	bare  time.Duration // what a number without a unit counts
	least time.Duration // of a number without a unit above 0: who writes less means another unit
	unit  time.Duration // what the field counts; 0: milliseconds
	time  time.Duration
	given bool
}

func (v *durationValue) String() string {
	if !v.given {
		return ""
	}
	return v.time.String()
}
func (v *durationValue) Type() string { return "duration" }
func (v *durationValue) Set(s string) error {
	d, err := amount.Duration(s, v.bare)
	if err != nil {
		return err
	}
	if _, bad := strconv.ParseFloat(s, 64); bad == nil && d > 0 && d < v.least {
		return fmt.Errorf("the duration is only %v, because a number without a unit means milliseconds; write %ss for seconds or %[2]sms for milliseconds", d, s)
	}
	unit := max(v.unit, millisecond)
	if d%unit != 0 {
		return fmt.Errorf("duration must be a whole number of %s", map[time.Duration]string{second: "seconds, such as 1s, 90s or 5min", millisecond: "milliseconds"}[unit])
	}
	v.time, v.given = d, true
	return nil
}
func (v *durationValue) held(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfInt64(int64(v.time / max(v.unit, millisecond)))
}

// fileValue is the text of a file that people name.
type fileValue struct{ name, text string }

func (v *fileValue) String() string { return v.name }
func (v *fileValue) Type() string   { return "file" }
func (v *fileValue) Set(name string) error {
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
	v.name, v.text = name, text
	return nil
}
func (v *fileValue) held(protoreflect.Kind) protoreflect.Value {
	return protoreflect.ValueOfString(v.text)
}

type choiceValue struct {
	choices []string
	empty   string // how people write that there is none
	chosen  string
}

func (v *choiceValue) String() string { return v.chosen }
func (v *choiceValue) Type() string   { return strings.Join(v.choices, "|") }
func (v *choiceValue) Set(s string) (err error) {
	v.chosen, err = setting.Choice(s, v.choices)
	return err
}

func (v *choiceValue) held(protoreflect.Kind) protoreflect.Value {
	if v.chosen == v.empty {
		return protoreflect.ValueOfString("")
	}
	return protoreflect.ValueOfString(v.chosen)
}

// wordsValue is a comma-separated list. A repeated flag adds to the list, and an empty value clears it.
type wordsValue struct{ words []string }

func (v *wordsValue) String() string { return strings.Join(v.words, ",") }
func (v *wordsValue) Type() string   { return "words" }
func (v *wordsValue) Set(s string) error {
	words := setting.List(s)
	if len(words) == 0 {
		v.words = nil
	}
	// Only words of earlier flags are skipped, so the node still validates each list as it was typed.
	v.words = append(v.words, slices.DeleteFunc(words, func(word string) bool { return slices.Contains(v.words, word) })...)
	return nil
}

// flagChoice gives the words that a flag takes, if it takes one of a few.
func flagChoice(f *pflag.Flag) ([]string, bool) {
	if f == nil {
		return nil, false
	}
	v, ok := f.Value.(*choiceValue)
	if !ok {
		return nil, false
	}
	return v.choices, true
}
