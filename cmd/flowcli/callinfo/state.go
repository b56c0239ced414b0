// Package callinfo interprets the states and IDs of calls.
package callinfo

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

// NoCPU starts the message of a processor or a call that waits for a CPU.
const NoCPU = "no free CPU"

// State returns a call's state in lower case.
func State(c *messages.CallInfo) string { return strings.ToLower(c.State) }

// HasEnded reports whether a call's state is final.
func HasEnded(c *messages.CallInfo) bool {
	switch State(c) {
	case "finished", "failed", "cancelled", "expired":
		return true
	}
	return false
}

// IsPaused reports whether a workflow or a durable call is paused.
func IsPaused(call *messages.CallInfo) bool {
	return call.Paused || call.IsWorkflow && !HasEnded(call) && Cause(call) == "paused"
}

// Cause returns why a call is waiting. Nodes of earlier releases send only a description, so it
// recognizes the causes that flowcli acts on from their fixed wording.
func Cause(call *messages.CallInfo) string {
	switch {
	case call.Cause != "":
		return call.Cause
	case strings.HasPrefix(call.Waiting, "paused"):
		return "paused"
	case strings.HasPrefix(call.Waiting, "retry in "):
		return "retry"
	case strings.HasPrefix(call.Waiting, NoCPU):
		return "no_cpu"
	}
	return ""
}

// WhyWaiting returns ": " and the reason why a call waits, or "" if there is none.
func WhyWaiting(call *messages.CallInfo) string {
	if call.Waiting == "" {
		return ""
	}
	return ": " + call.Waiting
}

// FailureText formats a failure with its traceback.
func FailureText(f *messages.Failure) string {
	text := f.Type
	if f.Message != "" {
		text = strings.TrimPrefix(text+": "+f.Message, ": ")
	}
	if f.Traceback != "" && strings.TrimSpace(f.Traceback) != text { // one without frames says nothing more
		text += "\n" + strings.TrimRight(f.Traceback, "\n")
	}
	return text
}
