package view

import (
	"cmp"

	"github.com/elasticcode/flow/messages"
)

// CallHeader and CallRow are the columns that every table of calls has.
var CallHeader = []string{"Name", "ID", "Owner", "Last Updated", "Socket", "Started", "Finished", "State"}

func CallRow(call *messages.CallInfo) []string {
	return []string{cmp.Or(call.StepName, call.Name), call.Id, call.Owner, Clock(call.Lastupdated), call.Socket, Clock(StartTime(call)), Clock(call.Finished), ShownState(call)}
}

// StartTime returns when a call started. No worker starts a workflow, so it starts when it is received.
func StartTime(call *messages.CallInfo) int64 {
	if call.IsWorkflow || call.Kind.Durable() && call.Started != 0 { // Started is the time of the last turn
		return call.Received
	}
	return call.Started
}

func ShownState(call *messages.CallInfo) string {
	switch {
	case call.Stalled != "":
		return "stalled"
	case IsPaused(call):
		return "paused"
	case call.Held == messages.Hold_HOLD_DELAYED.Word():
		return call.Held
	}
	return CallState(call)
}
