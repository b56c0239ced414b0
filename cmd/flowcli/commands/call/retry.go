package call

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// retriesWithFilters makes `rerun` end the retry delays or the stalls of the calls that match filters.
func retriesWithFilters(c *cli.CLI, cmd *cobra.Command) {
	yes := cmd.Flags().Bool("yes", false, "skip the confirmation prompt when retrying several calls")
	stalled := cmd.Flags().Bool("stalled", false, "continue stalled calls and steps, with all their retries")
	rerun := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *stalled {
			return retryOneStalled(c, cmd, args)
		}
		return rerun(cmd, args)
	}
	calls.TakesFilters(c, cmd, func(cmd *cobra.Command, net *client.Client, wanted *calls.Query) error {
		if !*stalled && !slices.Equal(wanted.States, []string{"queued"}) {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a call ID, or a filter with --state queued, is required").
				WithHint("--state queued retries the calls that are waiting for a retry; for failed calls, use flowcli dead redrive")
		}
		if err := refuseRerunFlags(cmd, "filters"); err != nil {
			return err
		}
		return retryMany(c, cmd, net, wanted, *yes)
	})
}

func refuseRerunFlags(cmd *cobra.Command, with string) error {
	for _, flag := range []string{"from", "data", "input", "same-code", "wait", "timeout"} {
		if cmd.Flag(flag).Changed {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--"+flag, "this flag cannot be used with %s", with)
		}
	}
	return nil
}

func retryOneStalled(c *cli.CLI, cmd *cobra.Command, args []string) error {
	if err := refuseRerunFlags(cmd, "--stalled"); err != nil {
		return err
	}
	id, err := command.Named(cmd, args)
	if err == nil {
		id, err = calls.ResolveIDOrKey(c, cmd, id)
	}
	if err != nil {
		return err
	}
	net, err := c.Connect()
	if err != nil {
		return err
	}
	switch results, err := net.RetryStalled(cmd.Context(), []string{id}); {
	case err != nil:
		return err
	case results[0].Error != nil:
		return results[0].Error.Err()
	case !results[0].Retried:
		if call, err := net.GetCall(cmd.Context(), id, false); err == nil && call.LastError.GetType() == messages.FailureNoMethod {
			return messages.Errorf(messages.Conflict, "retry", "call "+id, "%s", call.LastError.Message).
				WithHint("deploy the method again, or run: flowcli call resolve %s --fail", id)
		}
		return messages.Errorf(messages.Conflict, "retry", "call "+id, "the call is not stalled").WithHint("to see what it waits for, run: flowcli explain %s", id)
	}
	_, err = fmt.Fprintln(c.Out, id)
	return err
}

func retryMany(c *cli.CLI, cmd *cobra.Command, net *client.Client, wanted *calls.Query, yes bool) error {
	ctx := cmd.Context()
	var ids []string
	retry := net.RetryStalled
	if !wanted.Stalled {
		retry = net.RetryCalls
		wanted.States, wanted.Unfinished = nil, true // a durable call is shown as running while its step waits
	}
	err := calls.ForEachMatch(ctx, c, net, wanted, func(calls []*messages.CallInfo) error {
		for _, call := range calls {
			if call.Attempts > 0 && (call.State == "queued" || call.Kind.Durable()) {
				ids = append(ids, call.Id)
			}
		}
		return nil
	})
	if err == nil && len(ids) > 0 {
		err = c.Confirm(cmd, yes, fmt.Sprintf("Up to %s will be retried now.", view.Counted(int64(len(ids)), "call")))
	}
	if err != nil {
		return err
	}
	slices.Reverse(ids) // oldest first
	var retried int64
	for batch := range slices.Chunk(ids, messages.MaxDead) {
		var results []*messages.RetriedCall
		results, err = retry(ctx, batch)
		for _, r := range results {
			if r.Retried {
				retried++
				fmt.Fprintln(c.Out, r.Id)
			} else if r.Error != nil && !errors.Is(r.Error.Err(), messages.NotFound) && !errors.Is(r.Error.Err(), messages.Gone) {
				err = cmp.Or[error](err, r.Error.Err())
			}
		}
		if err != nil {
			break
		}
	}
	c.Notef("%s retried", view.Counted(retried, "call"))
	return err
}
