// Package callinfo converts the stored record of a call to the form that clients see.
package callinfo

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Info is a call as people see it, in one piece with what it points to.
func Info(c *messages.Call) *messages.CallInfo { return new(Buffer).Info(c) }

// Buffer is the memory of one CallInfo.
type Buffer struct {
	info           messages.CallInfo
	result, output string
}

// Info is like the function Info, but overwrites the buffer's previous result.
func (b *Buffer) Info(c *messages.Call) *messages.CallInfo {
	*b = Buffer{}
	info, id := &b.info, messages.CallIDFrom(c.Id)
	info.Id, info.Name, info.Socket, info.State, info.Owner = IDText(c.Id), c.Name, c.Name, StateWord(c.State), c.Owner
	if (c.Socket == messages.WorkflowSocket || len(c.Workflow) > 0) && c.State == messages.CallState_QUEUED {
		info.State = "running" // it waits for nothing but its steps, or those of the workflow that its function answered with
	}
	if c.Kind.Durable() && c.Attempt > 0 && c.State == messages.CallState_QUEUED {
		info.State = "running" // it is between two turns
	}
	info.Kind, info.MailboxKey, info.NotBefore, info.Leader, info.Items = c.Kind, c.MailboxKey, c.NotBefore, IDText(c.Leader), c.Items
	info.IsWorkflow, info.Asked, info.Batch = c.Socket == messages.WorkflowSocket, IDText(c.Asked), IDText(c.Batch)
	info.Workflow, info.Awaits, info.Again, info.RepairedAs = IDText(c.Workflow), c.Awaits, IDText(c.Again), IDText(c.RepairedAs)
	info.Received, info.Started, info.Finished, info.Lastupdated = c.Received, c.Started, c.Finished, c.Lastupdated
	info.Parent, info.Taskparent, info.Flowparent = IDText(c.Parent), IDText(c.Taskparent), IDText(c.Flowparent)
	info.Attempts, info.Tries, info.Crashes, info.Lost = c.Attempt, c.Tries, c.Crashes, c.Lost
	info.Snoozes, info.DeadlineAt, info.LastError = c.Snoozes, c.DeadlineAt, c.LastError
	info.Error, info.Events, info.Arguments, info.Log = c.Error, c.Events, exportArguments(c.Arguments, id), messages.LogText(c.Log)
	info.Commit, info.Node, info.Priority, info.Tags = c.Commit, c.Node, c.Priority, c.AllTags()
	info.RunTags, info.SetTags = c.RunTags.GetPairs(), c.SetTags
	info.Policy, info.StepName = c.Overrides(), c.Step.GetClosure().GetName()
	if !Terminal(c.State) {
		info.Waiting, info.Cause, info.MaxRetries = c.Waiting, c.Cause, c.MaxRetries
		info.Held, info.Stalled, info.Paused = c.Held.Word(), c.Stalled, c.Paused
	}
	if c.State != messages.CallState_RUNNING || c.Kind.Durable() { // otherwise the report is an earlier attempt's
		info.Progress = c.Progress
	}
	if c.HasLimitPlace() || c.Held == messages.Hold_HOLD_LIMIT || c.Cause == "shared_limit" {
		info.SharedLimit, info.LimitKey = c.SharedLimit, c.LimitKey
	}
	if c.Charge != nil && c.HasLimitPlace() {
		info.Cost = &c.Charge.Cost
	}
	info.Tick, info.CatchUp = c.Tick, c.CatchUp
	if bytes.Equal(c.Tracking, c.Id) { // as of most
		info.Tracking = info.Id
	} else {
		info.Tracking = IDText(c.Tracking)
	}
	if len(c.Trace) > 0 {
		info.TraceId = hex.EncodeToString(messages.SpanOf(c).Trace)
	}
	info.Plug, info.Joined, info.Input = c.Plug, IDText(c.Joined), c.Input
	info.RoutingKey, info.Path, info.Hidden = c.RoutingKey, c.GetStep().GetPath(), c.GetStep().GetHidden()
	if loop := c.Step.GetLoop(); loop != nil {
		if info.Round = loop.Round; loop.Passed {
			info.Joined = IDText(loop.Call)
		}
	}
	for _, parent := range c.Parents {
		info.Parents = append(info.Parents, IDText(parent))
	}
	if r, large := messages.ReadReference(c.Output); large {
		info.OutputSize = r.Size
	} else if len(c.Output) > 0 {
		b.output = textOf(messages.ExportBlobs(c.Output, id))
		info.Output = &b.output
	}
	if _, large := messages.ReadReference(c.Artifacts); !large {
		info.Artifacts = string(messages.ExportBlobs(c.Artifacts, id))
	}
	if r, large := messages.ReadReference(c.Result); large {
		info.ResultSize = r.Size
	} else if len(c.Result) > 0 {
		b.result = textOf(messages.ExportBlobs(c.Result, id))
		info.Result = &b.result
	}
	return info
}

// textOf gives a value as a text. A large one was fetched for this answer alone, and needs no copy.
func textOf(value []byte) string {
	if len(value) > messages.MaxInline {
		return messages.SharedText(value)
	}
	return string(value)
}

// StateWord is the product's word for a state: "finished".
func StateWord(s messages.CallState) string {
	switch s {
	case messages.CallState_CALL_UNSPECIFIED:
		return ""
	case messages.CallState_FINISHED:
		return "finished" // without a look at what protobuf knows of names: nearly all end so
	}
	return strings.ToLower(s.String())
}

// Terminal reports whether a state is final.
func Terminal(s messages.CallState) bool {
	switch s {
	case messages.CallState_FINISHED, messages.CallState_FAILED, messages.CallState_CANCELLED, messages.CallState_EXPIRED:
		return true
	}
	return false
}

// IDText writes a call's id; "": there is none.
func IDText(b []byte) string {
	id := messages.CallIDFrom(b)
	if id.IsZero() {
		return ""
	}
	return id.String()
}

// exportArguments returns arguments with the handles that clients use. It does not modify a.
func exportArguments(a *messages.Arguments, call messages.CallID) *messages.Arguments {
	if !slices.ContainsFunc(a.Values(), messages.HasBlobs) {
		return a
	}
	a = proto.CloneOf(a)
	for _, place := range a.Places() {
		*place = messages.ExportBlobs(*place, call)
	}
	return a
}
