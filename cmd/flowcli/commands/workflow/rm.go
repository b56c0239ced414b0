package workflow

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

func newRm(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "rm NAME",
		Short:   "Delete a saved workflow",
		Long:    "Delete a saved workflow. Runs that have already started continue.",
		Example: "flowcli delete workflow nightly",
		Args:    command.AtMostOne,
	}
	command.NameFlags(cmd, "workflow")
	force := cmd.Flags().Bool("force", false, "delete the workflow even if it has queued calls or incoming plugs; the queued calls are cancelled")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Named(cmd, args)
		if err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		if err := removeSaved(cmd.Context(), net, name, *force); err != nil {
			return err
		}
		c.Notef("workflow %s: deleted", name)
		objects.NoteDependents(cmd.Context(), c, name)
		return nil
	}
	return cmd
}

// removeSaved deletes a saved workflow's socket, processor and queue. It leaves unrelated objects with the
// same name.
func removeSaved(ctx context.Context, net *client.Client, name string, force bool) error {
	there, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
	if err == nil && objects.SavedWorkflow(there.Object) == nil || errors.Is(err, messages.NotFound) {
		return messages.Errorf(messages.NotFound, "delete workflow", name, "no saved workflow has this name").WithHint("flowcli ls workflows --saved")
	} else if err != nil {
		return err
	}
	socket, err := net.Get(ctx, messages.Kind_KIND_SOCKET, name)
	if err == nil && isSocketOf(socket.Object, there.Object) {
		_, err = net.Delete(ctx, messages.Kind_KIND_SOCKET, name, force)
	}
	if err != nil && !errors.Is(err, messages.NotFound) {
		return err
	}
	if _, err := net.Delete(ctx, messages.Kind_KIND_PROCESSOR, name, force); err != nil {
		return err
	}
	// Never force this, because that would also delete other sockets.
	if _, err := net.Delete(ctx, messages.Kind_KIND_QUEUE, name, false); !errors.Is(err, messages.NotFound) && !errors.Is(err, messages.Conflict) {
		return err
	}
	return nil
}

func isSocketOf(socket, processor *messages.Object) bool {
	of := socket.GetSocket().GetProcessor()
	return processor != nil && (of == processor.Id || of == processor.Name)
}
