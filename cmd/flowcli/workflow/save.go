package workflow

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// SavedFunction is the function that returns a saved workflow. It is the only function of a processor
// without code. The processor, its socket and its queue have the workflow's name.
const SavedFunction = "workflow"

func newSave(env Env) *cobra.Command {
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
		text, err := readTree(cmd.Context(), env, args[0])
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
		return saveWorkflow(cmd.Context(), env, called, string(document))
	}
	return cmd
}

// saveWorkflow creates or updates a workflow's queue, processor and socket.
func saveWorkflow(ctx context.Context, env Env, name, text string) error {
	net, err := env.Connect()
	if err != nil {
		return err
	}
	object := func(kind messages.Kind) *messages.Object {
		return &messages.Object{Name: name, Kind: kind, Enabled: true, RequestedStatus: "running", Owner: env.Owner()}
	}
	saved := &messages.Override{Function: SavedFunction, Code: text, Mixin: true, Version: 1}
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
		if err := env.EnsureQueue(ctx, net, name); err != nil {
			return err
		}
	case SavedIn(there.Object) == nil:
		return messages.Errorf(messages.Conflict, "save workflow", name, "a processor with this name already exists").WithHint("choose another name with -n NAME")
	default:
		saved.Version = SavedIn(there.Object).Version + 1
		if _, err := net.Update(ctx, &messages.UpdateRequest{Kind: processor.Kind, Name: name, Object: processor, Fields: []string{"processor.overrides"}, Expect: there.Object.Version}); err != nil {
			return err
		}
	}
	if known != nil {
		env.Notef("workflow %s: saved, version %d", name, saved.Version)
		return nil
	}
	socket := object(messages.Kind_KIND_SOCKET)
	socket.Spec = &messages.Object_Socket{Socket: &messages.Socket{Processor: name, Queue: name, Function: SavedFunction}}
	if _, err = net.Create(ctx, socket); err == nil {
		env.Notef("workflow %s: saved; to start it, run: flowcli run %[1]s", name)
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

// SavedIn returns the saved workflow that a processor holds instead of code, or nil.
func SavedIn(o *messages.Object) *messages.Override {
	p := o.GetProcessor()
	if !p.GetBuiltinEcho() || len(p.Overrides) != 1 || p.Overrides[0].Function != SavedFunction {
		return nil
	}
	return p.Overrides[0]
}

// showSaved prints a saved workflow.
func showSaved(ctx context.Context, env Env, name string) error {
	text, err := savedTree(ctx, env, name)
	if errors.Is(err, messages.NotFound) {
		return messages.Errorf(messages.NotFound, "show workflow", name, "no workflow has this ID or name").
			WithHint("list IDs with `flowcli ls workflows`, and names with `flowcli ls workflows --saved`. To look up a custom ID set with --id, also pass -s SOCKET")
	}
	if err != nil {
		return err
	}
	root, err := tree.Read([]byte(text))
	switch {
	case err != nil:
		return err
	case env.Structured():
		return env.WriteDocument(root)
	}
	env.Notef("showing the saved definition; to list its runs, use: flowcli ls workflows %s", name)
	if root.Name != "" { // print the name first, where users expect it
		if err := document.WriteYAML(env.Stdout(), document.Object{{Name: "name", Value: root.Name}}); err != nil {
			return err
		}
		root.Name = ""
	}
	return document.WriteYAML(env.Stdout(), root)
}

// savedTree returns the saved workflow with the given name, as JSON.
func savedTree(ctx context.Context, env Env, name string) (string, error) {
	net, err := env.ConnectToRead()
	if err != nil {
		return "", err
	}
	there, err := net.Get(ctx, messages.Kind_KIND_PROCESSOR, command.ObjectName(name))
	if err != nil {
		return "", err
	}
	if saved := SavedIn(there.Object); saved != nil {
		return saved.Code, nil
	}
	return "", messages.NotFound
}
