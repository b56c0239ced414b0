package flagvalue

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Once makes it an error to repeat some of a command's flags. Otherwise the last value would win.
func Once(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		f := cmd.Flags().Lookup(name)
		f.Value = once{f.Value, f}
	}
}

type once struct {
	pflag.Value
	flag *pflag.Flag
}

func (v once) Set(s string) error {
	if v.flag.Changed {
		return errors.New("this flag cannot be repeated; run the command once for each value")
	}
	return v.Value.Set(s)
}
