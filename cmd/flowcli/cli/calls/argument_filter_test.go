package calls

import (
	"errors"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// parametersOf parses a signature such as "a *rest b **more".
func parametersOf(signature string) (all []*messages.Object) {
	next := messages.ArgumentKind_POSITIONAL_OR_KEYWORD
	for word := range strings.FieldsSeq(signature) {
		kind := next
		switch strings.Count(word, "*") {
		case 1:
			kind, next = messages.ArgumentKind_VAR_POSITIONAL, messages.ArgumentKind_KEYWORD_ONLY
		case 2:
			kind = messages.ArgumentKind_VAR_KEYWORD
		}
		all = append(all, &messages.Object{Name: strings.Trim(word, "*"), Spec: &messages.Object_Argument{Argument: &messages.Argument{Kind: kind}}})
	}
	return all
}

func TestArgumentFilterMatchesOneValueExactly(t *testing.T) {
	for _, test := range []struct {
		signature, filter, call string
		want                    bool
	}{
		{"tenant table", "tenant=acme", `"acme" "users"`, true},
		{"tenant table", "tenant=acme", `table="users" tenant="acme"`, true},
		{"tenant table", "tenant=acme", `"acme-labs" "users"`, false},
		{"tenant table", "tenant=acme", `"ACME" "users"`, false},
		{"tenant table", "tenant=acme", `"bob" "acme"`, false},
		{"tenant", "tenant=é", `"\u00e9"`, true},
		{"tenant", "tenant=7", `7`, true},
		{"tenant", "tenant=7", `"7"`, true},
		{"tenant", "tenant=7", `70`, false},
		{"tenant", "tenant=", `""`, true},
		{"tenant", "tenant=", `null`, false},
		{"tenant", "tenant=", ``, false},
		{"order", "order.customer=acme", `{"customer":"acme"}`, true},
		{"order", "order.customer=acme", `{"seller":"acme"}`, false},
		{"order", "order.customer=acme", `"acme"`, false},
		{"output tenant", "tenant=acme", `"acme"`, true},
		{"*rest tenant", "tenant=acme", `"acme" "acme" tenant="bob"`, false},
		{"table **more", "tenant=acme", `"users" tenant="acme"`, true},
	} {
		args := &messages.Arguments{}
		for word := range strings.FieldsSeq(test.call) {
			if name, value, named := strings.Cut(word, "="); named {
				args.Named = append(args.Named, &messages.NamedValue{Name: name, Value: []byte(value)})
			} else {
				args.Positional = append(args.Positional, []byte(word))
			}
		}
		filter, err := newArgumentFilter(test.filter, parametersOf(test.signature))
		if got := filter.matches(args); err != nil || got != test.want {
			t.Errorf("%+v: got %t, %v", test, got, err)
		}
	}
}

func TestArgumentFilterRefusesMistakes(t *testing.T) {
	if _, err := newArgumentFilter("tennant=acme", parametersOf("tenant")); !errors.Is(err, messages.Invalid) {
		t.Errorf("a misspelt name: %v", err)
	}
	if _, err := (&argumentFlag{"tenant=acme"}).filters(t.Context(), nil, ""); !errors.Is(err, messages.Invalid) {
		t.Errorf("no socket: %v", err)
	}
	for _, text := range []string{"", "acme", "=acme"} {
		if new(argumentFlag).Set(text) == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
