package command

import "github.com/spf13/pflag"

// The annotations of a flag that help reads.
const (
	topicKey       = "flow_topic"
	ListedShortKey = "flow_listed_short" // the short form of an alias, which help shows with this flag
)

const (
	GeneralOptions = "Options"                          // the topic of flags that have no other
	Unlisted       = "Aliases and flags without effect" // the topic that only the manual lists
)

// Topic puts flags into a group of the help. The name is empty, Unlisted or one of setting.Topics.
func Topic(flags *pflag.FlagSet, name string, longs ...string) {
	for _, long := range longs {
		if err := flags.SetAnnotation(long, topicKey, []string{name}); err != nil {
			panic(err) // the flag is not defined
		}
		flags.Lookup(long).Hidden = name == Unlisted
	}
}

// TopicOf returns the title of a flag's group.
func TopicOf(f *pflag.Flag) string {
	if name := f.Annotations[topicKey]; name != nil && name[0] != "" {
		return name[0]
	}
	return GeneralOptions
}
