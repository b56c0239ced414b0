package code

import (
	"context"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/code/nodejs"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/messages"
)

// checkAppOverrides checks that each override of an app is one function. Only a worker can tell
// whether the app has that function.
func (s *Source) checkAppOverrides(ctx context.Context, p *messages.Processor, image build.Image, m module.Module) error {
	if len(p.GetOverrides()) == 0 {
		return nil
	}
	code, err := s.parserIn(ctx, p, image, m)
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
			return refuse("the new code must define only the function that you are replacing, but it defines: %s", module.ListNearest(o.GetFunction(), module.FunctionNames(found)))
		}
	}
	return nil
}

// definedBy returns the functions in an override of an app, or the reason why it cannot be parsed.
func definedBy(ctx context.Context, code language, m module.Module, text string) ([]*messages.Function, string, error) {
	if l, ok := code.(nodejs.Language); ok {
		return l.ParseOverride(ctx, m, text)
	}
	return code.(python.Language).ParseOverride(ctx, m, text) // an app has no other language
}
