package messages

import "testing"

func TestWaitReasonNamesAnAttemptOnlyAfterAFailure(t *testing.T) {
	const third = "running on node a, attempt 3"
	for _, test := range []struct {
		name string
		call *CallInfo
		want string
	}{
		{"no call", nil, ""},
		{"a third turn", &CallInfo{Waiting: third, Attempts: 3, Kind: FunctionKind_FUNCTION_DURABLE}, "running on node a"},
		{"withdrawn assignments", &CallInfo{Waiting: third + "; 1 of 2 done", Attempts: 3}, "running on node a; 1 of 2 done"},
		{"retries", &CallInfo{Waiting: third, Attempts: 3, Tries: 2}, third},
		{"a lost node", &CallInfo{Waiting: third, Attempts: 3, Lost: 1}, third},
		{"a crashed turn", &CallInfo{Waiting: third, Attempts: 3, Crashes: 1, Kind: FunctionKind_FUNCTION_DURABLE}, "running on node a, attempt 2"},
		{"another text", &CallInfo{Waiting: "processor failed: no luck, attempt 3", Attempts: 3}, "processor failed: no luck, attempt 3"},
	} {
		if got := test.call.WaitReason(); got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}
