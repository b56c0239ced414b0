package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// AttemptsText says in a line how often a call was attempted, and what came of
// that; nothing, when there was one attempt and nothing to tell of it.
func AttemptsText(say Wording, call *messages.CallInfo) string {
	if call.Attempts <= 1 && call.Failures() == 0 {
		return ""
	}
	var parts []string
	count := func(n uint32, what string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, what))
		}
	}
	count(call.Tries, say("failed or timed out", "failed or took too long"))
	count(call.Crashes, "crashed")
	count(call.Snoozes, "snoozed")
	count(call.Lost, say("lost in a node failure", "lost with its node"))
	if call.Kind.Durable() { // the API counts every turn as an attempt
		return say(strings.Join(parts, ", "), fmt.Sprintf("%d, including one for each turn", call.Attempts))
	}
	rest := call.Attempts - min(call.Attempts, call.Failures()+call.Snoozes)
	if state := CallState(call); rest > 0 && (state == "finished" || state == "running") {
		count(1, state)
		rest--
	}
	if slices.ContainsFunc(call.Events, func(e *messages.Event) bool { return e.Name == "stalled" }) { // its counts were reset
		count(rest, "before a stall")
		rest = 0
	}
	count(rest, say("revoked before starting or when the slot was removed", "taken back before it began, or with its slot"))
	if call.Attempts == 1 {
		return strings.Join(parts, ", ")
	}
	return fmt.Sprintf(say("%d total: %s", "%d in all: %s"), call.Attempts, strings.Join(parts, ", "))
}
