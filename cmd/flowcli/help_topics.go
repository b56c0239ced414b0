package main

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/messages/setting"
)

// The annotations of a flag that help reads.
const (
	topicKey       = "flow_topic"
	listedShortKey = "flow_listed_short" // the short form of an alias, which help shows with this flag
)

const (
	generalOptions = "Options"                          // the topic of flags that have no other
	unlisted       = "Aliases and flags without effect" // the topic that only the manual lists
)

// topic puts flags into a group of the help. The name is empty, unlisted or one of setting.Topics.
func topic(flags *pflag.FlagSet, name string, longs ...string) {
	for _, long := range longs {
		if err := flags.SetAnnotation(long, topicKey, []string{name}); err != nil {
			panic(err) // the flag is not defined
		}
		flags.Lookup(long).Hidden = name == unlisted
	}
}

func topicOf(f *pflag.Flag) string {
	if name := f.Annotations[topicKey]; name != nil && name[0] != "" {
		return name[0]
	}
	return generalOptions
}

type flagGroup struct {
	title string
	flags []*pflag.Flag
}

// flagGroups returns a command's flags by topic, without empty groups.
func flagGroups(cmd *cobra.Command) (groups []flagGroup) {
	all := localFlags(cmd)
	for _, title := range append([]string{generalOptions}, setting.Topics...) {
		if flags := slices.DeleteFunc(slices.Clone(all), func(f *pflag.Flag) bool { return topicOf(f) != title }); len(flags) > 0 {
			groups = append(groups, flagGroup{title, flags})
		}
	}
	return groups
}
