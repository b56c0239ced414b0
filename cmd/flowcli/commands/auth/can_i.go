package auth

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// NewCanI returns the command that checks a permission and explains the result.
func NewCanI(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "can-i PERMISSION [NAME]",
		Short: "Check whether you have a permission, and show why",
		Long: `Check whether you have a permission on NAME, or on everything if NAME is omitted.
Use -u to check another user.

The exit code is 0 if the permission is granted, and 7 if it is not.`,
		Example: "flowcli can-i RUN_TASK billing.pay\nflowcli can-i ADD_PROCESSOR -u joe",
		Args:    command.ArgumentsBetween(1, 2),
	}
	cmd.Flags().String("user", "", "user to check (default the current user)")
	argv.Short(cmd.Flags(), "user", "u")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		net, err := c.ConnectToRead()
		if err != nil {
			return err
		}
		ask := &messages.CanRequest{Right: args[0], User: cmd.Flag("user").Value.String()}
		if len(args) > 1 {
			ask.On = args[1]
		}
		answer, err := net.Can(cmd.Context(), ask)
		if err != nil {
			return err
		}
		word := map[bool]string{true: "yes", false: "no"}[answer.Allowed]
		if c.Structured() {
			err = c.WriteDocument(document.Object{{Name: "allowed", Value: answer.Allowed}, {Name: "why", Value: answer.Why}})
		} else {
			_, err = fmt.Fprintf(c.Out, "%s: %s\n", word, answer.Why)
			if answer.Hint != "" {
				c.Notef("%s", answer.Hint)
			}
		}
		if err == nil && !answer.Allowed {
			return DeniedSilently{}
		}
		return err
	}
	return cmd
}

// DeniedSilently sets the exit code for a denial that was already printed.
type DeniedSilently struct{}

func (DeniedSilently) Error() string { return "no" }
func (DeniedSilently) Unwrap() error { return messages.Denied }
