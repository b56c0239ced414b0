package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestRecordingHasTheCodeThatRanAndLargeValues(t *testing.T) {
	s := newShop(t)
	id, first, large := s.suspended(), s.Commit, strings.Repeat("x", 2*messages.MaxInline)
	call := fmt.Sprintf(`{"id": %q}`, id)
	s.expect("Recordings/Get", call, 200, `"pinned":true`, `"processor":"shop"`, `"function":"fulfil"`, `"seed":`)
	if since := s.expect("Recordings/GetProcessor", `{"processor": "shop"}`, 200, `"function":"Cart.add"`)["since"]; since != nil && since != "0" {
		t.Errorf("the first code has served since %v", since)
	}
	s.expect("Workflows/Answer", fmt.Sprintf(`{"id": %q, "event": "approved", "data": "\"%s\""}`, id, large), 200)
	s.expect("Tasks/Result", call, 200, `"state":"finished"`)
	s.Commit = strings.Repeat("b", 40)
	s.expect("Objects/Control", `{"processor": "shop", "action": "restart"}`, 200)

	recording := s.expect("Recordings/Get", call, 200, `"commit":"`+first)
	if text := fmt.Sprint(recording["turns"]); len(text) < len(large) || strings.Contains(fmt.Sprint(recording["code"]), "file:") {
		t.Errorf("the turns have %d bytes, and the code is %v", len(text), recording["code"])
	}
	if turns := s.expect("Recordings/Get", fmt.Sprintf(`{"id": %q, "from_turn": 2}`, id), 200)["turns"].([]any); len(turns) != 1 {
		t.Errorf("the page from the last turn has %d turns", len(turns))
	}
}

func TestRecordingsOmitTheCodeOfOverridesWithoutPermission(t *testing.T) {
	s := access(t, []string{"READ_SOCKET proc1"})
	if status, body := s.post("Objects/Update", `{"kind": "KIND_PROCESSOR", "name": "proc1", "object": {"processor": {"env": ["COLOUR=red"], "overrides": [{"function": "fails", "code": "def fails(): return 'hotfix'"}]}}, "fields": ["processor.env", "processor.overrides"]}`, tokenOf("admin")); status != 200 {
		t.Fatal(status, body)
	}
	for user, sees := range map[string]bool{"right": false, "admin": true} {
		status, body := s.post("Recordings/GetProcessor", `{"processor": "proc1"}`, tokenOf(user))
		if status != 200 || strings.Contains(body, "COLOUR") != sees || strings.Contains(body, "hotfix") != sees {
			t.Errorf("%s: %d %s", user, status, body)
		}
	}
}
