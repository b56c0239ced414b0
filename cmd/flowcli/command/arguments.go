// Package command has the rules for arguments, help topics and error hints that all commands share. It
// does not use the network or the terminal.
package command

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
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

// ArgumentsBetween bounds how many words stand without a flag.
func ArgumentsBetween(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < least {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing argument").WithHint("%s", UsageLine(cmd))
		}
		return NoArguments(cmd, args[min(most, len(args)):])
	}
}

// UsageLine is how a command is typed.
func UsageLine(cmd *cobra.Command) string {
	switch {
	case !cmd.HasParent():
		return cmd.Name() + " [OPTIONS] COMMAND …"
	case cmd.HasSubCommands() && !argv.TakesWord(cmd):
		return cmd.CommandPath() + " COMMAND …"
	}
	_, words, _ := strings.Cut(cmd.Use, " ")
	return strings.TrimSpace(cmd.CommandPath() + " [OPTIONS] " + words)
}

// ReadTokenFile returns the token in the file that --from-file names.
func ReadTokenFile(cmd *cobra.Command, path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), "--from-file", "%v", err)
	}
	token := strings.TrimSpace(string(text))
	if token == "" {
		return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), "--from-file", "the file %s is empty", path)
	}
	return token, nil
}

// CommandLine is a command as it was typed, without its flags.
func CommandLine(cmd *cobra.Command, args []string) string {
	line := cmd.CommandPath()
	for _, arg := range args {
		if arg == "" || arg[0] == '-' {
			break
		}
		line += " " + arg
	}
	return line
}

func FlagText(flags *pflag.FlagSet, name string) string { return flags.Lookup(name).Value.String() }
