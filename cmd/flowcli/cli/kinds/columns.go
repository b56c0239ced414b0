package kinds

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// Column is one column of the tables of a class.
type Column struct {
	Name string
	Cell func(o *messages.Object, name NameOf) string
}

// NameOf gives the name of the object with an id, or the id itself.
type NameOf func(kind messages.Kind, id string) string

// standard are the columns that every class has; special ones follow the first three.
func standard(special ...Column) []Column {
	columns := []Column{
		{"Name", func(o *messages.Object, _ NameOf) string { return o.Name }},
		{"ID", func(o *messages.Object, _ NameOf) string { return o.Id }},
		{"Owner", func(o *messages.Object, _ NameOf) string { return o.Owner }},
		{"Last Updated", func(o *messages.Object, _ NameOf) string { return view.Clock(o.Lastupdated) }},
	}
	return append(columns, special...)
}

func TextColumn(name string, get func(o *messages.Object) string) Column {
	return Column{name, func(o *messages.Object, _ NameOf) string { return get(o) }}
}

func number(name string, get func(o *messages.Object) int64) Column {
	return Column{name, func(o *messages.Object, _ NameOf) string { return strconv.FormatInt(get(o), 10) }}
}

func reference(name string, kind messages.Kind, get func(o *messages.Object) string) Column {
	return Column{name, func(o *messages.Object, called NameOf) string { return called(kind, get(o)) }}
}

var (
	status    = TextColumn("Status", func(o *messages.Object) string { return o.Status })
	requested = TextColumn("Requested Status", func(o *messages.Object) string { return o.RequestedStatus })
)

var queueColumns = standard(
	TextColumn("Type", func(o *messages.Object) string { return o.GetQueue().GetQtype() }),
	TextColumn("Max Length", func(o *messages.Object) string { return bound(o.GetQueue().GetMaxLength(), "") }),
	TextColumn("Message TTL", func(o *messages.Object) string { return bound(o.GetQueue().GetMessageTtl(), " ms") }),
	status,
)

var processorColumns = standard(
	TextColumn("Module", func(o *messages.Object) string { return o.GetProcessor().GetModule() }),
	TextColumn("Branch", func(o *messages.Object) string { return o.GetProcessor().GetBranch() }),
	TextColumn("Commit", commitOf),
	TextColumn("Host", hostOf),
	TextColumn("Concurrency", concurrencyOf),
	requested,
	status,
)

var socketColumns = standard(
	reference("Processor", messages.Kind_KIND_PROCESSOR, func(o *messages.Object) string { return o.GetSocket().GetProcessor() }),
	reference("Queue", messages.Kind_KIND_QUEUE, func(o *messages.Object) string { return o.GetSocket().GetQueue() }),
	TextColumn("Task", func(o *messages.Object) string { return o.GetSocket().GetFunction() }),
	TextColumn("Status", func(o *messages.Object) string {
		if o.GetSocket().GetExpected() {
			return "expected"
		}
		if o.GetSocket().GetCallsPaused() && !o.GetSocket().Deleting {
			return "paused"
		}
		return o.Status
	}),
)

var networkColumns = standard(
	TextColumn("Keep", func(o *messages.Object) string { return bound(o.GetNetwork().GetKeepAge(), " ms") }),
	TextColumn("Keep Calls", func(o *messages.Object) string { return bound(o.GetNetwork().GetKeepCalls(), "") }),
	TextColumn("Keep Dead", func(o *messages.Object) string { return bound(o.GetNetwork().GetDeadAge(), " ms") }),
	status,
)

var nodeColumns = standard(
	TextColumn("Host", func(o *messages.Object) string { return o.GetNode().GetHostname() }),
	number("CPUs", func(o *messages.Object) int64 { return int64(o.GetNode().GetCpus()) }),
	TextColumn("Labels", func(o *messages.Object) string { return strings.Join(o.GetNode().GetLabels(), ", ") }),
	reference("Scheduler", messages.Kind_KIND_SCHEDULER, func(o *messages.Object) string { return o.GetNode().GetScheduler() }),
	TextColumn("API", func(o *messages.Object) string { return o.GetNode().GetApiAddress() }),
	TextColumn("Version", func(o *messages.Object) string { return o.GetNode().GetVersion() }),
	TextColumn("Isolation", func(o *messages.Object) string { return o.GetNode().GetIsolation() }),
	TextColumn("Status", NodeStatus),
)

// NodeStatus is a node's status, with what keeps it from its full part.
func NodeStatus(o *messages.Object) string {
	status := o.Status
	if role := o.GetNode().GetRole(); role != "" {
		status += " (" + role + ")"
	}
	if !o.Enabled {
		status += ", disabled"
	}
	if (o.Status == "up" || o.IsWorkerNode()) && o.Message != "" {
		status += ": " + o.Message
	}
	return status
}

var agentColumns = standard(
	reference("Node", messages.Kind_KIND_NODE, func(o *messages.Object) string { return o.GetAgent().GetNode() }),
	TextColumn("Host", func(o *messages.Object) string { return o.GetAgent().GetHostname() }),
	number("CPUs", func(o *messages.Object) int64 { return int64(o.GetAgent().GetCpus()) }),
	number("PID", func(o *messages.Object) int64 { return int64(o.GetAgent().GetPid()) }),
	status,
)

var workerColumns = standard(
	reference("Processor", messages.Kind_KIND_PROCESSOR, func(o *messages.Object) string { return o.GetWorker().GetProcessor() }),
	reference("Node", messages.Kind_KIND_NODE, func(o *messages.Object) string { return o.GetWorker().GetNode() }),
	number("Slot", func(o *messages.Object) int64 { return int64(o.GetWorker().GetSlot()) }),
	number("PID", func(o *messages.Object) int64 { return int64(o.GetWorker().GetProcess()) }),
	TextColumn("Now", func(o *messages.Object) string { return o.GetWorker().GetState() }),
	TextColumn("Memory", func(o *messages.Object) string { return view.Bytes(o.GetWorker().GetMemory()) }),
	TextColumn("CPU Time", func(o *messages.Object) string {
		return fmt.Sprintf("%.1f s", float64(o.GetWorker().GetCputime())/1000)
	}),
	number("Calls", func(o *messages.Object) int64 { return o.GetWorker().GetCalls() }),
	TextColumn("Commit", func(o *messages.Object) string { return view.ShortHash(o.GetWorker().GetCommit()) }),
	status,
)

var deploymentColumns = standard(
	reference("Processor", messages.Kind_KIND_PROCESSOR, func(o *messages.Object) string { return o.GetDeployment().GetProcessor() }),
	reference("Node", messages.Kind_KIND_NODE, func(o *messages.Object) string { return o.GetDeployment().GetNode() }),
	number("CPUs", func(o *messages.Object) int64 { return int64(o.GetDeployment().GetCpus()) }),
	number("Running", func(o *messages.Object) int64 { return int64(o.GetDeployment().GetRunning()) }),
	status,
)

var taskColumns = standard(
	reference("Processor", messages.Kind_KIND_PROCESSOR, func(o *messages.Object) string { return o.GetTask().GetProcessor() }),
	TextColumn("Module", func(o *messages.Object) string { return o.GetTask().GetModule() }),
	TextColumn("Function", func(o *messages.Object) string { return o.GetTask().GetFunction() }),
	TextColumn("Code", func(o *messages.Object) string { return whoseCode(o.GetTask()) }),
)

// whoseCode says where the text of a function is.
func whoseCode(t *messages.Task) string {
	switch {
	case t.GetMixin():
		return "mixin"
	case t.GetCode() != "":
		return "override"
	}
	return "repository"
}

var argumentColumns = standard(
	reference("Task", messages.Kind_KIND_TASK, func(o *messages.Object) string { return o.GetArgument().GetTask() }),
	number("Position", func(o *messages.Object) int64 { return int64(o.GetArgument().GetPosition()) }),
	TextColumn("Kind", func(o *messages.Object) string { return strings.ToLower(o.GetArgument().GetKind().String()) }),
	TextColumn("Default", func(o *messages.Object) string { return o.GetArgument().GetDefaultText() }),
)

// bound writes a number where 0 means that there is no bound.
func bound(n int64, unit string) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatInt(n, 10) + unit
}

// hostOf writes where a processor is to run; empty: anywhere.
func hostOf(o *messages.Object) string {
	switch p := o.GetProcessor(); {
	case p.GetHostname() != "":
		return p.Hostname
	case p.GetPrefer() != "":
		return p.Prefer + " first"
	case p.GetScheduler() != "":
		return "any of " + p.Scheduler
	}
	return ""
}

// concurrencyOf writes how many slots a processor wants, and what it lacks.
func concurrencyOf(o *messages.Object) string {
	p := o.GetProcessor()
	if p.GetShortfall() > 0 {
		return fmt.Sprintf("%s (%d short)", p.ConcurrencyText(), p.GetShortfall())
	}
	return p.ConcurrencyText()
}

// commitOf writes the commit that a processor runs, and the one that is to
// take its place.
func commitOf(o *messages.Object) string {
	p := o.GetProcessor()
	if p.GetServing() == nil {
		return view.ShortHash(p.GetResolvedCommit())
	}
	if state := p.CanaryRun.GetState(); state == messages.CanaryRunning || state == messages.CanaryRejected {
		return view.ShortHash(p.Serving.Commit) + ", " + state + " canary " + view.ShortHash(p.GetResolvedCommit())
	}
	return view.ShortHash(p.Serving.Commit) + ", next " + view.ShortHash(p.GetResolvedCommit())
}
