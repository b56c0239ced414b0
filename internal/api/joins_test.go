package api_test

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/testsupport/conditions"
	"github.com/elasticcode/flow/messages"
)

// TestCallsJoinOnlyRunsThatTheirSenderSees checks the permission for tracking, which makes a call
// visible in another run.
func TestCallsJoinOnlyRunsThatTheirSenderSees(t *testing.T) {
	s := access(t, []string{"RUN_TASK sample.emit_one"})
	send := func(method, user, run string) (int, string) {
		t.Helper()
		data := `"data": "{\"one\": 1}"`
		if method == "Tasks/SubmitBatch" {
			data = `"data": ["{\"one\": 1}"]`
		}
		return s.post(method, `{"socket": "sample.emit_one", `+data+`, "tracking": "`+run+`"}`, tokenOf(user))
	}
	for _, method := range []string{"Tasks/Run", "Tasks/Submit", "Tasks/SubmitBatch"} {
		if status, body := send(method, "right", s.call); status != 403 || !strings.Contains(body, "already used by another user") || !strings.Contains(body, "omit the tracking ID") {
			t.Errorf("%s into a run of somebody else: %d %s", method, status, body)
		}
		for user, run := range map[string]string{"owner": s.call, "admin": s.call, "right": messages.NewCallID("nobody's", 1, 0).String()} {
			if status, body := send(method, user, run); status != 200 {
				t.Errorf("%s by %s into run %s: %d %s", method, user, run, status, body)
			}
		}
	}
}

// A lost partition may have another user's calls in a run that looks new.
func TestOnlyVisibleRunsCanBeJoinedWhileAPartitionIsLost(t *testing.T) {
	conditions.Skip(t, conditions.CannotHaveShards, conditions.Sharded)
	s := access(t, []string{"RUN_TASK sample.emit_one"})
	send := func(run string) (int, string) {
		return s.post("Tasks/Submit", `{"socket": "sample.emit_one", "data": "{\"one\": 1}", "tracking": "`+run+`"}`, tokenOf("right"))
	}
	call, _ := messages.ParseCallID(s.call)
	own, unknown := messages.NewCallID("own", call.Partition(), 0).String(), messages.NewCallID("unknown", call.Partition(), 0).String()
	if status, body := send(own); status != 200 {
		t.Fatalf("a new run: %d %s", status, body)
	}
	s.Lose(3-call.Partition(), true)
	if status, body := send(unknown); status != 503 || !strings.Contains(body, "has no quorum") {
		t.Errorf("a run that looks new: %d %s", status, body)
	}
	if status, body := send(own); status != 200 {
		t.Errorf("the sender's own run: %d %s", status, body)
	}
}
