package call

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewRerun extends cmd, which is a new `workflow rerun`, to accept failed and cancelled calls.
func NewRerun(c *cli.CLI, cmd *cobra.Command) *cobra.Command {
	cmd.Use = "rerun [ID]"
	cmd.Aliases = []string{"retry"}
	cmd.Short = "Rerun a failed workflow or call"
	cmd.Long = `Rerun a failed workflow or call, and print the ID of the new call.

A workflow restarts from the part that failed, or from the part set with --from. A failed or
cancelled call runs again with its original arguments and tags, but only once. Its ID and
idempotency key still lead to the original call.

With --state queued and other filters, no call is rerun. Instead, the calls and steps that are
waiting for a retry become due now, and the IDs of the calls are printed. This adds no
attempt. Rate limits still apply, and delayed calls stay delayed.

With --stalled, stalled calls and steps continue under their own IDs, with all their retries.`
	cmd.Example = "flowcli rerun last\nflowcli rerun 0193a1b2-c3d4-7001-8f00-0123456789ab --from 1.17 --data '\"b.csv\"' --wait\nflowcli rerun -s shop.notify --state queued"
	rerunWorkflow := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 || cmd.Flag("socket").Changed {
			return rerunWorkflow(cmd, args)
		}
		id, err := calls.Resolve(c, cmd, args[0])
		if err != nil {
			return rerunWorkflow(cmd, args) // that command reports the error
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		call, err := net.GetCall(cmd.Context(), id, false)
		if err != nil {
			return err
		}
		if call.Stalled != "" && !call.Kind.Durable() {
			return messages.Errorf(messages.Conflict, "rerun", "call "+id, "the call has stalled, and has not failed").WithHint("to continue it, run: flowcli retry --stalled %s", id)
		}
		if call.IsWorkflow || call.Workflow != "" || call.Kind.Durable() {
			return rerunWorkflow(cmd, []string{id})
		}
		for _, flag := range []string{"from", "data", "input", "same-code", "ask-again"} {
			if cmd.Flag(flag).Changed {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--"+flag, "this flag applies only to workflows, but %s is an ordinary call to socket %s", id, call.Socket).
					WithHint("to change the call's arguments before a rerun, use: flowcli dead edit %s", id)
			}
		}
		if state := view.CallState(call); state == "finished" || !view.HasEnded(call) {
			return messages.Errorf(messages.Conflict, "rerun", "call "+id, "only failed or cancelled calls can be rerun (state: %s)", state).WithHint("to create a new call, use flowcli run %s …; to list failed calls, use flowcli ls dead", call.Socket)
		}
		again, err := sendAgain(cmd.Context(), c, net, call)
		if err != nil {
			return err
		}
		if wait, _ := cmd.Flags().GetBool("wait"); wait {
			return printResult(cmd.Context(), c, net, again, 0)
		}
		_, err = fmt.Fprintln(c.Out, again)
		return err
	}
	retriesWithFilters(c, cmd)
	return cmd
}

// sendAgain reruns a failed or cancelled call, and returns the new call's ID. Repeating it returns the same ID.
func sendAgain(ctx context.Context, c *cli.CLI, net *client.Client, call *messages.CallInfo) (string, error) {
	if view.CallState(call) != "cancelled" {
		sent, err := net.RedriveDead(ctx, []string{call.Id}, c.User)
		if err != nil {
			return "", err
		}
		if sent[0].Error != nil {
			return "", sent[0].Error.Err()
		}
		return sent[0].Call, nil
	}
	sent, err := net.Rerun(ctx, &messages.RerunRequest{Id: call.Id, Key: calls.RerunKey(call.Id), Owner: c.User})
	if sent.GetDuplicate() {
		c.Notef("call %s was already rerun", call.Id)
	} else if sent.GetWarning() != "" {
		c.Notef("%s", sent.Warning)
	}
	return sent.GetId(), err
}
