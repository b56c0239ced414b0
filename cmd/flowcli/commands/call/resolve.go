package call

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newTaskResolve(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "resolve [ID]",
		Short: "Fail a stalled call, or set its result",
		Long: `End a stalled call or step without running its code.

--fail fails it with its last error, so its parent can compensate. With filters, it fails all
matching stalled calls, and prints their IDs.

--result finishes one call. The value is not checked against the function's declared type.
A method cannot be given a result, and a durable call that has started cannot be resolved.`,
		Example: `flowcli call resolve 0193a1b2-c3d4-7001-8f00-0123456789ab --result '"paid by hand"'
flowcli call resolve --fail -s shop.charge --type ConnectionError --yes`,
		Annotations: map[string]string{calls.OnlyStalled: "true"},
	}
	flags := cmd.Flags()
	result := flags.String("result", "", "finish the call with this JSON value")
	fail := flags.Bool("fail", false, "fail the call with its last error")
	yes := flags.Bool("yes", false, "skip the confirmation prompt")
	flags.Bool("stalled", false, "select all stalled calls; other filters imply it")
	calls.TakesCalls(c, cmd, func(cmd *cobra.Command, id string) error {
		if *fail == flags.Changed("result") {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "exactly one of --result and --fail is required")
		}
		return resolveOne(c, cmd, &messages.ResolveCallRequest{Id: id, Result: *result, Fail: *fail}, *yes)
	}, func(cmd *cobra.Command, net *client.Client, wanted *calls.Query) error {
		if !*fail || flags.Changed("result") {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "filters can be used only with --fail")
		}
		return failMany(c, cmd, net, wanted, *yes)
	})
	return cmd
}

func resolveOne(c *cli.CLI, cmd *cobra.Command, request *messages.ResolveCallRequest, yes bool) error {
	net, err := c.Connect()
	if err == nil {
		err = c.Confirm(cmd, yes || request.Fail, "The call will finish with this result, which is not checked against the function's declared type.")
	}
	if err != nil {
		return err
	}
	call, err := net.ResolveCall(cmd.Context(), request)
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteDocument(view.CallDocument(call))
	}
	c.Notef("call %s has %s", call.Id, view.CallState(call))
	return nil
}

// failMany lists the calls first, so that it spares compensations that stall in the meantime.
func failMany(c *cli.CLI, cmd *cobra.Command, net *client.Client, wanted *calls.Query, yes bool) error {
	var stalled []*messages.CallInfo
	err := calls.ForEachMatch(cmd.Context(), c, net, wanted, func(page []*messages.CallInfo) error {
		for _, call := range page {
			if call.Kind.Durable() && call.Attempts > 0 {
				c.Notef("skipped call %s, because a durable call cannot be resolved", call.Id)
			} else {
				stalled = append(stalled, &messages.CallInfo{Id: call.Id})
			}
		}
		return nil
	})
	if err == nil && len(stalled) > 0 {
		err = c.Confirm(cmd, yes, view.Counted(int64(len(stalled)), "stalled call")+" will fail.")
	}
	if err != nil {
		return err
	}
	slices.Reverse(stalled) // oldest first
	var failed int64
	for batch := range slices.Chunk(stalled, calls.MaxConcurrentRequests) {
		err = calls.ForEachConcurrently(batch, func(i int) (err error) {
			if batch[i], err = net.ResolveCall(cmd.Context(), &messages.ResolveCallRequest{Id: batch[i].Id, Fail: true}); errors.Is(err, messages.Conflict) {
				return nil // it is no longer stalled
			}
			return err
		})
		for _, call := range batch {
			if call != nil {
				failed++
				fmt.Fprintln(c.Out, call.Id)
			}
		}
		if err != nil {
			break
		}
	}
	c.Notef("%s failed", view.Counted(failed, "call"))
	return err
}
