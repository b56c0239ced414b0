package object

import (
	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// newAddArgument puts a plug on an argument of its target's function. The
// argument itself is there already: it is in the function's signature.
func newAddArgument(c *cli.CLI, t kinds.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:     t.Name + " [NAME]",
		Aliases: []string{t.Plural},
		Short:   "Choose which argument of a function receives another function's results",
		Long: `Connect a plug to an argument of its target function. This is the same as
"flowcli update plug --argument".

Arguments are read from the function's signature. To add one, change the code in the
repository, then run "flowcli proc restart NAME".`,
		Example: "flowcli add argument -n two --plug plug1",
		Args:    command.AtMostOne,
	}
	cmd.Flags().String("name", "", "name of the argument [required]")
	plug := cmd.Flags().String("plug", "", "plug that supplies the argument [required]")
	argv.Short(cmd.Flags(), "name", "n")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		if *plug == "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), name, "missing required --plug, the connection that supplies this argument's values. To create a new argument instead, edit the function's signature").
				WithHint("flowcli add argument -n %s --plug PLUG", name)
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		updated, err := net.Update(cmd.Context(), &messages.UpdateRequest{Kind: messages.Kind_KIND_PLUG, Name: *plug, Fields: []string{"plug.argument"},
			Object: &messages.Object{Kind: messages.Kind_KIND_PLUG, Spec: &messages.Object_Plug{Plug: &messages.Plug{Argument: name}}}})
		if err != nil {
			return err
		}
		return objects.PrintUpdated(c, updated)
	}
	return cmd
}
