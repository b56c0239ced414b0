package calls

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// Parts are the parts of a call that are shown when asked for.
type Parts struct{ Result, Arguments, Log bool }

func Show(ctx context.Context, c *cli.CLI, id string, parts Parts) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	call, err := net.GetCall(ctx, id, parts.Arguments || c.Structured())
	if err != nil {
		return err
	}
	howFar(ctx, net, call)
	if c.Structured() {
		return c.WriteDocument(view.CallDocument(call))
	}
	if err := PrintTables(c, call); err != nil || c.Delimited {
		return err
	}
	PrintDetails(c, call, parts)
	return nil
}

// howFar adds to what a running call waits for how far its function says that it is.
func howFar(ctx context.Context, net *client.Client, calls ...*messages.CallInfo) {
	for _, call := range calls {
		if view.CallState(call) != "running" {
			continue
		}
		progress, err := net.Progress(ctx, call.Id)
		if call.Progress = progress; err != nil || progress == nil {
			continue
		}
		if progress.DetailsSize() == 0 { // a report with details has a section of its own
			call.Waiting += "; " + progress.Summary()
		}
	}
}

// progressText returns a report with its whole message and its data, or "" if it has neither.
func progressText(p *messages.Progress) string {
	if p.DetailsSize() == 0 {
		return ""
	}
	text := (&messages.Progress{Done: p.Done, Total: p.Total}).Summary()
	if p.Message != "" {
		text += ": " + p.Message
	}
	return strings.TrimSpace(text + "\n" + p.Data)
}

func PrintTables(c *cli.CLI, call *messages.CallInfo) error {
	if c.HumanReadable() {
		return callRecord(c, call)
	}
	if err := c.WriteTable(view.CallHeader, [][]string{view.CallRow(call)}); err != nil {
		return err
	}
	err := c.WriteTitledTable("Provenance",
		[]string{"Task", "Task Parent", "Flow Parent", "Tracking", "Parent"},
		[][]string{{call.Id, call.Taskparent, call.Flowparent, call.Tracking, call.Parent}})
	if err == nil && call.TraceId != "" && !c.Delimited {
		_, err = fmt.Fprintln(c.Out, "Trace", call.TraceId)
	}
	if err != nil {
		return err
	}
	var rows [][]string
	for i, e := range call.Events {
		rows = append(rows, []string{e.Name, strconv.Itoa(i + 1), call.Owner, view.Clock(e.Time), noteOf(call, e), attempt(e.Attempt), e.Node})
	}
	return c.WriteTitledTable("Events", []string{"Name", "ID", "Owner", "Last Updated", "Note", "Attempt", "Node"}, rows)
}

// noteOf tells an event in words. What is the same for every call is not kept
// with each: it is said here.
func noteOf(call *messages.CallInfo, e *messages.Event) string {
	said := map[string]string{"received": "Received task " + call.Name, "prerun": "Prerun for task " + call.Name, "postrun": "Postrun for task"}[e.Name]
	if said != "" && e.Note != "" {
		said += ": "
	}
	return said + e.Note
}

// attempt writes an attempt's number; events before the first have none.
func attempt(n uint32) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatUint(uint64(n), 10)
}

// PrintDetails prints below the tables what is too long for one.
func PrintDetails(c *cli.CLI, call *messages.CallInfo, parts Parts) {
	section := func(title, text string) {
		if text != "" {
			c.WriteTitle(title)
			fmt.Fprintln(c.Out, strings.TrimRight(text, "\n"))
		}
	}
	section("Waiting", c.Say(call.WaitReason(), call.Waiting))
	section("Progress", progressText(call.Progress))
	if call.Failures()+call.Snoozes > 0 || !c.HumanReadable() {
		section("Attempts", view.AttemptsText(c.Say, call))
	}
	if call.Kind.IsBatch() {
		section("Members", strings.Join(call.Parents, "\n"))
	} else {
		section("Parents", strings.Join(call.Parents, "\n"))
	}
	section("Batch", call.Batch)
	section("Part of call", call.Joined)
	section("Policy", view.CallPolicyText(call.Policy))
	section("Deadline", view.Clock(call.DeadlineAt))
	section("Mailbox key", call.MailboxKey)
	section("Shared limit", call.SharedLimit)
	section("Limit key", call.LimitKey)
	if call.Cost != nil {
		section("Cost", strconv.FormatInt(call.GetCost(), 10))
	}
	section(leaderTitle(call), call.Leader)
	if parts.Log {
		section("Commit", call.Commit)
	}
	if parts.Arguments && call.Arguments != nil {
		section("Arguments", argumentsText(call.Arguments))
	}
	if parts.Result && call.Result != nil {
		section("Result", call.GetResult())
	}
	if parts.Result && call.Output != nil {
		section("Output", call.GetOutput())
	}
	if call.LastError != nil {
		section("Last error", view.FailureText(call.LastError))
	}
	if call.Error != nil {
		section("Error", view.FailureText(call.Error))
	}
	if parts.Log {
		section("Log", call.Log)
	}
}

// argumentsText writes arguments as they stand between a call's parentheses.
func argumentsText(a *messages.Arguments) string {
	var list []string
	for _, value := range a.Positional {
		list = append(list, string(value))
	}
	for _, value := range a.Named {
		list = append(list, value.Name+"="+string(value.Value))
	}
	return strings.Join(list, ", ")
}

// leaderTitle says how a call depends on its leader. One in another shard is the target of a relay.
func leaderTitle(call *messages.CallInfo) string {
	id, _ := messages.ParseCallID(call.Id) // an invalid ID has partition 0
	if leader, err := messages.ParseCallID(call.Leader); err == nil && leader.Partition() != id.Partition() {
		return "Relayed to call"
	}
	return "Follows call"
}
