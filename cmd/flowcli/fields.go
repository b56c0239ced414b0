package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// field is one thing about an object that people set.
type field struct {
	path     string   // its path in an object, such as processor.gitrepo
	long     string   // its flag
	short    string   // the flag's short form, or none
	aliases  []string // other long flags, which help does not list
	usage    string
	topic    string // its group in help
	form     form
	choices  []string
	empty    string // the choice that is kept as no text; empty: none
	initial  string // what add sets when the flag is absent
	required bool   // add cannot do without
	only     only   // the one verb that has it
}

// form is how a field's value is written.
type form int

const (
	asText         form = iota
	asWhole             // a whole number, not negative
	asCount             // a whole number that may be greater than 2^31
	asSize              // a number of bytes
	asCPUs              // a number of CPUs, kept in thousandths
	asBoolean           // true or false
	asSwitch            // alone it means true
	asSeconds           // a duration; a bare number is seconds
	asMillis            // a duration; a bare number is milliseconds
	asExpiry            // a duration; a bare number is milliseconds, and at least a minute
	asInterval          // a duration, kept in whole seconds
	asZone              // a time zone
	asCron              // a cron line
	asTextFile          // the name of a file, whose text is kept
	asSecretFile        // likewise, without the line break at its end
	asRepository        // the address of a git repository
	asRequirements      // the name of a requirements.txt, here or in the repository
	asChoice            // one of a few words
	asWords             // a list, comma-separated or repeated
	asPairs             // KEY=VALUE, repeatable
	asResources         // NAME=AMOUNT, comma-separated or repeated
	asEndpoint          // an HTTP path
	asConcurrency       // a number, auto or auto:MAX
	asDecimal           // a number that can have a fraction
)

// value makes the flag's value; it checks what people type.
func (f field) value() pflag.Value {
	switch f.form {
	case asWhole:
		return &wholeValue{}
	case asCount:
		return &wholeValue{long: true}
	case asSize:
		return &sizeValue{}
	case asCPUs:
		return &cpusValue{}
	case asZone:
		return &zoneValue{}
	case asCron:
		return &cronValue{}
	case asBoolean, asSwitch:
		return &booleanValue{}
	case asSeconds:
		return &durationValue{bare: second}
	case asMillis:
		return &durationValue{bare: millisecond}
	case asExpiry:
		return &durationValue{bare: millisecond, least: time.Minute}
	case asInterval:
		return &durationValue{bare: second, unit: second}
	case asTextFile:
		return &fileValue{}
	case asSecretFile:
		return &secretFileValue{}
	case asRepository:
		return &repositoryValue{}
	case asRequirements:
		return &requirementsValue{}
	case asChoice:
		return &choiceValue{choices: f.choices, empty: cmp.Or(f.empty, "none")}
	case asWords:
		return &wordsValue{}
	case asPairs:
		return &pairsValue{}
	case asResources:
		return &resourcesValue{}
	case asConcurrency:
		return &concurrencyValue{}
	case asDecimal:
		return &fractionValue{}
	case asEndpoint:
		return &endpointValue{}
	}
	return &textValue{}
}

// only is the one verb that takes a field; none: both add and update do.
type only int

const (
	onAdd only = iota + 1
	onUpdate
)

// fieldsOf are the fields that a verb takes. Update needs none of them.
func fieldsOf(t thing, verb only) []field {
	var list []field
	for _, f := range t.fields {
		if f.only != 0 && f.only != verb {
			continue
		}
		f.required = f.required && verb == onAdd
		list = append(list, f)
	}
	return list
}

// define adds the fields' flags to a command.
func define(flags *pflag.FlagSet, fields []field) {
	for _, f := range fields {
		usage := f.usage
		if f.required {
			usage += " [required]"
		}
		f.defineAs(flags, f.long, usage, f.topic)
		for _, alias := range f.aliases {
			f.defineAs(flags, alias, "same as --"+f.long, unlisted)
		}
		if f.short != "" {
			argv.Short(flags, f.long, f.short)
		}
	}
}

func (f field) defineAs(flags *pflag.FlagSet, long, usage, group string) {
	flags.Var(f.value(), long, usage)
	command.Topic(flags, group, long)
	if f.form == asSwitch {
		argv.Optional(flags, long, "true", "true", "false")
	}
}

// given returns the flag that sets the field, in any spelling, or nil.
func (f field) given(cmd *cobra.Command) (found *pflag.Flag, err error) {
	for _, long := range append([]string{f.long}, f.aliases...) {
		switch flag := cmd.Flags().Lookup(long); {
		case flag == nil || !flag.Changed:
		case found == nil:
			found = flag
		case found.Value.String() != flag.Value.String():
			return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), typed(found)+" and "+typed(flag), "conflicting values: these flags are aliases, so pass only one of them")
		}
	}
	return found, nil
}

func typed(flag *pflag.Flag) string { return "--" + flag.Name + " " + flag.Value.String() }

// fill puts the flags that were given into an object, and gives their paths.
func fill(cmd *cobra.Command, fields []field, object *messages.Object) (paths []string, err error) {
	for _, f := range fields {
		flag, err := f.given(cmd)
		if err != nil {
			return nil, err
		}
		if flag == nil {
			continue
		}
		if err := set(object, f.path, flag.Value); err != nil {
			return nil, err
		}
		paths = append(paths, f.path)
		if v, ok := flag.Value.(*concurrencyValue); ok {
			if v.String() == "0" {
				return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), typed(flag), "concurrency must be at least 1").
					WithHint("to stop the processor, pass -rs stopped or run: flowcli proc stop NAME")
			}
			// A number turns auto off without naming the field, which older nodes would reject.
			if object.GetProcessor().Auto = v.auto; v.auto {
				paths = append(paths, "processor.auto")
			}
		}
	}
	return paths, nil
}

// fillInitial sets what add sets when its flag is absent.
func fillInitial(cmd *cobra.Command, fields []field, object *messages.Object) error {
	for _, f := range fields {
		flag := cmd.Flags().Lookup(f.long)
		if f.initial == "" || flag == nil || flag.Changed {
			continue
		}
		value := f.value()
		if err := value.Set(f.initial); err != nil {
			return err
		}
		if err := set(object, f.path, value); err != nil {
			return err
		}
	}
	return nil
}

// missing names the flags that add needs and did not get.
func missing(cmd *cobra.Command, fields []field) error {
	var names []string
	for _, f := range fields {
		flag, err := f.given(cmd)
		if err != nil {
			return err
		}
		if f.required && (flag == nil || flag.Value.String() == "") {
			name := "--" + f.long
			if f.short != "" {
				name = "-" + f.short + "/" + name
			}
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing required %s", strings.Join(names, " and ")).
		WithHint("see %s --help", cmd.CommandPath())
}

// holder is a flag's value that knows what it stands for in a message.
type holder interface {
	held(protoreflect.Kind) protoreflect.Value
}

// set puts a value where a path leads: a field of the object, or of its spec.
func set(object *messages.Object, path string, value pflag.Value) error {
	at := object.ProtoReflect()
	names := strings.Split(path, ".")
	for _, name := range names[:len(names)-1] {
		step := at.Descriptor().Fields().ByName(protoreflect.Name(name))
		if step == nil {
			return fmt.Errorf("internal error: cannot set %s: unknown field %s", path, name)
		}
		at = at.Mutable(step).Message()
	}
	last := at.Descriptor().Fields().ByName(protoreflect.Name(names[len(names)-1]))
	if last == nil {
		return fmt.Errorf("internal error: cannot set %s: no such field", path)
	}
	if resources, ok := value.(*resourcesValue); ok {
		resources.setIn(at, last)
		return nil
	}
	if pairs, ok := value.(*pairsValue); ok {
		value = &pairs.wordsValue
	}
	if words, ok := value.(*wordsValue); ok {
		list := at.NewField(last)
		for _, word := range words.words {
			list.List().Append(protoreflect.ValueOfString(word))
		}
		at.Set(last, list)
		return nil
	}
	at.Set(last, value.(holder).held(last.Kind()))
	return nil
}

// without leaves out the fields with some flags.
func without(fields []field, longs ...string) []field {
	var rest []field
	for _, f := range fields {
		if !slices.Contains(longs, f.long) {
			rest = append(rest, f)
		}
	}
	return rest
}
