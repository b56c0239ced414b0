package dead

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/messages"
)

// withLetterHint makes a command name the right dead letter when it gets the ID of a step or of a saved
// workflow's run. The command does not act on that letter, because it covers more work than the user
// specified.
func withLetterHint(c *cli.CLI, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		err := run(cmd, ids)
		if len(ids) != 1 || !errors.Is(err, messages.NotFound) {
			return err
		}
		letter := enclosingLetter(cmd.Context(), c, ids[0])
		if letter == nil {
			return err
		}
		refusal := messages.Errorf(messages.NotFound, cmd.Name(), "dead letter "+ids[0], "this call's failure is recorded under its parent call %s (%s); use the ID %[1]s instead", letter.Id, letter.Socket)
		if cmd.Name() == "redrive" && !letter.IsWorkflow {
			return refusal.WithHint("`flowcli rerun %s` resumes from the failed part; `flowcli dead redrive %[1]s` starts from the beginning", letter.Id)
		}
		return refusal.WithHint("flowcli dead %s %s", cmd.Name(), letter.Id)
	}
	return cmd
}

// enclosingLetter returns the call of the dead letter that contains a failed call, or nil.
func enclosingLetter(ctx context.Context, c *cli.CLI, id string) *messages.CallInfo {
	net, err := c.Connect()
	if err != nil {
		return nil
	}
	id, _ = calls.ExpandID(ctx, net, id) // on error, GetCall fails too
	call, err := net.GetCall(ctx, id, false)
	if err != nil || call.Error == nil || !call.IsWithin() {
		return nil
	}
	letter, _ := net.GetDead(ctx, calls.NewAncestors(net).Outermost(ctx, call).Id)
	return letter.GetCall()
}
