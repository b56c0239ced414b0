package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/internal/yamlpaste"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

// newWorkflow returns the command that runs and manages workflows.
func newWorkflow(c *cli) *cobra.Command {
	cmd := verbOf("workflow", "Run and manage workflows",
		`Run and manage workflows. A workflow is a tree of tasks. The nodes run it, so it continues
after flowcli exits. A durable function is a workflow written as ordinary code. The commands
below also work on calls of durable functions, except for "run", "save", "rm", "eval" and
"convert".

Define a workflow as a tree of parts in a YAML or JSON file. In a pipeline, each part
receives the result of the previous part.

  SOCKET, or run: SOCKET    run one call (options: args, named, input, spread, priority)
  pipeline: [PART…]         run parts in sequence
  parallel: [PART…]         run parts concurrently and return a list of their results
  map: PART                 run a part for each element of a list (option: over)
  funnel: [PART…]           run parts concurrently and pass their results to "target"
  segment: SOCKET           run one call for each entry in "tuples", in groups of "size"
  sleep: TIME               wait for a duration such as 90s or 3d, then forward the input
  event: NAME               wait for an answer ("gives" selects input, answer or both)
  switch: [{if, then}…]     run the first branch whose condition is true (option: else)
  value: EXPR               return the result of an expression
  filter: EXPR              return the elements of a list for which an expression is true
  template: TEXT            return a text in which each {{ EXPR }} is replaced

Expressions are written in CEL. They can read input, prev, item, run.id and steps.NAME.
A step computes named arguments in "with", and a map can compute its list in "over".

Other options:

  any part      name, timeout, or_else (a fallback part that runs if the part fails)
  top level     on_error (a tree that runs if the workflow fails), data (the default input)
  lists         concurrency, errors (stop, finish or collect)
  steps         retries, retry_delay, timelimit, no_retry`,
		newWorkflowRun(c), newWorkflowLs(c), newWorkflowShow(c), newWorkflowCancel(c), newWorkflowPause(c), newWorkflowResume(c), newWorkflowAnswer(c), newWorkflowRerun(c),
		newWorkflowUpgrade(c), newWorkflowSave(c), newWorkflowRm(c), newWorkflowEval(c), newWorkflowConvert(c))
	for _, below := range cmd.Commands() {
		if below.ValidArgsFunction == nil && strings.Contains(below.Use, "ID") { // complete "last" instead of file names
			below.ValidArgsFunction = func(_ *cobra.Command, before []string, _ string) ([]string, cobra.ShellCompDirective) {
				if len(before) > 0 {
					return nil, cobra.ShellCompDirectiveNoFileComp
				}
				return []string{theLast}, cobra.ShellCompDirectiveNoFileComp
			}
		}
	}
	argv.Guess(cmd, "did you mean flowcli workflow show?", "status", "tree")
	argv.Guess(cmd, "use flowcli approve ID or flowcli reject ID", "refuse", "signal")
	argv.Guess(cmd, "use flowcli workflow cancel ID to cancel a workflow, or flowcli workflow pause ID to pause it", "stop", "kill", "abort")
	argv.Guess(cmd, "to wait for a workflow, run: flowcli task result ID", "wait", "result")
	argv.Guess(cmd, "did you mean flowcli workflow run?", "start", "submit", "trigger")
	argv.Guess(cmd, "did you mean flowcli workflow rerun?", "restart")
	argv.Guess(cmd, "to check a workflow, run: flowcli workflow run FILE --dry-run", "check", "validate", "lint")
	return cmd
}

func newWorkflowRun(c *cli) *cobra.Command {
	f := &callFlags{}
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
		Args: oneAnd("pass the input with --data %[1]s, or the lines of a file with --lines %[1]s"),
	}
	f.define(cmd)
	cmd.Flags().StringVar(&f.id, "key", "", "alias for --id")
	dry := cmd.Flags().Bool("dry-run", false, "check sockets, arguments and permissions, and print the tree without running it")
	data := defineData(cmd, "workflow input, as JSON, a Python literal or text; use '-' to read it from stdin")
	lines := cmd.Flags().String("lines", "", "read this file, and pass its non-empty lines to the workflow as a list of strings; use '-' for stdin")
	c.saveFlag(cmd, saveResult)
	_ = cmd.MarkFlagFilename("lines") // fails only for unknown flags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing workflow file").WithHint("for the file format, see flowcli workflow --help")
		}
		text, err := c.readTree(cmd.Context(), args[0])
		saved := errors.Is(err, messages.NotFound) && !isTreeFile(args[0])
		if saved {
			text, err = c.savedTree(cmd.Context(), args[0])
			if errors.Is(err, messages.NotFound) {
				return withFileHint(messages.Errorf(messages.NotFound, "run workflow", args[0], "no such file or saved workflow").
					WithHint("list saved workflows with flowcli workflow ls --saved; if you are allowed to run the workflow but not to view it, use: flowcli run %s", args[0]), args[0])
			}
		}
		if err != nil {
			return err
		}
		request := &messages.RunRequest{Workflow: text}
		if request.Data, err = c.inputValue(cmd, *data); err != nil {
			return err
		}
		if cmd.Flag("lines").Changed {
			if request.Data != nil {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--lines", "this flag cannot be used with --data")
			}
			if *lines == "-" && (args[0] == "-" || c.in == nil || isTerminal(c.in)) {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "--lines -", "no input on stdin")
			}
			list, err := c.linesOf(cmd.Context(), *lines)
			if err != nil {
				return err
			}
			request.Data = &list
		}
		if request.Data != nil && ignoresInput(text) {
			c.notef("%s the input is unused, because the workflow's first part sets its own input (over, tuples or input: false)", c.paint(c.err, yellow, "Warning:"))
		}
		if *dry {
			return c.checkWorkflow(cmd.Context(), request)
		}
		if saved { // run it through its socket, so that the socket's limits and plugs apply
			comes := request.Data
			if request = (&messages.RunRequest{Socket: objectName(args[0])}); comes != nil {
				request.Positional = []string{*comes}
			}
		}
		return c.call(cmd.Context(), request, f)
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

var treeEndings = []string{".yaml", ".yml", ".json"}

func isTreeFile(name string) bool { return slices.Contains(treeEndings, filepath.Ext(name)) }

// withFileHint adds a hint to a missing-file error if the file exists with another extension.
func withFileHint(missing error, file string) error {
	stem := file
	if isTreeFile(file) {
		stem = strings.TrimSuffix(file, filepath.Ext(file))
	}
	for _, ending := range treeEndings {
		if stem+ending != file && isLocalFile(stem+ending) {
			return hinted{missing, "did you mean " + stem + ending + "?"}
		}
	}
	return missing
}

func isLocalFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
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
func (c *cli) inputValue(cmd *cobra.Command, data string) (*string, error) {
	if !cmd.Flag("data").Changed && !cmd.Flag("input").Changed {
		return nil, nil
	}
	if data == "-" {
		text, given, err := c.stdin(cmd.Context())
		if err != nil {
			return nil, err
		}
		if !given {
			return nil, messages.Errorf(messages.Invalid, cmd.CommandPath(), "--data -", "no input on stdin")
		}
		data = text
	}
	value, err := c.value(data)
	return &value, err
}

const opReadWorkflow = "read workflow"

// readWorkflowFile returns the text of a file, or of stdin if file is "-".
func (c *cli) readWorkflowFile(ctx context.Context, file string) ([]byte, error) {
	from := c.in
	if file != "-" {
		opened, err := os.Open(file)
		if err != nil {
			return nil, withFileHint(messages.Errorf(messages.NotFound, opReadWorkflow, file, "%v", errors.Unwrap(err)), file)
		}
		defer opened.Close()
		from = opened
	}
	if from == nil {
		return nil, messages.Errorf(messages.Invalid, opReadWorkflow, file, "stdin is not available")
	}
	text, err := io.ReadAll(io.LimitReader(interruptible{ctx, from}, tree.MaxBytes+1))
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, opReadWorkflow, file, "%v", err)
	}
	return text, nil
}

// readTree reads a workflow file and returns it as JSON. An unnamed workflow gets the file's name.
func (c *cli) readTree(ctx context.Context, file string) (string, error) {
	text, err := c.readWorkflowFile(ctx, file)
	if err != nil {
		return "", err
	}
	root, err := tree.ReadYAML(text)
	if err != nil {
		if cause := yamlpaste.Cause(string(text), err, func(text string) error { _, err := tree.ReadYAML([]byte(text)); return err }); cause != nil {
			err = cause
		}
		return "", messages.Errorf(messages.Invalid, opReadWorkflow, file, "%v", err).WithHint("%s", treeHint(text))
	}
	if root.Name == "" && file != "-" {
		name := filepath.Base(file)
		root.Name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	document, err := root.MarshalJSON()
	return string(document), err
}

// treeHint returns the hint for an invalid workflow file. The YAML parser's errors do not explain a
// wrong encoding.
func treeHint(text []byte) string {
	if !utf8.Valid(text) && !bytes.Contains(text, []byte{0}) { // UTF-16 is supported
		return "save the file as UTF-8"
	}
	return "for the file format, see flowcli workflow --help"
}

func newWorkflowLs(c *cli) *cobra.Command {
	f := &callsFlags{page: 1, workflows: true}
	cmd := &cobra.Command{
		Use:   "ls [NAME]",
		Short: "List workflows, or the runs of a named workflow, newest first",
		Long: `List workflows, or the runs of a named workflow, newest first. Calls of durable
functions are also listed, with the function's socket as the workflow name.

--waiting, -i, -o jsonl and --csv list all workflows, unless you pass --page or --rows.
Otherwise, table, JSON and YAML output show one page and indicate whether there are more.`,
		Example: "flowcli workflow ls\nflowcli workflow ls nightly --state failed\nflowcli workflow ls --waiting\nflowcli workflow ls --saved",
		Args:    atMostOne,
	}
	flags := cmd.Flags()
	waiting := flags.Bool("waiting", false, "list only workflows that are waiting for an answer, and show the event")
	stalled := flags.Bool("stalled", false, "list all durable calls that are stalled and cannot continue, and show the reason")
	saved := flags.Bool("saved", false, "list saved workflows")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.name = objectName(firstOf(args...))
		if *saved && f.name != "" {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), f.name, "--saved lists all saved workflows, so it cannot be used with a name").WithHint("flowcli workflow show %s", f.name)
		}
		if *saved {
			return c.listSaved(cmd.Context())
		}
		if *stalled {
			return c.listStalled(cmd.Context(), f)
		}
		f.whole = !cmd.Flag("page").Changed && !cmd.Flag("rows").Changed
		return c.listWorkflows(cmd.Context(), f, *waiting)
	}
	flags.StringVar(&f.id, "id", "", "filter by workflow ID; without a value, print only IDs")
	argv.Optional(flags, "id", show)
	flags.IntVar(&f.page, "page", 1, "page number")
	flags.IntVar(&f.rows, "rows", defaultRows, "rows per page, up to 1000, or up to 100 for JSON and YAML")
	flags.BoolVar(&f.unfinished, "unfinished", false, "list only workflows that have not completed")
	flags.StringSliceVar(&f.states, "state", nil, "filter by state")
	for long, short := range map[string]string{"id": "i", "page": "p", "rows": "r", "unfinished": "u"} {
		argv.Short(flags, long, short)
	}
	c.register(cmd, "state", cobra.FixedCompletions([]string{"finished", "failed", "cancelled"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func newWorkflowCancel(c *cli) *cobra.Command {
	cmd := newTaskCancel(c)
	cmd.Short = "Cancel a workflow and its running steps"
	cmd.Example = "flowcli workflow cancel 0193a1b2-c3d4-7001-8f00-0123456789ab"
	return cmd
}
