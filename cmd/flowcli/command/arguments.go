package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/messages"
)

// NoArguments rejects positional arguments.
func NoArguments(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0], "unexpected argument").
		WithHint("see %s --help", cmd.CommandPath())
}

// AtMostOne accepts up to one positional argument.
func AtMostOne(cmd *cobra.Command, args []string) error {
	if len(args) < 2 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[1], "too many arguments (expected at most one)").
		WithHint("see %s --help", cmd.CommandPath())
}

// OneAnd is AtMostOne with a custom hint, in which %s is the second argument.
func OneAnd(hint string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := AtMostOne(cmd, args); err != nil {
			return WithHint(err, fmt.Sprintf(hint, args[1]))
		}
		return nil
	}
}

// Incomplete returns the error for a missing subcommand.
func Incomplete(cmd *cobra.Command) error {
	var words []string
	for _, child := range cmd.Commands() {
		if !child.Hidden {
			words = append(words, child.Name())
		}
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing subcommand; choose one of: %s", strings.Join(words, ", ")).
		WithHint("see %s --help", cmd.CommandPath())
}

// Group returns a command that only has subcommands.
func Group(use, short, long string, children ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Long: long}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return Incomplete(cmd) }
	cmd.AddCommand(children...)
	return cmd
}
