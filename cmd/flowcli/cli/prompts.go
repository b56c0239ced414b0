package cli

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/elasticcode/flow/messages"
)

// Confirm asks, when a person sits there; without one, --yes must be given.
func (c *CLI) Confirm(cmd *cobra.Command, yes bool, warning string) error {
	if yes {
		return nil
	}
	if !IsTerminal(c.In) {
		return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "cannot ask for confirmation because stdin is not a terminal").WithHint("pass --yes")
	}
	fmt.Fprint(c.Err, warning+" Continue? [y/N] ")
	line, err := bufio.NewReader(Interruptible{cmd.Context(), c.In}).ReadString('\n')
	if word := strings.ToLower(strings.TrimSpace(line)); err == nil && (word == "y" || word == "yes") {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "cancelled; nothing was changed")
}

// ReadSecret prompts for a value without echo, or reads it from piped stdin.
func (c *CLI) ReadSecret(ctx context.Context, prompt string) (string, error) {
	if file, ok := c.In.(*os.File); ok && IsTerminal(c.In) {
		fmt.Fprint(c.Err, prompt)
		text, err := term.ReadPassword(int(file.Fd()))
		fmt.Fprintln(c.Err)
		return string(text), err
	}
	text, given, err := c.ReadStdin(ctx)
	if err == nil && !given {
		err = messages.Errorf(messages.Invalid, "read "+strings.ToLower(strings.TrimSuffix(prompt, ": ")), "", "stdin is empty and is not a terminal; pipe the value in, or run the command in a terminal")
	}
	return strings.TrimSpace(text), err
}
