package workflow

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

func newShow(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show ID|NAME",
		Short: "Show a workflow's steps and their states as a tree",
		Long: `Show a workflow's steps and their states as a tree.

If NAME is a saved workflow, print its definition in the format that "flowcli workflow save"
accepts. Otherwise, NAME selects the latest workflow whose file declares that name.

--path shows one part, or one item of a map. For a step, it also shows the input, result
and log. For a pending event, it shows what needs an answer.

For a call of a durable function, the output is a timeline with one entry (a turn) for each
time that the function ran or resumed. A turn shows what the function received, which calls
it submitted, and the source line of each submission.`,
		Example: `flowcli workflow show 0193a1b2-c3d4-7001-8f00-0123456789ab
flowcli workflow show last --path 1.4711
flowcli workflow show nightly > nightly.yaml`,
	}
	path := cmd.Flags().String("path", "", "show only the workflow part with this path, such as 1.4711; to see the paths of all parts, run the command without --path")
	c.CompleteFlag(cmd, "path", cobra.NoFileCompletions)
	calls.TakesCall(c, cmd, func(cmd *cobra.Command, id string) error { return calls.ShowWorkflowPart(cmd.Context(), c, id, *path) })
	cmd.Args = command.OneAnd("to select a part of the workflow, use --path %s")
	byID := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 && *path == "" && !cmd.Flag("socket").Changed {
			if _, err := messages.ParseCallID(args[0]); err != nil && args[0] != view.LastCall {
				return showNamed(c, cmd, args[0])
			}
		}
		return byID(cmd, args)
	}
	return cmd
}

// showNamed shows the saved workflow with the given name, or else the latest run with that name.
func showNamed(c *cli.CLI, cmd *cobra.Command, name string) error {
	unsaved := showSaved(cmd.Context(), c, name)
	if !errors.Is(unsaved, messages.NotFound) {
		return unsaved
	}
	id, err := calls.Resolve(c, cmd, name)
	if err != nil && view.IsShortID(name) || errors.Is(err, messages.Unavailable) {
		return err
	}
	if err != nil {
		return unsaved
	}
	return calls.ShowWorkflow(cmd.Context(), c, id)
}
