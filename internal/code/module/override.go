package module

import (
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// ApplyOverrides puts texts in the place of a module's functions, or adds those that
// are mixed in. Each text is parsed, never run: it must be one function of the
// name that it stands for. by names who reads it; read gives the functions that a text defines, or why it has none.
func ApplyOverrides(m Module, functions []*messages.Function, overrides []*messages.Override, by string, read func(text []byte) ([]*messages.Function, string, error)) ([]*messages.Function, error) {
	const op = "read code"
	for _, o := range overrides {
		subject := "function " + o.GetFunction()
		if len(o.GetCode()) > messages.MaxCode {
			return nil, messages.Errorf(messages.Invalid, op, subject, "source code is too large: %d bytes (limit %d)", len(o.GetCode()), messages.MaxCode)
		}
		text := o.GetCode()
		if class, _, method := strings.Cut(o.GetFunction(), "."); method && m.Language == messages.Python {
			text = InActor(class, text)
		}
		found, reason, err := read([]byte(text))
		switch {
		case err != nil:
			return nil, err
		case reason != "":
			return nil, messages.Errorf(messages.Invalid, op, subject, "%s cannot parse the source code: %s", by, reason)
		case len(found) != 1 || found[0].Name != o.GetFunction():
			return nil, messages.Errorf(messages.Invalid, op, subject, "the new code must define only the function that you are replacing or adding, but it defines: %s", ListNearest(o.GetFunction(), FunctionNames(found)))
		}
		at := slices.IndexFunc(functions, func(f *messages.Function) bool { return f.Name == o.GetFunction() })
		put := found[0]
		put.Code, put.Mixin, put.Source, put.StateSchema = o.GetCode(), o.GetMixin(), "", ""
		switch {
		case at < 0 && !o.GetMixin():
			return nil, messages.Errorf(messages.NotFound, op, subject, "module %s has no such function to replace", m.Name).
				WithHint("use --mixin to add it as a new function, or --remove to discard the replacement code; available: %s", ListNearest(o.GetFunction(), FunctionNames(functions)))
		case at < 0:
			functions = append(functions, put)
		case o.GetMixin():
			return nil, messages.Errorf(messages.Conflict, op, subject, "module %s already has this function", m.Name).
				WithHint("--mixin only adds new functions; omit --mixin to replace the function")
		default:
			put.Source, put.StateSchema = functions[at].Source, functions[at].StateSchema
			if put.Kind == messages.FunctionKind_FUNCTION_METHOD { // the worker marks it like the old method
				put.Kind, put.Settings = functions[at].Kind, functions[at].Settings
			}
			inherits := m.Table != nil && m.Language == messages.Python && !strings.Contains("\n"+o.GetCode(), "\n@") // as in an app
			if inherits {
				put.Settings = functions[at].Settings
			}
			if put.Kind == messages.FunctionKind_FUNCTION_PLAIN && functions[at].Kind.Durable() && (inherits || markedDurable.MatchString(o.GetCode())) {
				put.Kind, put.Settings = functions[at].Kind, functions[at].Settings
			}
			if put.Webhook == nil && functions[at].Webhook != nil { // an override does not take a webhook offline
				put.Webhook, put.Parameters, put.InputSchema = functions[at].Webhook, functions[at].Parameters, functions[at].InputSchema
			}
			functions[at] = put
		}
	}
	return functions, nil
}

// markedDurable matches Python's decorator. The parser misses it if only the module imports it.
var markedDurable = regexp.MustCompile(`(?m)^@(\w+\.)?durable\b`)

// InActor returns a Python module in which the source code of a method belongs to an actor.
func InActor(class, method string) string {
	return "@actor\nclass " + class + ":\n " + strings.ReplaceAll(method, "\n", "\n ") + "\nfrom elasticcode import actor, durable, readonly, task\n"
}

// FunctionNames returns the functions' names in the same order, without placeholders.
func FunctionNames(functions []*messages.Function) (names []string) {
	for _, f := range functions {
		if !f.IsPlaceholder() {
			names = append(names, f.Name)
		}
	}
	return names
}
