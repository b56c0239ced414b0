package module

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/elasticcode/flow/internal/code/annotation"
	"github.com/elasticcode/flow/messages"
)

// CheckParsed refuses a module that cannot be read, which has a reason, and one that has too many functions.
func CheckParsed(m Module, commit, by string, functions []*messages.Function, reason string) ([]*messages.Function, error) {
	switch {
	case reason != "":
		return nil, messages.Errorf(messages.Invalid, "read module", m.Name, "the file %s (commit %.10s) cannot be parsed by %s: %s", m.File, commit, by, reason)
	case len(functions) > maxFunctions:
		return nil, messages.Errorf(messages.Exhausted, "read module", m.Name, "module has too many public functions: %d (limit %d)", len(functions), maxFunctions)
	}
	return functions, nil
}

// DecodeFunctions takes what one of our readers writes of a module's text.
func DecodeFunctions(m Module, read func() ([]byte, error)) (functions []*messages.Function, reason string, err error) {
	out, err := read()
	if _, explained := errors.AsType[*messages.Error](err); explained {
		return nil, "", err
	}
	if err != nil {
		return nil, "", messages.Errorf(messages.Unavailable, "read module", m.Name, "%v", err)
	}
	var found struct {
		Error     string
		Functions []struct {
			Name, Doc, Source string
			Kind              string
			Hook              bool // @on_start or @around_call
			Pure              bool
			Mistyped          string // describes a parameter whose declared type JSON cannot represent
			StateSchema       string `json:"state_schema"`
			TypedStateSchema  string `json:"typed_state_schema"` // with the annotations, which edition 1 ignores
			Webhook           *messages.Webhook
			Settings          []struct {
				Name, Value string
				Unread      bool
			}
			Parameters []struct {
				Name, Type string
				Kind       messages.ArgumentKind
				HasDefault bool   `json:"has_default"`
				Default    string `json:"default_text"`
			}
		}
	}
	if err := json.Unmarshal(out, &found); err != nil {
		return nil, "", messages.Errorf(messages.Unavailable, "read module", m.Name, "%v", errors.Join(errors.New("internal error: the list of the module's functions is not valid JSON"), err))
	}
	for _, f := range found.Functions {
		if f.Hook && (m.Table != nil || m.Edition >= 3) { // otherwise hooks do not run and are ordinary functions
			continue
		}
		if f.Mistyped != "" && m.Edition >= 2 {
			return nil, "", messages.Errorf(messages.Invalid, "read module", m.Name, "%s, %s", m.File, f.Mistyped)
		}
		if m.Pure != nil {
			m.Pure[f.Name] = f.Pure
		}
		if f.TypedStateSchema != "" && m.Edition >= 2 {
			f.StateSchema = f.TypedStateSchema
		}
		function := &messages.Function{Name: f.Name, Doc: f.Doc, Source: f.Source, Kind: kindOf(f.Kind), Webhook: f.Webhook, StateSchema: annotation.FitState(f.StateSchema, messages.MaxManifest)}
		for _, s := range f.Settings {
			function.Settings = append(function.Settings, &messages.Setting{Name: s.Name, Value: s.Value, Unread: s.Unread})
		}
		for _, a := range f.Parameters {
			function.Parameters = append(function.Parameters, &messages.Parameter{Name: a.Name, Kind: a.Kind, HasDefault: a.HasDefault, DefaultText: a.Default, Type: a.Type})
		}
		annotation.Describe(function)
		if err := function.CheckWebhook(); err != nil {
			return nil, "webhook " + f.Name + ": " + err.Error(), nil
		}
		functions = append(functions, function)
	}
	return functions, found.Error, nil
}

// kindOf converts the kind that a source reader reports. An absent kind is plain.
func kindOf(word string) messages.FunctionKind {
	return messages.FunctionKind(messages.FunctionKind_value["FUNCTION_"+strings.ToUpper(word)])
}
