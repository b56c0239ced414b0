package recording

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Function describes a function of the imported code.
type Function struct {
	*messages.Function
	Pure bool

	destructures bool // an object can supply the named parameters, as in Node.js and Go
}

// Harmless reports whether the function may run without the user's consent.
func (f *Function) Harmless() bool { return f.Pure || f.Kind.Durable() }

// OtherKind returns why the function cannot run a recording of the given kind, or "".
func (f *Function) OtherKind(recorded messages.FunctionKind) string {
	switch {
	case (recorded.Durable() || recorded.IsStep()) && !f.Kind.Durable():
		return "the function is no longer durable"
	case recorded.IsStep():
	case !recorded.Durable() && f.Kind.Durable():
		return "the function was not durable"
	case recorded.Method() != f.Kind.Method():
		return "the function has changed between a method and a plain function"
	}
	return ""
}

// Misfit returns why arguments do not fit the function's parameters, or "".
func (f *Function) Misfit(args *messages.Arguments) string {
	left, named := f.spread(args)
	given, takesAny, takesNames := left, false, false
	var missing []string
	for _, p := range f.Parameters {
		switch byName := named[p.Name] && p.Kind != messages.ArgumentKind_POSITIONAL_ONLY; {
		case p.Kind == messages.ArgumentKind_VAR_POSITIONAL:
			takesAny, takesNames = true, takesNames || f.destructures
		case p.Kind == messages.ArgumentKind_VAR_KEYWORD:
			takesNames = true
		case left > 0 && p.Kind != messages.ArgumentKind_KEYWORD_ONLY:
			if left--; byName {
				return "two values for the parameter " + p.Name
			}
		case byName:
			delete(named, p.Name)
		case !p.HasDefault && p.DefaultText == "" && p.Name != "plugs" && p.Name != "output": // the worker supplies these two
			missing = append(missing, p.Name)
		}
	}
	switch {
	case len(named) > 0 && !takesNames:
		return "no parameter " + strings.Join(slices.Sorted(maps.Keys(named)), ", ")
	case left > 0 && !takesAny:
		return fmt.Sprintf("too many positional arguments: %d (limit %d)", given, given-left)
	case len(missing) > 0:
		return "no argument for " + strings.Join(missing, ", ")
	}
	return ""
}

// spread returns the number of positional arguments, and the names of the others. In Node.js, an
// object after the last positional parameter supplies the destructured ones.
func (f *Function) spread(args *messages.Arguments) (positional int, named map[string]bool) {
	positional, named = len(args.GetPositional()), map[string]bool{}
	for _, n := range args.GetNamed() {
		named[n.Name] = true
	}
	firstNamed := slices.IndexFunc(f.Parameters, func(p *messages.Parameter) bool { return p.Kind == messages.ArgumentKind_KEYWORD_ONLY })
	if !f.destructures || len(named) > 0 || firstNamed < 0 || positional != firstNamed+1 {
		return positional, named
	}
	var members map[string]json.RawMessage
	if last := bytes.TrimSpace(args.Positional[firstNamed]); json.Unmarshal(last, &members) != nil || members == nil {
		return positional, named
	}
	for name := range members {
		named[name] = true
	}
	return positional - 1, named
}
