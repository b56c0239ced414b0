package setting

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyAPlainTaskWithOneParameterTakesBatches(t *testing.T) {
	two := []*messages.Parameter{{Name: "a"}, {Name: "b"}}
	for _, test := range []struct {
		size string
		f    *messages.Function
		want string
	}{
		{"1", &messages.Function{}, ""},
		{"1000", &messages.Function{Parameters: two[:1]}, ""},
		{"1001", &messages.Function{}, "from 1 to 1000"},
		{"0", &messages.Function{}, "from 1 to 1000"},
		{"2.5", &messages.Function{}, "from 1 to 1000"},
		{"2", &messages.Function{Kind: messages.FunctionKind_FUNCTION_METHOD}, "only a plain task"},
		{"2", &messages.Function{Kind: messages.FunctionKind_FUNCTION_GENERATOR}, "only a plain task"},
		{"2", &messages.Function{Kind: messages.FunctionKind_FUNCTION_DURABLE}, "only a plain task"},
		{"2", &messages.Function{Webhook: &messages.Webhook{}}, "only a plain task"},
		{"2", &messages.Function{Parameters: two}, "one parameter"},
	} {
		test.f.Settings = []*messages.Setting{{Name: "batch", Value: test.size}}
		_, paths, err := Declared(test.f)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) || len(paths) > 0 {
			t.Errorf("%v: got the error %v and the fields %v, want %q and none", test.f, err, paths, test.want)
		}
	}
}
