package workflow

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/calls"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/tree"
)

func newEval(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "eval [EXPRESSION]",
		Short: "Evaluate a workflow expression and print the result as JSON",
		Long: `Evaluate a CEL expression as a workflow would, and print its result as JSON. Nothing is
stored.

With --run ID, the expression can read the input of that workflow and the results of its
named parts. Add --path to evaluate the expression at one part of the workflow. The variable
prev is then that part's incoming value, and item is the current element of the enclosing
map. With --run and no expression, the command prints the available variables.`,
		Example: `flowcli workflow eval 'input.prices.map(p, p * 2)' --data '{"prices": [3, 4]}'
flowcli workflow eval 'size(steps.orders)' --run last
flowcli workflow eval --template 'Order {{ item.id }}' --run last --path 1.0`,
		Args: command.AtMostOne,
	}
	run := cmd.Flags().String("run", "", `ID of a workflow whose input and results the expression can read, or "last" for your most recent one`)
	path := cmd.Flags().String("path", "", "with --run, take the variables \"prev\" and \"item\" from the workflow step at this path, such as 1.0")
	template := cmd.Flags().Bool("template", false, "treat EXPRESSION as a text template, and replace each {{ EXPR }} in it with its value")
	data := defineData(cmd, "value of the variables \"input\" and \"prev\" in the expression, as JSON, a Python literal or text; use '-' to read it from stdin")
	c.CompleteFlag(cmd, "run", cobra.NoFileCompletions)
	c.CompleteFlag(cmd, "path", cobra.NoFileCompletions)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		request := &messages.EvaluateRequest{Path: *path, ListVariables: len(args) == 0 || args[0] == ""}
		switch {
		case !request.ListVariables:
			request.Expression = args[0]
		case *run == "":
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing expression").WithHint("to list the variables of a workflow, pass --run ID")
		}
		if *template {
			request.Key = string(tree.KindTemplate)
		}
		input, err := inputValue(c, cmd, *data)
		if err == nil && *run != "" {
			request.Id, err = calls.Resolve(c, cmd, *run)
		}
		if err != nil {
			return err
		}
		if input != nil {
			request.Variables = map[string]string{tree.VarInput: *input, tree.VarPrev: *input}
		}
		return evaluate(cmd.Context(), c, request)
	}
	return cmd
}

func evaluate(ctx context.Context, c *cli.CLI, request *messages.EvaluateRequest) error {
	net, err := c.ConnectToRead()
	if err != nil {
		return err
	}
	response, err := rpc.Evaluate(ctx, net, request)
	for _, warning := range response.GetWarnings() {
		c.Notef("warning: %s", warning)
	}
	switch {
	case err != nil:
		return err
	case response.Error != "":
		return messages.Errorf(messages.Invalid, "", "", "%s",
			(&tree.ExpressionError{Field: "expression", Line: int(response.Line), Column: int(response.Column), Reason: response.Error}).Message())
	case !request.ListVariables:
		_, err = fmt.Fprintln(c.Out, response.Value)
		return err
	}
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(response.Variables)) {
		rows = append(rows, []string{name, cmp.Or(response.Variables[name], "(too large to show)")})
	}
	return c.WriteTable([]string{"Variable", "Value"}, rows)
}

func newConvert(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "convert FILE",
		Short: "Convert a workflow file between YAML and JSON",
		Long: `Print a workflow file as YAML, or as JSON with -o json. Use - to read the file from stdin.
Only the syntax is checked, and comments are dropped. The web UI's editor uses the same
conversion.`,
		Example: "flowcli workflow convert nightly.json\nflowcli workflow convert nightly.yaml -o json",
		Args:    command.AtMostOne,
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing workflow file")
		}
		text, err := readWorkflowFile(cmd.Context(), c, args[0])
		if err != nil {
			return err
		}
		asJSON, asYAML, err := tree.Convert(text)
		switch {
		case err != nil:
			return messages.Errorf(messages.Invalid, "convert workflow", args[0], "%v", err)
		case c.Structured():
			return c.WriteDocument(json.RawMessage(asJSON))
		}
		_, err = c.Out.Write(asYAML)
		return err
	}
	return cmd
}
