package object

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

func TestPromptForUserReadsNameAndEmail(t *testing.T) {
	for typed, want := range map[string]string{
		"joe\njoe@example.org\npassword\n": "joe|joe@example.org|password\n",
		" joe \r\n\npassword\n":            "joe||password\n",
		"\nrest":                           "||rest",
		"":                                 "||",
	} {
		flags, in := pflag.NewFlagSet("", pflag.ContinueOnError), strings.NewReader(typed)
		name, email := flags.String("name", "", ""), flags.String("email", "", "")
		err := promptForUser(t.Context(), cli.New(cli.System{In: in, Err: io.Discard}), flags)
		if got := *name + "|" + *email + "|" + typed[len(typed)-in.Len():]; got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", typed, got, err, want)
		}
	}
}
