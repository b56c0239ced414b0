package nodejs

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// ParseOverride returns the functions in an override of an app, or the reason why it cannot be parsed.
func (l Language) ParseOverride(ctx context.Context, m module.Module, text string) ([]*messages.Function, string, error) {
	return module.DecodeFunctions(m, func() ([]byte, error) { return l.read(ctx, []byte(text), m.File, "defined") })
}

// overrideInApp applies the overrides of one module of a Node.js app. The functions have their names
// within that module. An override without tags keeps the kind and settings of its function.
func (l Language) overrideInApp(ctx context.Context, m module.Module, functions []*messages.Function, overrides []*messages.Override) ([]*messages.Function, error) {
	var own []*messages.Override
	for _, o := range overrides {
		// The name may belong to another module whose name starts with this one's.
		if name, ok := strings.CutPrefix(o.GetFunction(), m.Name+"."); ok && slices.Contains(module.FunctionNames(functions), name) {
			own = append(own, &messages.Override{Function: name, Code: o.GetCode()})
		}
	}
	replaced, err := module.ApplyOverrides(m, slices.Clone(functions), own, "Node.js "+l.Version, func(text []byte) ([]*messages.Function, string, error) {
		return l.ParseOverride(ctx, m, string(text))
	})
	for i, f := range replaced {
		if old := functions[i]; f != old {
			if f.Code = ""; len(f.Settings) == 0 { // the model has the code
				f.Settings = old.Settings
			} else if len(setting.OfIndexes(f.Settings)) == 0 { // they belong to the class
				f.Settings = append(f.Settings, setting.OfIndexes(old.Settings)...)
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
		if !slices.Contains(module.FunctionNames(functions), o.GetFunction()) {
			return messages.Errorf(messages.NotFound, "read code", "function "+o.GetFunction(), `"<code of %s>" replaces a function that the app does not have`, o.GetFunction()).
				WithHint("only a function with a tag can be overridden; to change a declaration, commit the new code")
		}
	}
	return nil
}
