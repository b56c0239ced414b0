package root

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages/setting"
)

type flagGroup struct {
	title string
	flags []*pflag.Flag
}

// flagGroups returns a command's flags by topic, without empty groups.
func flagGroups(cmd *cobra.Command) (groups []flagGroup) {
	all := localFlags(cmd)
	for _, title := range append([]string{command.GeneralOptions}, setting.Topics...) {
		if flags := slices.DeleteFunc(slices.Clone(all), func(f *pflag.Flag) bool { return command.TopicOf(f) != title }); len(flags) > 0 {
			groups = append(groups, flagGroup{title, flags})
		}
	}
	return groups
}
