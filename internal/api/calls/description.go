package calls

import (
	"strings"

	"github.com/elasticcode/flow/internal/node/query/callinfo"
	"github.com/elasticcode/flow/messages"
)

// Info returns a call as clients see it.
func Info(c *messages.Call) *messages.CallInfo { return callinfo.Info(c) }

// StateWord returns the name of a state, such as "finished".
func StateWord(s messages.CallState) string { return callinfo.StateWord(s) }

// IDText formats a call's ID, or returns "" if there is none.
func IDText(b []byte) string { return callinfo.IDText(b) }

func terminal(s messages.CallState) bool { return callinfo.Terminal(s) }

// EndInfo is the end of a call that was sent just now, as people see it.
func EndInfo(answer *messages.CallResponse) *messages.CallInfo {
	info := withoutLog(Info(answer.Call))
	info.Position = &messages.Position{Group: uint32(messages.CallIDFrom(answer.Call.Id).Partition()), Index: answer.Index}
	info.Duplicate = answer.Duplicate
	return info
}

// withoutLog is a call as those are told who wait for its end. What it printed is known
// only if it had ended before they asked, and would be there now and then.
func withoutLog(info *messages.CallInfo) *messages.CallInfo {
	if info != nil {
		info.Log = ""
	}
	return info
}

// stateOf reads a state as people write it.
func stateOf(word string) (messages.CallState, bool) {
	n, ok := messages.CallState_value[strings.ToUpper(word)]
	s := messages.CallState(n)
	return s, ok && s != messages.CallState_CALL_UNSPECIFIED
}
