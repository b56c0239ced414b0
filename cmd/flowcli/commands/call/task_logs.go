package call

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewLogs returns `task logs` for the top level, where the ID of a workflow selects the logs of its run.
func NewLogs(c *cli.CLI) *cobra.Command {
	cmd := logsCommand(c, true)
	cmd.Short = "Print the logs of a call or a workflow"
	cmd.Long = `Print the logs of a call. For a workflow, print the logs of all calls in its run, oldest
first.`
	cmd.Example = "flowcli logs last\nflowcli logs 01a2b13d-a5b670bd0001 --follow\nflowcli logs --socket shop.quote --since 1h"
	return cmd
}

func newTaskLogs(c *cli.CLI) *cobra.Command { return logsCommand(c, false) }

func logsCommand(c *cli.CLI, wholeRuns bool) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "logs [ID]",
		Short: "Print a call's logs",
		Long: `Print the output of each attempt of a call. With filters, print the output of all
matching calls.

--follow streams the output of the running attempt until the call completes. If you read
the stream too slowly, output is skipped and the number of missing bytes is reported.

A log record is one message of Python's logging module, the Node.js console, or a library
such as pino, structlog, loguru or slog. Only log records have a time and a level. --level
therefore hides all other output, such as the output of print().`,
		Example: `flowcli logs 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli logs 0193a1b2-c3d4-7001-8f00-0123456789ab --attempt 2
flowcli logs 0193a1b2-c3d4-7001-8f00-0123456789ab -f
flowcli logs 0193a1b2-c3d4-7001-8f00-0123456789ab --level warning --times
flowcli logs -s pyfi.processors.sample.do_this --state failed`,
	}
	view := new(logView)
	view.define(cmd.Flags())
	follow := cmd.Flags().Bool("follow", false, "stream output until the call completes")
	argv.Short(cmd.Flags(), "follow", "f")
	calls.TakesCalls(c, cmd, func(cmd *cobra.Command, id string) error {
		net, err := c.ConnectFor(cmd)
		if err != nil {
			return err
		}
		if *follow && (view.json || !c.Structured()) {
			if call, err := net.GetCall(cmd.Context(), id, false); err == nil { // Follow reports any error
				if id = call.Id; call.IsWorkflow {
					c.Notef(printsNothing, call.Tracking)
				} else if call.Batch != "" {
					c.Notef(printsInBatch, call.Batch)
				}
			}
			return followLogs(cmd.Context(), c, net, id, view)
		}
		logs, err := view.read(cmd.Context(), net, id)
		if err != nil {
			return err
		}
		if wholeRuns && (logs.Call.IsWorkflow || logs.Call.Workflow != "") {
			run := &messages.ListCallsRequest{Tracking: logs.Call.Tracking, Ascend: true, Rows: messages.MaxPageRows}
			return logsOfMany(cmd.Context(), c, net, &calls.Query{ListCallsRequest: run}, view)
		}
		if logs.Call.IsWorkflow && !c.Structured() {
			c.Notef(printsNothing, logs.Call.Tracking)
		}
		if logs.Call.Batch != "" && !c.Structured() {
			c.Notef(printsInBatch, logs.Call.Batch)
		}
		return printLogs(c, logs, view)
	}, func(cmd *cobra.Command, net *client.Client, wanted *calls.Query) error {
		if *follow {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--follow", "this flag works with only one call").WithHint("to stream the logs of all of a socket's calls, run: flowcli listen -n SOCKET -c log")
		}
		var err error
		if wanted.Tracking, err = calls.ResolveRun(cmd.Context(), c, net, wanted.Tracking); err != nil {
			return err
		}
		wanted.Ascend = true // what is searched for is found newest first
		return logsOfMany(cmd.Context(), c, net, wanted, view)
	})
	return cmd
}

const printsNothing = "a workflow has no logs of its own; to see the logs of its steps, run: flowcli logs -t %s"

const printsInBatch = "the call ran in a batch, which has the log; to see it, run: flowcli logs %s"

// logsOfMany prints the logs of calls, the oldest first, each under a line that names it.
func logsOfMany(ctx context.Context, c *cli.CLI, net *client.Client, wanted *calls.Query, view *logView) error {
	return calls.ForEachMatch(ctx, c, net, wanted, func(listed []*messages.CallInfo) error {
		for len(listed) > 0 {
			some := listed[:min(len(listed), calls.MaxConcurrentRequests)]
			listed = listed[len(some):]
			logs := make([]*messages.LogsResponse, len(some))
			err := calls.ForEachConcurrently(some, func(i int) (err error) {
				if logs[i], err = view.read(ctx, net, some[i].Id); errors.Is(err, messages.NotFound) {
					return nil // dropped meanwhile
				}
				return err
			})
			if err != nil {
				return err
			}
			for i, l := range logs {
				if !slices.ContainsFunc(l.GetLogs(), func(log *messages.AttemptLog) bool { return view.text(log.Text, log.Marks) != "" }) {
					continue
				}
				if !c.Structured() && !view.json {
					c.Notef("call %s of %s", some[i].Id, some[i].Socket)
				}
				if err := printLogs(c, l, view); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// followLogs prints what attempts have printed, and what the running one
// prints as it comes.
func followLogs(ctx context.Context, c *cli.CLI, net *client.Client, id string, view *logView) error {
	last, open := uint32(0), false
	begin := func(n uint32) {
		if open {
			fmt.Fprintln(c.Out)
		}
		if n > 1 || last > 0 {
			if call, err := net.GetCall(ctx, id, false); err != nil || hasRepeated(call, last > 0) {
				c.Notef("attempt %d", n)
			}
		}
		last, open = n, false
	}
	_, err := net.FollowLog(ctx, &messages.FollowRequest{Id: id, Attempt: view.attempt, Parse: view.needsRecords()}, func(p *messages.LogPiece) error {
		if p.Attempt != last && !view.json {
			begin(p.Attempt)
		}
		if p.Dropped > 0 {
			c.Notef("dropped %d bytes", p.Dropped)
		}
		if view.json {
			return view.writeJSON(c.Out, id, p.Attempt, p.Text, p.Marks)
		}
		text := view.text(p.Text, p.Marks)
		if text == "" {
			return nil
		}
		_, err := fmt.Fprint(c.Out, text)
		open = !strings.HasSuffix(text, "\n")
		return err
	})
	if open {
		fmt.Fprintln(c.Out)
	}
	return err
}

// hasRepeated reports whether a call's logs need headings, because its function has run again after a
// failure or an interruption. several means that more than one log exists.
func hasRepeated(call *messages.CallInfo, several bool) bool {
	return call.Attempts > 1 && (call.Failures() > 0 || several && !call.Kind.Durable())
}

// printLogs prints the logs of attempts, under a line that says which attempt it
// is if there is more than one.
func printLogs(c *cli.CLI, logs *messages.LogsResponse, view *logView) error {
	if c.Structured() && !view.json {
		return c.WriteDocument(logsDocument(logs, view))
	}
	for _, l := range logs.Logs {
		if view.json {
			if err := view.writeJSON(c.Out, logs.Call.Id, l.Attempt, l.Text, l.Marks); err != nil {
				return err
			}
			continue
		}
		text := view.text(l.Text, l.Marks)
		if text == "" {
			continue
		}
		if hasRepeated(logs.Call, len(logs.Logs) > 1) {
			c.Notef("attempt %d", l.Attempt)
		}
		fmt.Fprintln(c.Out, strings.TrimSuffix(text, "\n"))
	}
	return nil
}

func logsDocument(logs *messages.LogsResponse, options *logView) document.Object {
	list := []document.Object{}
	for _, l := range logs.Logs {
		list = append(list, document.Object{{Name: "attempt", Value: l.Attempt}, {Name: "text", Value: options.text(l.Text, l.Marks)}})
	}
	return document.Object{{Name: "id", Value: logs.Call.Id}, {Name: "state", Value: view.CallState(logs.Call)}, {Name: "logs", Value: list}}
}
