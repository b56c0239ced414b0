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
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// retriesWithFilters makes `rerun` end the retry delays of the calls that match filters.
func retriesWithFilters(c *cli.CLI, cmd *cobra.Command) {
	yes := cmd.Flags().Bool("yes", false, "skip the confirmation prompt when retrying several calls")
	calls.TakesFilters(c, cmd, func(cmd *cobra.Command, net *client.Client, wanted *calls.Query) error {
		if !slices.Equal(wanted.States, []string{"queued"}) {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "a call ID, or a filter with --state queued, is required").
				WithHint("--state queued retries the calls that are waiting for a retry; for failed calls, use flowcli dead redrive")
		}
		for _, flag := range []string{"from", "data", "input", "same-code", "wait", "timeout"} {
			if cmd.Flag(flag).Changed {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--"+flag, "this flag cannot be used with filters")
			}
		}
		return retryMany(c, cmd, net, wanted, *yes)
	})
}

func retryMany(c *cli.CLI, cmd *cobra.Command, net *client.Client, wanted *calls.Query, yes bool) error {
	ctx := cmd.Context()
	var ids []string
	wanted.States, wanted.Unfinished = nil, true // a durable call is shown as running while its step waits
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
		results, err = net.RetryCalls(ctx, batch)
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
