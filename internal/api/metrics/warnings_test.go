package metrics

import (
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestWarningsStartAtTheirThresholds(t *testing.T) {
	for _, test := range []struct {
		activity *messages.SocketActivity
		want     string
	}{
		{&messages.SocketActivity{Retrying: 1, FailedAttempts: 2, BlockedWait: blockedWait - 1}, ""},
		{&messages.SocketActivity{FailedAttempts: 737}, ""},
		{&messages.SocketActivity{Retrying: 1, FailedAttempts: 3}, "3 attempts in a row have failed, and 1 call will be retried"},
		{&messages.SocketActivity{Retrying: 1, BlockedWait: blockedWait}, "a call has waited for 5m behind a retry"},
		{&messages.SocketActivity{Stalled: 2}, "2 stalled calls cannot continue"},
		{&messages.SocketActivity{Losses: 2, LostCall: messages.CallID{1}.Bytes()}, "call " + messages.CallID{1}.String() + " has lost its node 2 times, and may be the cause"},
	} {
		got := ""
		for _, w := range warningsOf(&messages.Object{}, test.activity) {
			got += w.Reason
		}
		if got != test.want {
			t.Errorf("%v: got %q, want %q", test.activity, got, test.want)
		}
	}
	method := &messages.Object{Spec: &messages.Object_Socket{Socket: &messages.Socket{Kind: messages.FunctionKind_FUNCTION_METHOD}}}
	if got := warningsOf(method, &messages.SocketActivity{BlockedWait: blockedWait}); len(got) != 1 || got[0].Reason != "an actor's next call has waited for 5m behind a retry" {
		t.Errorf("a method has the warnings %v", got)
	}
}
