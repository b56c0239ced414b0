package workflow

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/display"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

func newRm(env Env) *cobra.Command {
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
		net, err := env.Connect()
		if err != nil {
			return err
		}
		if err := removeSaved(cmd.Context(), net, name, *force); err != nil {
			return err
		}
		env.Notef("workflow %s: deleted", name)
		NoteDependents(cmd.Context(), env, name)
		return nil
	}
	return cmd
}

// removeSaved deletes a saved workflow's socket, processor and queue. It leaves unrelated objects with the
// same name.
func removeSaved(ctx context.Context, net *client.Client, name string, force bool) error {
	there, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
	if err == nil && SavedIn(there.Object) == nil || errors.Is(err, messages.NotFound) {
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

// NoteDependents lists the saved workflows that use a deleted socket as a step.
func NoteDependents(ctx context.Context, env Env, socket string) {
	net, err := env.Connect()
	if err != nil {
		return // the note is optional, so errors are ignored
	}
	var names []string
	for o, err := range net.All(ctx, messages.Kind_KIND_PROCESSOR, "") {
		if err != nil {
			break
		}
		root, err := tree.Read([]byte(SavedIn(o).GetCode()))
		if err != nil {
			continue
		}
		parts, _ := root.Numbered()
		if slices.ContainsFunc(parts, func(p *messages.Part) bool { return p.Kind == messages.PartKind_PART_STEP && p.Name == socket }) {
			names = append(names, o.Name)
		}
	}
	if len(names) > 0 {
		env.Notef("these saved workflows use %s and will fail until it is recreated: %s", socket, display.List(names))
	}
}
