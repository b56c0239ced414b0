package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/messages"
)

// NameUsage starts the help of a --name flag that a positional argument can replace.
const NameUsage = "name of the "

// NameFlags adds --name and --id, which select an object.
func NameFlags(cmd *cobra.Command, what string) {
	cmd.Flags().String("name", "", NameUsage+what)
	cmd.Flags().String("id", "", "ID of the "+what)
	argv.Short(cmd.Flags(), "name", "n")
}

// Named returns the name or ID from the positional argument, --name or --id.
func Named(cmd *cobra.Command, args []string) (string, error) {
	given := slices.Clone(args)
	for _, flag := range []string{"name", "id"} {
		if f := cmd.Flag(flag); f != nil && f.Value.String() != "" {
			given = append(given, f.Value.String())
		}
	}
	for i := range given {
		given[i] = ObjectName(given[i])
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

// ObjectName normalizes a name to NFC. Text from a file name or a PDF can contain decomposed letters.
func ObjectName(typed string) string { return norm.NFC.String(typed) }

// wordOf returns the placeholder of a command's first argument, such as "ID".
func wordOf(cmd *cobra.Command) string {
	if words := strings.Fields(cmd.Use); len(words) > 1 {
		return strings.Trim(words[1], "[]")
	}
	return "NAME"
}

// TakesID makes a command be about one thing that has no name: its id stands as
// a word, or behind --id.
func TakesID(cmd *cobra.Command, what string, run func(cmd *cobra.Command, id string) error) {
	cmd.Args = AtMostOne
	cmd.Flags().String("id", "", "ID of the "+what)
	argv.Short(cmd.Flags(), "id", "i")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id, err := Named(cmd, args)
		if err != nil {
			return err
		}
		return run(cmd, id)
	}
}
