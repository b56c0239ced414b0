package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const modelFile = "messages/model.proto"

// topics are the groups of settings, in the order of help and the reference.
var topics = []string{"Code", "Environment", "Routing", "Capacity", "Retries", "Limits", "Limits per key", "Placement",
	"Schedule", "Gates", "Retention", "HTTP", "Containers", "General"}

// setting is a SettingOptions of options.proto, with the properties that follow from its field.
type setting struct {
	Name, Short, Form, Default, None, Topic, Help, Label, Placeholder         string
	Aliases, Choices, Decorators                                              []string
	Order                                                                     int
	Required, UpdateOnly, NoFlag, NoKey, NoEffect, APIOnly, Kept, SelectsCode bool

	field protoreflect.FieldDescriptor
	path  string // within an Object
	fixed bool
}

func (s setting) spellings() []string { return append([]string{s.Name}, s.Aliases...) }

// settingTables has the settings of each kind, sorted by their order.
type settingTables struct{ processor, socket []setting }

// settingFiles returns the files that are generated from the settings, by path.
func settingFiles(files []protoreflect.FileDescriptor) (map[string][]byte, error) {
	model := files[slices.IndexFunc(files, func(f protoreflect.FileDescriptor) bool { return f.Path() == modelFile })].Messages()
	processor, processorErr := readSettings(model.ByName("Processor"), model.ByName("Object"))
	socket, socketErr := readSettings(model.ByName("Socket"))
	if err := errors.Join(processorErr, socketErr); err != nil {
		return nil, fmt.Errorf("%s: %w", modelFile, err)
	}
	t := settingTables{processor, socket}
	goCode, err := t.goTable()
	goOptions, optionsErr := t.goOptions()
	return map[string][]byte{
		"sdk/go/flow/options_generated.go":          goOptions,
		"messages/setting/table_generated.go":       goCode,
		"sdk/python/elasticcode/_settings_table.py": t.pythonTable(),
		"sdk/typescript/elasticcode/settings.d.ts":  t.typeScriptTypes(),
		"ui/src/edit/settings.ts":                   t.consoleTable(),
		"docs/reference/settings.md":                t.page(),
	}, errors.Join(err, optionsErr)
}

// readSettings returns the settings of one kind, which the fields of the messages declare.
func readSettings(messages ...protoreflect.MessageDescriptor) (all []setting, err error) {
	for _, m := range messages {
		for i := range m.Fields().Len() {
			declared, err := settingsOf(m.Fields().Get(i))
			if err != nil {
				return nil, fmt.Errorf("field %s: %w", m.Fields().Get(i).FullName(), err)
			}
			all = append(all, declared...)
		}
	}
	slices.SortStableFunc(all, func(a, b setting) int { return cmp.Compare(a.Order, b.Order) })
	owners := map[string]string{} // flags and compose keys ignore underscores
	for _, s := range all {
		for _, spelling := range s.spellings() {
			key := strings.ReplaceAll(spelling, "_", "")
			if owner, taken := owners[key]; taken && owner != s.Name || taken && spelling == s.Name {
				return nil, fmt.Errorf("the settings %s and %s are both spelled %s", owner, s.Name, spelling)
			}
			owners[key] = s.Name
		}
	}
	return all, nil
}

func settingsOf(f protoreflect.FieldDescriptor) (all []setting, err error) {
	_, settable := option(f, "flow.settable")
	declared, found := option(f, "flow.setting")
	if !found && settable {
		return nil, errors.New("a settable field needs the option (setting); see messages/options.proto")
	}
	for i := 0; found && i < declared.List().Len(); i++ {
		text, err := protojson.Marshal(declared.List().Get(i).Message().Interface())
		if err != nil {
			return nil, err
		}
		s := setting{field: f, path: string(f.Name()), Form: "TEXT", Help: comment(f)}
		if err := json.Unmarshal(text, &s); err != nil {
			return nil, err
		}
		if s.APIOnly {
			continue
		}
		if parent := f.Parent().Name(); parent != "Object" { // the model decides which common fields can change
			s.path, s.fixed = strings.ToLower(string(parent))+"."+s.path, !settable
		}
		s.Default = cmp.Or(s.Default, zeroText(f))
		if err := s.check(); err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// zeroText returns the value of a field that is not set.
func zeroText(f protoreflect.FieldDescriptor) string {
	switch {
	case f.HasPresence(), f.IsList(), f.IsMap(), f.Kind() == protoreflect.StringKind:
		return ""
	case f.Kind() == protoreflect.BoolKind:
		return "false"
	}
	return "0"
}

var snakeCase = regexp.MustCompile(`^[a-z]+(_[a-z]+)*$`)

func (s setting) check() error {
	switch {
	case slices.ContainsFunc(s.spellings(), func(name string) bool { return !snakeCase.MatchString(name) }):
		return fmt.Errorf("the name and aliases %q must be in snake case", s.spellings())
	case !slices.Contains(topics, s.Topic):
		return fmt.Errorf("unknown topic %q; the topics are %s", s.Topic, strings.Join(topics, ", "))
	case s.Order == 0:
		return errors.New("the setting needs an order")
	case (s.Form == "CHOICE") != (len(s.Choices) > 0):
		return errors.New("the form CHOICE and choices must be used together")
	case len(s.Decorators) > 0 && (pythonTypes[s.Form] == "" || !strings.HasPrefix(s.path, "socket.")):
		return fmt.Errorf("decorators cannot set a processor's field, or a field of the form %s", s.Form)
	case len(s.Decorators) > 0 && modelledLocally[s.Name] == "":
		return errors.New("a decorator's setting needs an entry in tools/genproto/settings_local.go")
	}
	return nil
}

// byTopic returns the settings in the order of their topics.
func byTopic(settings []setting) []setting {
	return slices.SortedStableFunc(slices.Values(settings), func(a, b setting) int {
		return cmp.Compare(slices.Index(topics, a.Topic), slices.Index(topics, b.Topic))
	})
}
