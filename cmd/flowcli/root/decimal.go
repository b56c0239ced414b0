package root

import (
	"regexp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
)

// decimalValue is an integer flag that reads 010 as ten. pflag would read it as octal.
type decimalValue struct{ pflag.Value }

var leadingZeros = regexp.MustCompile(`^([-+]?)0+([0-9])`)

func (v decimalValue) Set(text string) error {
	return v.Value.Set(leadingZeros.ReplaceAllString(text, "$1$2"))
}

// readDecimal makes the integer flags of a command and its subcommands decimal.
func readDecimal(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch f.Value.Type() {
		case "int", "int32", "int64", "uint32", "uint64":
			f.Value = decimalValue{f.Value}
		}
	})
	for _, child := range cmd.Commands() {
		if !argv.IsAlias(child) { // an alias has no flags
			readDecimal(child)
		}
	}
}
