package workflow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/blobs"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

func newRun(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run FILE|NAME",
		Short: "Run a workflow and print its result",
		Long: `Run a workflow from a YAML or JSON file, and print its result. Use - to read the file
from stdin. If no file has the given name, the saved workflow with that name is run.

The workflow is validated before anything runs. If it is invalid, the error shows the path
of the invalid part. --dry-run validates and prints the tree without running it.`,
		Example: `flowcli workflow run nightly.yaml --data '["a.csv", "b.csv"]'
flowcli workflow run nightly.yaml --no-wait --key night-17
flowcli workflow run nightly.yaml --dry-run
flowcli workflow run nightly.yaml --lines names.txt`,
		Args: command.OneAnd("pass the input with --data %[1]s, or the lines of a file with --lines %[1]s"),
	}
	send := runFlags(c, cmd)
	dry := cmd.Flags().Bool("dry-run", false, "check sockets, arguments and permissions, and print the tree without running it")
	data := defineData(cmd, "workflow input, as JSON, a Python literal or text; use '-' to read it from stdin")
	lines := cmd.Flags().String("lines", "", "read this file, and pass its non-empty lines to the workflow as a list of strings; use '-' for stdin")
	_ = cmd.MarkFlagFilename("lines") // fails only for unknown flags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing workflow file").WithHint("for the file format, see flowcli workflow --help")
		}
		text, err := readTree(cmd.Context(), c, args[0])
		saved := errors.Is(err, messages.NotFound) && !calls.IsWorkflowFile(args[0])
		if saved {
			text, err = savedTree(cmd.Context(), c, args[0])
			if errors.Is(err, messages.NotFound) {
				return withFileHint(messages.Errorf(messages.NotFound, "run workflow", args[0], "no such file or saved workflow").
					WithHint("list saved workflows with flowcli ls workflows --saved; if you are allowed to run the workflow but not to view it, use: flowcli run %s", args[0]), args[0])
			}
		}
		if err != nil {
			return err
		}
		request := &messages.RunRequest{Workflow: text}
		if request.Data, err = inputValue(c, cmd, *data); err != nil {
			return err
		}
		if cmd.Flag("lines").Changed {
			if request.Data != nil {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--lines", "this flag cannot be used with --data")
			}
			if *lines == "-" && (args[0] == "-" || c.In == nil || cli.IsTerminal(c.In)) {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--lines -", "no input on stdin")
			}
			list, err := linesOf(cmd.Context(), c, *lines)
			if err != nil {
				return err
			}
			request.Data = &list
		}
		if request.Data != nil && ignoresInput(text) {
			c.Notef("%s the input is unused, because the workflow's first part sets its own input (over, tuples or input: false)", c.Paint(c.Err, view.Yellow, "Warning:"))
		}
		if *dry {
			return checkWorkflow(cmd.Context(), c, request)
		}
		if saved { // run it through its socket, so that the socket's limits and plugs apply
			comes := request.Data
			if request = (&messages.RunRequest{Socket: command.ObjectName(args[0])}); comes != nil {
				request.Positional = []string{*comes}
			}
		}
		return send(cmd.Context(), request)
	}
	return cmd
}

// ignoresInput reports whether a workflow never reads its input. It leaves invalid workflows for the node
// to report.
func ignoresInput(document string) bool {
	root, err := tree.Read([]byte(document))
	if err != nil {
		return false
	}
	parts, _ := root.Numbered()
	return !tree.UsesInput(parts, 0) && !slices.ContainsFunc(parts, func(p *messages.Part) bool {
		return p.Kind == messages.PartKind_PART_OR_ELSE || p.Evaluation != nil // a fallback receives the input, and an expression can read it
	})
}

// defineData adds the --data flag and its alias --input.
func defineData(cmd *cobra.Command, usage string) *string {
	flags := cmd.Flags()
	data := flags.String("data", "", usage)
	flags.StringVar(data, "input", "", usage)
	flags.Lookup("input").Hidden = true
	argv.Short(flags, "data", "d")
	return data
}

// inputValue returns the value of --data as JSON, or nil if the flag is not set.
func inputValue(c *cli.CLI, cmd *cobra.Command, data string) (*string, error) {
	if !cmd.Flag("data").Changed && !cmd.Flag("input").Changed {
		return nil, nil
	}
	if data == "-" {
		text, given, err := c.ReadStdin(cmd.Context())
		if err != nil {
			return nil, err
		}
		if !given {
			return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), "--data -", "no input on stdin")
		}
		data = text
	}
	value, err := c.ParseValue(data)
	return &value, err
}

// checkWorkflow validates a workflow on the network, and shows what would run.
func checkWorkflow(ctx context.Context, c *cli.CLI, request *messages.RunRequest) error {
	net, err := c.Connect()
	if err != nil {
		return err
	}
	request.Owner = c.User
	info, err := net.CheckWorkflow(ctx, request)
	if err != nil {
		return err
	}
	if c.Structured() {
		return c.WriteDocument(document.Object{{Name: "parts", Value: calls.PartDocuments(info.Parts)}})
	}
	fmt.Fprintln(c.Out, strings.Join(info.Lines, "\n"))
	c.Notef("dry run: all sockets exist and the arguments are valid; nothing was started")
	return nil
}

// runFlags adds the flags of flowcli run. The returned function submits a call with them, and prints its outcome.
func runFlags(c *cli.CLI, cmd *cobra.Command) func(context.Context, *messages.RunRequest) error {
	f := &calls.RunFlags{}
	f.Define(cmd)
	blobs.SaveFlag(c, cmd, blobs.SaveResultUsage)
	return func(ctx context.Context, request *messages.RunRequest) error { return calls.Send(ctx, c, request, f) }
}
