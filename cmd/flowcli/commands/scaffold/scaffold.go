// Package scaffold implements flowcli init, which creates a project or adds Flow's settings to one.
package scaffold

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

const op = "create project"

// edition is the newest edition.
const edition = "3"

// New returns the command init.
func New(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init [DIRECTORY]",
		Short: "Create a project with a task, an actor, a durable function and a test",
		Long: `Create a project with a task, an actor, a durable function and a test, and print the next
commands. DIRECTORY defaults to the current directory, and gives the project its name.

In an existing project, init only adds Flow's settings to pyproject.toml or package.json.
They select the newest edition. It never overwrites a file, or changes existing settings.`,
		Example: "flowcli init shop\nflowcli init shop --language typescript",
		Args:    command.AtMostOne,
	}
	chosen := cmd.Flags().String("language", "", "python, typescript or go (default the language of the existing project, or python)")
	c.CompleteFlag(cmd, "language", cobra.FixedCompletions([]string{python, typeScript, golang}, cobra.ShellCompDirectiveNoFileComp))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		done, err := initialize(cmd.Context(), cmp.Or(append(args, ".")...), *chosen)
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(document.Object{{Name: "files", Value: append([]string{}, done.files...)}})
		}
		for _, file := range done.files {
			fmt.Fprintln(c.Out, file)
		}
		c.Notef("\n%s", done.next)
		return nil
	}
	return cmd
}

// outcome describes what init has done.
type outcome struct {
	files []string // that were created or extended
	next  string   // instructions for the user
}

func initialize(ctx context.Context, dir, chosen string) (done outcome, err error) {
	at := slices.IndexFunc(languages, func(l language) bool { return l.name == chosen })
	if chosen == "" {
		at = detect(dir)
	} else if at < 0 {
		return done, messages.Errorf(messages.Invalid, op, "--language "+chosen, "must be python, typescript or go")
	}
	l := languages[at]
	if l.hasManifest(dir) || l.hasCode(dir) {
		done, err = l.addSettings(dir)
	} else {
		done, err = l.create(ctx, dir)
	}
	if err != nil {
		return done, messages.Errorf(messages.Invalid, op, dir, "%v", err)
	}
	done.next = l.forPackageManager(dir, done.next)
	if filepath.Clean(dir) != "." {
		done.next = strings.Replace(done.next, "\n  ", "\n  cd "+view.ShellWord(dir)+"\n  ", 1)
	}
	return done, nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
