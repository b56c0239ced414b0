package call

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newTaskCancel(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel [ID]",
		Short: "Cancel calls that have not completed",
		Long: `Cancel a call or workflow that has not completed, and print its new state. With filters,
cancel all matching calls and print their IDs.

A durable function receives the cancellation as an exception, so it can clean up or undo
its work before it ends. It receives only the first cancellation. With --force, the call and
its unfinished child calls end immediately.

--tag ignores the run tags that a call has inherited through a durable function, workflow or
method, because that call may be a compensation. Filters also skip the repeating reminders of
actors. Cancel those by ID.`,
		Example: `flowcli call cancel 0193a1b2-c3d4-7001-8f00-0123456789ab --reason "not needed"
flowcli call cancel -s pyfi.processors.sample.do_this --state queued --yes
flowcli call cancel --text "order 17" --since 1h`,
	}
	reason := cmd.Flags().String("reason", "", "reason to record in the call's history")
	yes := cmd.Flags().Bool("yes", false, "skip the confirmation prompt when cancelling several calls")
	force := cmd.Flags().Bool("force", false, "end a durable call immediately, without letting its function clean up or undo its work")
	calls.TakesCalls(c, cmd, func(cmd *cobra.Command, id string) error {
		net, err := c.Connect()
		if err != nil {
			return err
		}
		call, err := canceller(net, *force)(cmd.Context(), id, *reason)
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(view.CallDocument(call))
		}
		switch {
		case call.Stalled != "":
			c.Notef("call %s is stalled, so it cannot handle the cancellation yet; use --force to end it now", call.Id)
		case call.Held == messages.Hold_HOLD_RELAYED.Word():
			c.Notef("call %s was asked to cancel, and ends when call %s in another shard has stopped", call.Id, call.Leader)
		case cancelIgnored(call):
			c.Notef("call %s was already asked to cancel, so this request has no effect; use --force to end it now", call.Id)
		case !view.HasEnded(call) && call.Kind.Durable():
			c.Notef("call %s was asked to cancel, and ends after it has cleaned up; use --force to end it now", call.Id)
		default:
			c.Notef("call %s is %s", call.Id, view.CallState(call))
		}
		return nil
	}, func(cmd *cobra.Command, net *client.Client, wanted *calls.Query) error {
		return cancelMany(c, cmd, net, wanted, *reason, *yes, *force)
	})
	return cmd
}

// cancelIgnored reports whether a cancellation's response shows that it repeated an earlier one.
func cancelIgnored(call *messages.CallInfo) bool {
	return len(call.Events) > 0 && call.Events[len(call.Events)-1].Name == "ignored"
}

func canceller(net *client.Client, force bool) func(ctx context.Context, id, reason string) (*messages.CallInfo, error) {
	if force {
		return net.ForceCancel
	}
	return net.Cancel
}

func cancelMany(c *cli.CLI, cmd *cobra.Command, net *client.Client, wanted *calls.Query, reason string, yes, force bool) error {
	ctx := cmd.Context()
	wanted.SkipProtected = true
	if len(wanted.States) == 0 {
		wanted.Unfinished = true
	}
	total, err := countCalls(ctx, c, net, wanted)
	if err != nil {
		return err
	}
	if total == 0 {
		return noteNoMatches(ctx, c, net, wanted)
	}
	if err := c.Confirm(cmd, yes, fmt.Sprintf("%s will be cancelled.", view.Counted(total, "call"))); err != nil {
		return err
	}
	cancelled, others, reminders := 0, 0, int64(0)
	err = calls.ForEachMatch(ctx, c, net, wanted, func(listed []*messages.CallInfo) error {
		repeats := make([]bool, len(listed))
		err := calls.ForEachConcurrently(listed, func(i int) (err error) {
			if !view.HasEnded(listed[i]) {
				repeats[i], err = isRepeatingReminder(ctx, net, listed[i])
			}
			return err
		})
		if err != nil {
			return err
		}
		var open []*messages.CallInfo
		for i, call := range listed {
			if !view.HasEnded(call) && !repeats[i] {
				open = append(open, call)
			}
		}
		err = cancelAll(ctx, net, open, reason, force)
		for i, call := range listed {
			if repeats[i] {
				reminders++
				continue
			}
			if call.State == "" || view.CallState(call) != "cancelled" && (view.HasEnded(call) || !call.Kind.Durable()) { // a durable call compensates first
				others++
				continue
			}
			cancelled++
			fmt.Fprintln(c.Out, call.Id)
		}
		return err
	})
	c.Notef("%s cancelled, %d already completed", view.Counted(int64(cancelled), "call"), others)
	if reminders > 0 {
		c.Notef("skipped %s; to end one, cancel it by the ID that `flowcli actor show` lists", view.Counted(reminders, "repeating reminder"))
	}
	return err
}

// cancelAll cancels calls, and updates their states. The state of a call that it could not cancel is empty.
func cancelAll(ctx context.Context, net *client.Client, open []*messages.CallInfo, reason string, force bool) error {
	for some := range slices.Chunk(open, messages.MaxDead) {
		request := &messages.CancelCallsRequest{Reason: reason, Force: force}
		for _, call := range some {
			request.Ids, call.State = append(request.Ids, call.Id), ""
		}
		response, _ := rpc.CancelCalls(ctx, net, request) // one call that the user may not cancel fails the whole request
		for i, outcome := range response.GetCalls() {
			some[i].State = outcome.State
		}
	}
	// The remaining calls get their own retries and errors.
	return calls.ForEachConcurrently(open, func(i int) error {
		if open[i].State != "" {
			return nil
		}
		call, err := canceller(net, force)(ctx, open[i].Id, reason)
		open[i].State = call.GetState()
		return err
	})
}

// noteNoMatches reports that nothing was cancelled, and explains why if a list would show some calls.
func noteNoMatches(ctx context.Context, c *cli.CLI, net *client.Client, wanted *calls.Query) error {
	c.Notef("no matching calls")
	if len(wanted.Tags) == 0 {
		return nil
	}
	wanted.SkipProtected = false
	skipped, err := countCalls(ctx, c, net, wanted)
	if skipped > 0 {
		c.Notef("skipped %s that inherited the tag through a durable function, workflow or method; cancel such calls by ID", view.Counted(skipped, "call"))
	}
	return err
}

// countCalls returns the number of matching calls. For a search, it must scan them all.
func countCalls(ctx context.Context, c *cli.CLI, net *client.Client, wanted *calls.Query) (total int64, err error) {
	if wanted.Search == nil {
		count := proto.CloneOf(wanted.ListCallsRequest)
		count.Rows = 1
		found, err := wanted.Lister(c, net)(ctx, count)
		return found.GetTotal(), err
	}
	err = calls.ForEachMatch(ctx, c, net, wanted, func(calls []*messages.CallInfo) error {
		total += int64(len(calls))
		return nil
	})
	return total, err
}

func NewWorkflowCancel(c *cli.CLI) *cobra.Command {
	cmd := newTaskCancel(c)
	cmd.Short = "Cancel a workflow and its running steps"
	cmd.Example = "flowcli workflow cancel 0193a1b2-c3d4-7001-8f00-0123456789ab"
	return cmd
}
