package calls

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// argumentFlag is the value of --argument. Unlike other lists, it refuses an empty text, so that an
// unset shell variable cannot select all calls.
type argumentFlag []string

func (f *argumentFlag) Type() string   { return "name=value" }
func (f *argumentFlag) String() string { return strings.Join(*f, ",") }

func (f *argumentFlag) Set(text string) error {
	if strings.Index(text, "=") < 1 {
		return errors.New("expected NAME=VALUE")
	}
	*f = append(*f, text)
	return nil
}

// argumentFilter selects the calls that were sent with one value of an argument.
type argumentFilter struct {
	name     string
	position int      // -1 if the argument can be passed only by name
	fields   []string // the path within the argument
	value    string
}

// filters finds the arguments in the signature of a socket's function.
func (f *argumentFlag) filters(ctx context.Context, net *client.Client, socket string) ([]argumentFilter, error) {
	if len(*f) == 0 {
		return nil, nil
	}
	if socket == "" {
		return nil, messages.Errorf(messages.Invalid, "list calls", "--argument", "this flag needs --socket")
	}
	found, err := net.Get(ctx, messages.Kind_KIND_SOCKET, socket)
	if err == nil {
		found, err = net.Get(ctx, messages.Kind_KIND_TASK, found.GetObject().GetSocket().GetTask())
	}
	if err != nil {
		return nil, err
	}
	filters := make([]argumentFilter, len(*f))
	for i, text := range *f {
		if filters[i], err = newArgumentFilter(text, found.GetRelated()); err != nil {
			return nil, err
		}
	}
	return filters, nil
}

// newArgumentFilter parses NAME=VALUE for a function with the given parameters.
func newArgumentFilter(text string, parameters []*messages.Object) (argumentFilter, error) {
	path, value, _ := strings.Cut(text, "=")
	fields := strings.Split(path, ".")
	filter := argumentFilter{name: fields[0], position: -1, fields: fields[1:], value: value}
	var names []string
	for _, p := range parameters {
		switch kind := p.GetArgument().GetKind(); {
		case p.GetArgument() == nil, kind == messages.ArgumentKind_VAR_POSITIONAL:
		case kind == messages.ArgumentKind_VAR_KEYWORD, kind == messages.ArgumentKind_KEYWORD_ONLY && p.Name == filter.name:
			return filter, nil
		case kind != messages.ArgumentKind_POSITIONAL_ONLY && (p.Name == "plugs" || p.Name == "output"): // the worker supplies these
		case p.Name == filter.name:
			filter.position = len(names)
			return filter, nil
		default:
			names = append(names, p.Name)
		}
	}
	return filter, messages.Errorf(messages.Invalid, "list calls", "--argument", "the function has no parameter %q (parameters: %s)", filter.name, strings.Join(names, ", "))
}

// matches compares a string by its contents and any other value by its JSON, so 7 equals "7".
func (f argumentFilter) matches(args *messages.Arguments) bool {
	var value []byte
	if f.position >= 0 && f.position < len(args.GetPositional()) {
		value = args.Positional[f.position]
	} else if i := slices.IndexFunc(args.GetNamed(), func(v *messages.NamedValue) bool { return v.Name == f.name }); i >= 0 {
		value = args.Named[i].Value
	}
	for _, field := range f.fields {
		var members map[string]json.RawMessage
		if json.Unmarshal(value, &members) != nil {
			return false
		}
		value = members[field]
	}
	text := strings.TrimSpace(string(value))
	if text == "" || text[0] == '"' && json.Unmarshal(value, &text) != nil {
		return false
	}
	return text == f.value
}

// filterByArguments wraps see, so that it receives only the calls that match all filters.
func filterByArguments(ctx context.Context, net *client.Client, filters []argumentFilter, see func([]*messages.CallInfo) error) func([]*messages.CallInfo) error {
	if len(filters) == 0 {
		return see
	}
	return func(calls []*messages.CallInfo) error {
		if err := withArguments(ctx, net, calls); err != nil {
			return err
		}
		calls = slices.DeleteFunc(calls, func(call *messages.CallInfo) bool {
			return slices.ContainsFunc(filters, func(f argumentFilter) bool { return !f.matches(call.Arguments) })
		})
		if len(calls) == 0 {
			return nil
		}
		return see(calls)
	}
}
