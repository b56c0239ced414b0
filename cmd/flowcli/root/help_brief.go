package root

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
)

// brief is the part of a long help page that a newcomer needs. "help --all" shows the whole page.
type brief struct {
	about, examples string
	commands        []briefGroup
	flags           []string
	omitted         string // what only the whole page has
}

type briefGroup struct {
	title string
	names []string
}

// briefs has the brief pages by command, without the program's name.
var briefs = map[string]brief{
	"": {
		about:    "Deploy functions to a Flow network (cluster), run them and inspect their calls.",
		examples: "flowcli init shop && cd shop\nflowcli dev\nflowcli run shop.add 2 3\nflowcli ls calls",
		commands: []briefGroup{
			{"Develop and deploy", []string{"init", "dev", "run", "spawn", "rollback"}},
			{"Inspect and repair", []string{"status", "ls", "logs", "explain", "rerun", "ui"}},
			{"Manage", []string{"add", "update", "delete", "login"}},
		},
		flags:   []string{"api", "help", "output", "version"},
		omitted: "All commands, options and exit codes",
	},
	" spawn": {
		about: `Deploy the last commit of a git repository, and print the sockets of its functions.
Run spawn again to update them. The old code serves until the new code is ready.

Without flags, spawn deploys the project in this directory. [tool.elasticcode] in
pyproject.toml, or "elasticcode" in package.json, selects the code.`,
		examples: "flowcli spawn\nflowcli spawn --env-file .env -w auto\nflowcli spawn -g https://example.org/me/shop --app 'shop.*.tasks'",
		flags:    []string{"app", "branch", "canary", "concurrency", "dry-run", "env", "env-file", "gitrepo", "memory", "name", "prune", "secrets"},
		omitted:  "All options",
	},
}

// writeBriefHelp prints a command's brief page, or its whole page if it has none.
func writeBriefHelp(c *cli.CLI, cmd *cobra.Command) {
	called := cmd.Root().Name()
	path := strings.TrimPrefix(cmd.CommandPath(), called)
	page, found := briefs[path]
	if !found {
		writeHelp(c, cmd)
		return
	}
	fmt.Fprintf(c.Out, "%s\n\nUsage: %s\n\nExamples:\n%s\n", page.about, command.UsageLine(cmd), indent(strings.ReplaceAll(page.examples, flowcli, called)))
	for _, group := range page.commands {
		var commands []*cobra.Command
		for _, name := range group.names {
			commands = append(commands, argv.Find(cmd, name))
		}
		fmt.Fprintf(c.Out, "\n%s:\n%s", group.title, view.Wrap(commandLines(commands), c.Columns()))
	}
	flags := slices.DeleteFunc(localFlags(cmd), func(f *pflag.Flag) bool { return !slices.Contains(page.flags, f.Name) })
	fmt.Fprintf(c.Out, "\nOptions:\n%s\n%s: %s help --all%s\n", view.Wrap(flagLines(flags), c.Columns()), page.omitted, called, path)
}
