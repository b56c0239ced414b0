package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/messages"
)

func newTaskCancel(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel [ID]",
		Short: "Cancel calls that have not completed",
		Long: `Cancel a call or workflow that has not completed, and print its new state. With filters,
cancel all matching calls and print their IDs.

A durable function receives the cancellation as an exception, so it can clean up or undo
its work before it ends. It receives only the first cancellation. With --force, the call and
its unfinished child calls end immediately.`,
		Example: `flowcli task cancel 0193a1b2-c3d4-7001-8f00-0123456789ab --reason "not needed"
flowcli task cancel -s pyfi.processors.sample.do_this --state queued --yes
flowcli task cancel --text "order 17" --since 1h`,
	}
	reason := cmd.Flags().String("reason", "", "reason to record in the call's history")
	yes := cmd.Flags().Bool("yes", false, "skip the confirmation prompt when cancelling several calls")
	force := cmd.Flags().Bool("force", false, "end a durable call immediately, without letting its function clean up or undo its work")
	c.takesCalls(cmd, func(cmd *cobra.Command, id string) error {
		net, err := c.connect()
		if err != nil {
			return err
		}
		call, err := canceller(net, *force)(cmd.Context(), id, *reason)
		if err != nil {
			return err
		}
		if c.structured() {
			return c.write(callDocument(call))
		}
		switch {
		case call.Stalled != "":
			c.notef("call %s is stalled, so it cannot handle the cancellation yet; use --force to end it now", call.Id)
		case cancelIgnored(call):
			c.notef("call %s was already asked to cancel, so this request has no effect; use --force to end it now", call.Id)
		case !hasEnded(call) && call.Kind.Durable():
			c.notef("call %s was asked to cancel, and ends after it has cleaned up; use --force to end it now", call.Id)
		default:
			c.notef("call %s is %s", call.Id, stateOf(call))
		}
		return nil
	}, func(cmd *cobra.Command, net *client.Client, wanted *callQuery) error {
		return c.cancelMany(cmd, net, wanted, *reason, *yes, *force)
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

func (c *cli) cancelMany(cmd *cobra.Command, net *client.Client, wanted *callQuery, reason string, yes, force bool) error {
	ctx := cmd.Context()
	if len(wanted.States) == 0 {
		wanted.Unfinished = true
	}
	total, err := c.countCalls(ctx, net, wanted)
	if err != nil {
		return err
	}
	if total == 0 {
		c.notef("no matching calls")
		return nil
	}
	if err := c.sure(cmd, yes, fmt.Sprintf("%s will be cancelled.", display.Counted(total, "call"))); err != nil {
		return err
	}
	cancelled, others := 0, 0
	err = c.everyCall(ctx, net, wanted, func(calls []*messages.CallInfo) error {
		err := forEachConcurrently(calls, func(i int) (err error) {
			if !hasEnded(calls[i]) {
				calls[i], err = canceller(net, force)(ctx, calls[i].Id, reason)
			}
			return err
		})
		for _, call := range calls {
			if call == nil || stateOf(call) != "cancelled" && (hasEnded(call) || !call.Kind.Durable()) { // a durable call compensates first
				others++
				continue
			}
			cancelled++
			fmt.Fprintln(c.out, call.Id)
		}
		return err
	})
	c.notef("%s cancelled, %d already completed", display.Counted(int64(cancelled), "call"), others)
	return err
}

// countCalls returns the number of matching calls. For a search, it must scan them all.
func (c *cli) countCalls(ctx context.Context, net *client.Client, wanted *callQuery) (total int64, err error) {
	if wanted.search == nil {
		count := proto.CloneOf(wanted.ListCallsRequest)
		count.Rows = 1
		found, err := net.ListCalls(ctx, count)
		return found.GetTotal(), err
	}
	err = c.everyCall(ctx, net, wanted, func(calls []*messages.CallInfo) error {
		total += int64(len(calls))
		return nil
	})
	return total, err
}

func newWorkflowCancel(c *cli) *cobra.Command {
	cmd := newTaskCancel(c)
	cmd.Short = "Cancel a workflow and its running steps"
	cmd.Example = "flowcli workflow cancel 0193a1b2-c3d4-7001-8f00-0123456789ab"
	return cmd
}
