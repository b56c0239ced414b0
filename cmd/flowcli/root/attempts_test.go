package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestTextForPeopleNamesAttemptsOnlyAfterAFailure(t *testing.T) {
	for _, test := range []struct {
		name    string
		kind    messages.FunctionKind
		crashes uint32
	}{
		{"a durable call's third turn", messages.FunctionKind_FUNCTION_DURABLE, 0},
		{"a task that was assigned three times", messages.FunctionKind_FUNCTION_PLAIN, 0},
		{"a task that has crashed twice", messages.FunctionKind_FUNCTION_PLAIN, 2},
	} {
		f := sampleNetwork()
		call := f.calls[0]
		call.State, call.Waiting, call.Result, call.Finished = "running", "running on node a, attempt 3", nil, 0
		call.Kind, call.Attempts, call.Crashes, call.Log = test.kind, 3, test.crashes, "printed\n"
		s := newShell(t, f)
		for _, command := range []string{"ls call", "call show", "logs", "call result --timeout 1ms"} {
			r := s.run(append(strings.Fields(command), call.Id, "-o", "table")...)
			if named := strings.Contains(strings.ToLower(r.out+r.err), "attempt"); named != (test.crashes > 0) {
				t.Errorf("%s of %s: %+v", command, test.name, r)
			}
		}
		if r := s.run("call", "show", call.Id, "-o", "text"); !strings.Contains(r.out, call.Waiting) {
			t.Errorf("the classic format of %s has changed: %+v", test.name, r)
		}
	}
}
