// Package lineage derives a new call from the call that caused it. It decides which run, trace and run
// tags the new call gets. Reminders, schedules and sinks start new runs, and do not use it.
package lineage

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

// Child makes e a child of a call, and returns e.
func Child(parent *messages.Call, e *messages.Enqueue) *messages.Enqueue {
	e.Tracking, e.Parent, e.Trace, e.RunTags = parent.Tracking, parent.Id, messages.Follows(parent.Trace), tags.PassedOn(parent)
	return e
}

// Submitted is like Child, for a call that a durable function, workflow or method submits. Such a call
// may be a compensation, so its inherited tags are protected. changes are as in Request.RunTags.
func Submitted(parent *messages.Call, changes []string, e *messages.Enqueue) *messages.Enqueue {
	e = Child(parent, e)
	e.RunTags = tags.Submitted(e.RunTags, changes)
	return e
}

// Rerun makes e a repetition of a call, with the tags that the call was sent with. It returns e.
func Rerun(old *messages.Call, e *messages.Enqueue) *messages.Enqueue {
	e = Child(old, e)
	e.Tags, e.RunTags, e.Replaces = old.Tags, old.RunTags, Replaced(old)
	e.Written = Written(old)
	return e
}

// Written returns when a call's arguments were written. They have the types of the code that served then.
func Written(c *messages.Call) int64 { return cmp.Or(c.Written, c.Received) }

// ValueWritten is like Written for a value at a gate.
func ValueWritten(a *messages.Arrival) int64 { return cmp.Or(a.Written, a.Received) }

// ResultSocket returns the ID of the socket whose RESULT plugs still lack the result of an ended workflow,
// or "". That is the socket of the call that returned the workflow, or the workflow that it reruns.
func ResultSocket(ended *messages.Call) string {
	sockets := ended.Step.GetLoop().GetSockets()
	last := len(sockets) - 1
	switch {
	case ended.State == messages.CallState_FINISHED:
		return ""
	case ended.Step.GetAnswers() && last >= 0 && !slices.Contains(sockets[:last], sockets[last]): // only the outermost call of a socket sends
		return sockets[last]
	}
	return ended.PlugsOf
}

// Replaced returns the failed or cancelled call that the reruns and the plugs' messages of an ended call
// stand in for, or nil. After several failures, that is the first call.
func Replaced(ended *messages.Call) []byte {
	if len(ended.Replaces) > 0 || ended.State == messages.CallState_FINISHED {
		return ended.Replaces
	}
	return ended.Id
}
