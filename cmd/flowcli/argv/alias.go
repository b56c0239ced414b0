package argv

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

const (
	aliasKey   = "flow_alias"   // the words of the command that an alias runs
	defaultKey = "flow_default" // the subcommand that runs if the line names none
)

// Alias returns a command that runs target, with target's flags, help and completion.
func Alias(name string, target *cobra.Command) *cobra.Command {
	_, words, _ := strings.Cut(target.CommandPath(), " ")
	return &cobra.Command{
		Use: name, Short: target.Short, Hidden: target.Hidden, Annotations: map[string]string{aliasKey: words},
		Run: func(*cobra.Command, []string) {}, // Rewrite replaces an alias, but cobra only completes runnable commands
	}
}

// IsAlias reports whether c was created by Alias.
func IsAlias(c *cobra.Command) bool { return c.Annotations[aliasKey] != "" }

// Default makes c run the named subcommand if the line names no other and does not ask for help.
func Default(c *cobra.Command, name string) {
	if c.Annotations == nil {
		c.Annotations = map[string]string{}
	}
	c.Annotations[defaultKey] = name
}

// Find returns the command at a path of words below from, or nil. It follows aliases.
func Find(from *cobra.Command, words ...string) *cobra.Command {
	if len(words) == 0 {
		return from
	}
	for _, c := range from.Commands() {
		// Testing the prefix first is much faster than Name, and each start makes thousands of searches.
		if named := strings.HasPrefix(c.Use, words[0]) && c.Name() == words[0]; !named && !c.HasAlias(words[0]) {
			continue
		}
		if IsAlias(c) {
			c = Find(c.Root(), strings.Fields(c.Annotations[aliasKey])...)
		}
		return Find(c, words[1:]...)
	}
	return nil
}

// usesDefault reports whether the current command has a default subcommand, and rest has only flags for it.
func (r *reader) usesDefault(rest []string) bool {
	return r.command.Annotations[defaultKey] != "" && (len(rest) == 0 || strings.HasPrefix(rest[0], "-")) &&
		!slices.ContainsFunc(rest, func(word string) bool { return word == "--help" || word == "-h" || Find(r.command, word) != nil })
}
