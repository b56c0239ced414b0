package workflow

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

func newSave(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "save FILE",
		Short: "Save a workflow so that it can be run by name",
		Long: `Save a workflow file as a named socket. You can then start it like any other socket,
with "flowcli run", a schedule, a plug or a queue. The socket's only argument is the
workflow's input.

If you save the workflow again, new runs use the new definition. Runs that have already
started keep the old one.`,
		Example: `flowcli workflow save nightly.yaml
flowcli workflow save tidy.yaml -n nightly
flowcli run nightly '["a.csv", "b.csv"]'
flowcli update socket nightly --scheduled --cron "30 2 * * *"`,
		Args: command.AtMostOne,
	}
	name := cmd.Flags().String("name", "", "name to save the workflow under (default the name in the file, or else the file name)")
	argv.Short(cmd.Flags(), "name", "n")
	argv.Guess(cmd, `save the workflow first, then run: flowcli update socket NAME --scheduled --cron "30 2 * * *"`, "--cron", "--interval", "--schedule", "--scheduled")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing workflow file").WithHint("for the file format, see flowcli workflow --help")
		}
		text, err := readTree(cmd.Context(), c, args[0])
		if err != nil {
			return err
		}
		root, err := tree.Read([]byte(text))
		if err != nil {
			return err
		}
		called := command.ObjectName(cmp.Or(*name, root.Name))
		if called == "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "the workflow has no name").WithHint("pass -n NAME")
		}
		root.Name = called
		document, err := root.MarshalJSON()
		if err != nil {
			return err
		}
		return saveWorkflow(cmd.Context(), c, called, string(document))
	}
	return cmd
}

// saveWorkflow creates or updates a workflow's queue, processor and socket.
func saveWorkflow(ctx context.Context, c *cli.CLI, name, text string) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	object := func(kind messages.Kind) *messages.Object {
		return &messages.Object{Name: name, Kind: kind, Enabled: true, RequestedStatus: "running", Owner: c.User}
	}
	saved := &messages.Override{Function: objects.SavedFunction, Code: text, Mixin: true, Version: 1}
	processor := object(messages.Kind_KIND_PROCESSOR)
	processor.Spec = &messages.Object_Processor{Processor: &messages.Processor{BuiltinEcho: true, Concurrency: 1, Overrides: []*messages.Override{saved}}}
	known, err := net.Get(ctx, messages.Kind_KIND_SOCKET, name)
	if err != nil && !errors.Is(err, messages.NotFound) {
		return err
	}
	there, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
	switch {
	case err != nil && !errors.Is(err, messages.NotFound):
		return err
	case known != nil && !isSocketOf(known.Object, there.GetObject()):
		return messages.Errorf(messages.Conflict, "save workflow", name, "a socket with this name already exists").WithHint("choose another name with -n NAME")
	case err != nil:
		if _, err := net.Create(ctx, processor); err != nil {
			return asSaving(err, name)
		}
		if err := objects.EnsureQueue(ctx, c, net, name); err != nil {
			return err
		}
	case objects.SavedWorkflow(there.Object) == nil:
		return messages.Errorf(messages.Conflict, "save workflow", name, "a processor with this name already exists").WithHint("choose another name with -n NAME")
	default:
		saved.Version = objects.SavedWorkflow(there.Object).Version + 1
		if _, err := net.Update(ctx, &messages.UpdateRequest{Kind: processor.Kind, Name: name, Object: processor, Fields: []string{"processor.overrides"}, Expect: there.Object.Version}); err != nil {
			return err
		}
	}
	if known != nil {
		c.Notef("workflow %s: saved, version %d", name, saved.Version)
		return nil
	}
	socket := object(messages.Kind_KIND_SOCKET)
	socket.Spec = &messages.Object_Socket{Socket: &messages.Socket{Processor: name, Queue: name, Function: objects.SavedFunction}}
	if _, err = net.Create(ctx, socket); err == nil {
		c.Notef("workflow %s: saved; to start it, run: flowcli run %[1]s", name)
	}
	return err
}

// asSaving rewords an error about a workflow's processor, which users do not know about.
func asSaving(err error, name string) error {
	var refused *messages.Error
	if !errors.As(err, &refused) {
		return err
	}
	told := *refused
	told.Op, told.Subject = "save workflow", name
	return &told
}

// showSaved prints a saved workflow.
func showSaved(ctx context.Context, c *cli.CLI, name string) error {
	text, err := savedTree(ctx, c, name)
	if errors.Is(err, messages.NotFound) {
		return messages.Errorf(messages.NotFound, "show workflow", name, "no workflow has this ID or name").
			WithHint("list IDs with `flowcli ls workflows`, and names with `flowcli ls workflows --saved`. To look up an idempotency key, also pass -s SOCKET")
	}
	if err != nil {
		return err
	}
	root, err := tree.Read([]byte(text))
	switch {
	case err != nil:
		return err
	case c.Structured():
		return c.WriteDocument(root)
	}
	c.Notef("showing the saved definition; to list its runs, use: flowcli ls workflows %s", name)
	if root.Name != "" { // print the name first, where users expect it
		if err := document.WriteYAML(c.Out, document.Object{{Name: "name", Value: root.Name}}); err != nil {
			return err
		}
		root.Name = ""
	}
	return document.WriteYAML(c.Out, root)
}

// savedTree returns the saved workflow with the given name, as JSON.
func savedTree(ctx context.Context, c *cli.CLI, name string) (string, error) {
	net, err := c.ConnectToRead()
	if err != nil {
		return "", err
	}
	there, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, command.ObjectName(name))
	if err != nil {
		return "", err
	}
	if saved := objects.SavedWorkflow(there.Object); saved != nil {
		return saved.Code, nil
	}
	return "", messages.NotFound
}
