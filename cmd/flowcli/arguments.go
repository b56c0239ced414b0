package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/messages"
)

// noArguments refuses words that no flag belongs to.
func noArguments(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[0], "unexpected argument").
		WithHint("see %s --help", cmd.CommandPath())
}

// atMostOne lets one word stand without a flag.
func atMostOne(cmd *cobra.Command, args []string) error {
	if len(args) < 2 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), args[1], "too many arguments (expected at most one)").
		WithHint("see %s --help", cmd.CommandPath())
}

// oneAnd is atMostOne with a hint of its own, in which %s is the second word.
func oneAnd(hint string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := atMostOne(cmd, args); err != nil {
			return hinted{err, fmt.Sprintf(hint, args[1])}
		}
		return nil
	}
}

// wordsBetween bounds how many words stand without a flag.
func wordsBetween(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < least {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing argument").WithHint("%s", usageLine(cmd))
		}
		return noArguments(cmd, args[min(most, len(args)):])
	}
}

// incomplete is the error for a verb that lacks the word behind it.
func incomplete(cmd *cobra.Command) error {
	var words []string
	for _, child := range cmd.Commands() {
		if !child.Hidden {
			words = append(words, child.Name())
		}
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing subcommand; choose one of: %s", strings.Join(words, ", ")).
		WithHint("see %s --help", cmd.CommandPath())
}

// meantName begins what --help says of a --name for which a plain word can stand.
const meantName = "name of the "

// nameFlags are the two ways to say which object is meant, beside a plain word.
func nameFlags(cmd *cobra.Command, what string) {
	cmd.Flags().String("name", "", meantName+what)
	cmd.Flags().String("id", "", "ID of the "+what)
	argv.Short(cmd.Flags(), "name", "n")
}

// named gives the object that is meant: by a word, --name or --id.
func named(cmd *cobra.Command, args []string) (string, error) {
	given := slices.Clone(args)
	for _, flag := range []string{"name", "id"} {
		if f := cmd.Flag(flag); f != nil && f.Value.String() != "" {
			given = append(given, f.Value.String())
		}
	}
	for i := range given {
		given[i] = objectName(given[i])
	}
	slices.Sort(given)
	given = slices.Compact(given)
	switch len(given) {
	case 0:
		return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "missing name or ID").
			WithHint("%s %s", cmd.CommandPath(), wordOf(cmd))
	case 1:
		return given[0], nil
	}
	return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), strings.Join(given, " and "), "specify only one name or ID")
}

// objectName is a name as it is typed on most keyboards: text that was copied from a
// file's name or a PDF may have letters in parts, which look the same and are not.
func objectName(typed string) string { return norm.NFC.String(typed) }

// wordOf is what a command's usage calls the word that says which one: "ID".
func wordOf(cmd *cobra.Command) string {
	if words := strings.Fields(cmd.Use); len(words) > 1 {
		return strings.Trim(words[1], "[]")
	}
	return "NAME"
}

// takesID makes a command be about one thing that has no name: its id stands as
// a word, or behind --id.
func takesID(cmd *cobra.Command, what string, run func(cmd *cobra.Command, id string) error) {
	cmd.Args = atMostOne
	cmd.Flags().String("id", "", "ID of the "+what)
	argv.Short(cmd.Flags(), "id", "i")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id, err := named(cmd, args)
		if err != nil {
			return err
		}
		return run(cmd, id)
	}
}

// takesCall makes a command be about one call. Its id follows from the key that it was
// given and its socket's partition, so those two name it as well.
func (c *cli) takesCall(cmd *cobra.Command, run func(cmd *cobra.Command, id string) error) {
	socket := cmd.Flags().String("socket", "", "look up the call on this socket by its idempotency key; pass the key instead of a call ID")
	argv.Short(cmd.Flags(), "socket", "s")
	c.completeFields(cmd)
	takesID(cmd, "call", func(cmd *cobra.Command, id string) error {
		if *socket != "" {
			net, err := c.connect()
			if err != nil {
				return err
			}
			found, err := net.Get(cmd.Context(), messages.Kind_KIND_SOCKET, *socket)
			if err != nil {
				return err
			}
			id, _ = callOfKey(cmd.Context(), net, found.Object, id) // the command reports a missing call
		}
		typed := id
		id, err := c.resolveCall(cmd, typed)
		if errors.Is(err, messages.Invalid) && !isShortID(typed) {
			_, hint := sentence(err)
			return hinted{err, fmt.Sprintf("%s; if this is an idempotency key that was set with --id, also specify the socket: %s %s -s SOCKET", hint, cmd.CommandPath(), typed)}
		}
		if err != nil {
			return err
		}
		return run(cmd, id)
	})
}

// shortName gives --name its short form.
func shortName(cmd *cobra.Command) { argv.Short(cmd.Flags(), "name", "n") }
