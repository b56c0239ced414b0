package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/callinfo"
	"github.com/elasticcode/flow/cmd/flowcli/workflow"
	"github.com/elasticcode/flow/messages"
)

func newLsCall(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "call [ID]",
		Short: "Show a call's origin and history",
		Long: `Show a call's origin and history. With --name, show the latest call with that name.

JSON output includes these counters:

  attempts  times the call was assigned to a slot, even if it did not start there
  tries     attempts that failed or timed out
  crashes   attempts whose worker crashed
  lost      attempts whose node was lost`,
		Example: `flowcli ls call --id 0193a1b2-c3d4-7001-8f00-0123456789ab -r
flowcli ls call -n pyfi.processors.sample.do_this
flowcli ls call --id 0193a1b2-c3d4-7001-8f00-0123456789ab --tree
flowcli ls call 0193a1b2-c3d4-7001-8f00-0123456789ab --flow
flowcli -o json ls call --id 0193a1b2-c3d4-7001-8f00-0123456789ab`,
		Args: atMostOne,
	}
	nameFlags(cmd, "call")
	c.register(cmd, "name", c.completeNames(messages.Kind_KIND_SOCKET))
	result := cmd.Flags().Bool("result", false, "include the result of the call")
	argv.Short(cmd.Flags(), "result", "r")
	tree := cmd.Flags().Bool("tree", false, "show the tree of calls that this call triggered, with the state of each unfinished call")
	argv.Short(cmd.Flags(), "tree", "t")
	graph := cmd.Flags().Bool("graph", false, "show a graph of this call and all related calls (those with the same tracking ID)")
	argv.Short(cmd.Flags(), "graph", "g")
	flow := cmd.Flags().Bool("flow", false, "list the calls of the same workflow, and draw a graph of their sockets; outside a workflow, list the calls with the same tracking ID")
	argv.Short(cmd.Flags(), "flow", "f")
	web := cmd.Flags().Bool("web", false, "print the URL of the call's page in the web UI")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id, err := c.callNamed(cmd, args)
		if err != nil {
			return err
		}
		switch {
		case *web:
			return c.linkCall(cmd.Context(), id)
		case *flow:
			return c.showFlow(cmd.Context(), id)
		case *graph:
			return c.drawCalls(cmd.Context(), id, true)
		case *tree:
			return c.drawTree(cmd.Context(), id)
		}
		return c.showCall(cmd.Context(), id, callParts{result: *result})
	}
	return cmd
}

// drawTree draws what a call caused: of a workflow its parts, which may be thousands of calls, and of a
// loop the latest round.
func (c *cli) drawTree(ctx context.Context, id string) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	call, err := net.GetCall(ctx, id, false)
	if err != nil {
		return err
	}
	if call.IsWorkflow {
		return workflow.Show(ctx, commandEnv{c}, id)
	}
	if call.Workflow != "" {
		if latest, err := net.GetCall(ctx, call.Workflow, false); err == nil && latest.Round > 1 {
			return workflow.Show(ctx, commandEnv{c}, id)
		}
	}
	return c.drawCalls(ctx, id, false)
}

// callNamed is the id of the call that is meant. A name is that of many calls;
// the latest is meant.
func (c *cli) callNamed(cmd *cobra.Command, args []string) (string, error) {
	name, err := named(cmd, args)
	if err != nil {
		return name, err
	}
	if !cmd.Flag("name").Changed {
		return c.resolveCall(cmd, name)
	}
	net, err := c.connectToLook()
	if err != nil {
		return "", err
	}
	latest, err := net.ListCalls(cmd.Context(), &messages.ListCallsRequest{Socket: name, Rows: 1, Page: 1})
	if err != nil {
		return "", err
	}
	if len(latest.Calls) == 0 {
		return "", messages.Errorf(messages.NotFound, "show call", name, "no call has this name").WithHint("flowcli ls calls")
	}
	return latest.Calls[0].Id, nil
}

// callParts are the parts of a call that are shown when asked for.
type callParts struct{ result, arguments, log bool }

func (c *cli) showCall(ctx context.Context, id string, parts callParts) error {
	net, err := c.connectToLook()
	if err != nil {
		return err
	}
	call, err := net.GetCall(ctx, id, parts.arguments || c.structured())
	if err != nil {
		return err
	}
	howFar(ctx, net, call)
	if c.structured() {
		return c.write(callDocument(call))
	}
	if err := c.callTables(call); err != nil || c.csv {
		return err
	}
	c.callTexts(call, parts)
	return nil
}

// howFar adds to what a running call waits for how far its function says that it is.
func howFar(ctx context.Context, net *client.Client, calls ...*messages.CallInfo) {
	for _, call := range calls {
		if stateOf(call) != "running" {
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

func (c *cli) callTables(call *messages.CallInfo) error {
	if c.forPeople() {
		return c.callRecord(call)
	}
	if err := c.table(callHeader, [][]string{callRow(call)}); err != nil {
		return err
	}
	err := c.titled("Provenance",
		[]string{"Task", "Task Parent", "Flow Parent", "Tracking", "Parent"},
		[][]string{{call.Id, call.Taskparent, call.Flowparent, call.Tracking, call.Parent}})
	if err == nil && call.TraceId != "" && !c.csv {
		_, err = fmt.Fprintln(c.out, "Trace", call.TraceId)
	}
	if err != nil {
		return err
	}
	var rows [][]string
	for i, e := range call.Events {
		rows = append(rows, []string{e.Name, strconv.Itoa(i + 1), call.Owner, clock(e.Time), noteOf(call, e), attempt(e.Attempt), e.Node})
	}
	return c.titled("Events", []string{"Name", "ID", "Owner", "Last Updated", "Note", "Attempt", "Node"}, rows)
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

// callTexts prints below the tables what is too long for one.
func (c *cli) callTexts(call *messages.CallInfo, parts callParts) {
	section := func(title, text string) {
		if text != "" {
			c.title(title)
			fmt.Fprintln(c.out, strings.TrimRight(text, "\n"))
		}
	}
	section("Waiting", call.Waiting)
	section("Progress", progressText(call.Progress))
	section("Attempts", attemptsText(c.say, call))
	section("Parents", strings.Join(call.Parents, "\n"))
	section("Part of call", call.Joined)
	section("Policy", callPolicyText(call.Policy))
	section("Mailbox key", call.MailboxKey)
	section("Follows call", call.Leader)
	if parts.log {
		section("Commit", call.Commit)
	}
	if parts.arguments && call.Arguments != nil {
		section("Arguments", argumentsText(call.Arguments))
	}
	if parts.result && call.Result != nil {
		section("Result", call.GetResult())
	}
	if parts.result && call.Output != nil {
		section("Output", call.GetOutput())
	}
	if call.Error != nil {
		section("Error", callinfo.FailureText(call.Error))
	}
	if parts.log {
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
