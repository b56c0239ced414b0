package code

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// takesSelf matches the source code of a Python method.
var takesSelf = regexp.MustCompile(`(?m)^(async\s+)?def\s+\w+\(\s*self\b`)

// checkAppOverrides checks that each override of an app is one function. Only a worker can tell
// whether the app has that function.
func (s *Source) checkAppOverrides(ctx context.Context, p *messages.Processor, m module) error {
	if len(p.GetOverrides()) == 0 {
		return nil
	}
	code, err := s.languageOf(ctx, reader(p), m)
	if err != nil {
		return err
	}
	for _, o := range p.GetOverrides() {
		refuse := func(format string, args ...any) *messages.Error {
			return messages.Errorf(messages.Invalid, "read code", "function "+o.GetFunction(), format, args...)
		}
		if o.GetMixin() {
			return refuse("an override cannot add a function to an app").WithHint("commit the new function to the repository")
		}
		if len(o.GetCode()) > messages.MaxCode {
			return refuse("source code is too large: %d bytes (limit %d)", len(o.GetCode()), messages.MaxCode)
		}
		found, reason, err := definedBy(ctx, code, m, o.GetCode())
		switch {
		case err != nil:
			return err
		case reason != "":
			return refuse("cannot parse the source code: %s", reason)
		case len(found) != 1:
			return refuse("the new code must define only the function that you are replacing, but it defines: %s", list(o.GetFunction(), namesOf(found)))
		}
	}
	return nil
}

// definedBy returns the functions in an override of an app, or the reason why it cannot be parsed.
func definedBy(ctx context.Context, code language, m module, text string) ([]*messages.Function, string, error) {
	if l, ok := code.(nodejs); ok {
		return parsedFunctions(m, func() ([]byte, error) { return l.read(ctx, []byte(text), m.file, "defined") })
	}
	if takesSelf.MatchString(text) {
		text = inActor("Actor", text)
	}
	return code.(python).parseFunctions(ctx, m, []byte(text)) // an app has no other language
}

// overrideInApp applies the overrides of one module of a Node.js app. The functions have their names
// within that module. An override without tags keeps the kind and settings of its function.
func (l nodejs) overrideInApp(ctx context.Context, m module, functions []*messages.Function, overrides []*messages.Override) ([]*messages.Function, error) {
	var own []*messages.Override
	for _, o := range overrides {
		// The name may belong to another module whose name starts with this one's.
		if name, ok := strings.CutPrefix(o.GetFunction(), m.name+"."); ok && slices.Contains(namesOf(functions), name) {
			own = append(own, &messages.Override{Function: name, Code: o.GetCode()})
		}
	}
	replaced, err := override(m, slices.Clone(functions), own, "Node.js "+l.Version, func(text []byte) ([]*messages.Function, string, error) {
		return definedBy(ctx, l, m, string(text))
	})
	for i, f := range replaced {
		if old := functions[i]; f != old {
			if f.Code = ""; len(f.Settings) == 0 { // the model has the code
				f.Settings = old.Settings
			}
			if f.Kind == messages.FunctionKind_FUNCTION_PLAIN && old.Kind.Durable() {
				f.Kind = old.Kind
			}
		}
	}
	return replaced, err
}

// checkOverridden returns an error for an override of a function that a Node.js app does not have.
func checkOverridden(functions []*messages.Function, overrides []*messages.Override) error {
	for _, o := range overrides {
		if !slices.Contains(namesOf(functions), o.GetFunction()) {
			return messages.Errorf(messages.NotFound, "read code", "function "+o.GetFunction(), `"<code of %s>" replaces a function that the app does not have`, o.GetFunction())
		}
	}
	return nil
}
