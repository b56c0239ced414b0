package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/literal"
	"github.com/elasticcode/flow/messages"
)

// ParseValue is the JSON text of what people typed. Who meant JSON and made a slip is told,
// since it is sent as text.
func (c *CLI) ParseValue(typed string) (string, error) {
	text, err := literal.Data(typed)
	if slip := literal.Slip(typed, text); err == nil && slip != "" {
		c.Notef("the value is not valid JSON or a Python literal, so it was sent as text: %s", slip)
	}
	return text, err
}

// ParseAnswer returns the JSON for an answer, which is one value or an object built from NAME=VALUE pairs.
func ParseAnswer(c *CLI, cmd *cobra.Command, words []string) (string, error) {
	var members []string
	given := map[string]bool{}
	for _, word := range words {
		name, typed, found := strings.Cut(word, "=")
		switch named := found && literal.IsIdentifier(name); {
		case !named && len(words) == 1:
			return c.ParseValue(word)
		case !named:
			return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), word, "an answer must be one argument, or several NAME=VALUE pairs").
				WithHint("quote values that contain spaces")
		case given[name]:
			return "", messages.Errorf(messages.Invalid, cmd.CommandPath(), name+"=", "the field is specified twice")
		}
		value, err := c.ParseValue(typed)
		if err != nil {
			return "", err
		}
		given[name], members = true, append(members, `"`+name+`":`+value) // an identifier needs no escapes
	}
	return "{" + strings.Join(members, ",") + "}", nil
}
