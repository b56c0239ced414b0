package root

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// verb is one of the standard verbs that every noun has.
type verb struct {
	afterNoun  []string // spellings in NOUN VERB; the first is the main one
	beforeNoun string   // the top-level command in VERB NOUN
	command    func(noun) string
}

var verbs = []verb{
	{[]string{"list", "ls", "get"}, "ls", func(n noun) string { return n.list }},
	{[]string{"show", "describe"}, "describe", func(n noun) string { return n.show }},
	{[]string{"create", "add"}, "add", func(n noun) string { return n.create }},
	{[]string{"update"}, "update", func(n noun) string { return n.update }},
	{[]string{"delete", "rm"}, "delete", func(n noun) string { return n.delete }},
}

// spellings returns all words for a noun, starting with its singular and plural.
func (n noun) spellings() []string {
	return slices.Compact(append([]string{n.name, n.plural}, strings.Fields(n.synonyms)...))
}

// addGrammar adds NOUN VERB and VERB NOUN as aliases of the existing commands. It never replaces a
// command, so an existing spelling keeps its meaning.
func addGrammar(c *cli.CLI, root *cobra.Command) {
	for _, n := range nouns() {
		var own []*cobra.Command // the subcommands that the noun already has, such as `proc restart`
		for _, word := range n.spellings() {
			if cmd := argv.Find(root, word); cmd != nil {
				own = append(own, visible(cmd)...)
			}
		}
		var groups []*cobra.Command
		for _, word := range n.spellings() {
			if group := groupFor(root, n, word); group != nil {
				groups = append(groups, group)
			}
		}
		for _, v := range verbs {
			first := argv.Find(root, v.beforeNoun)
			if v.command(n) == "" {
				first.AddCommand(unsupported(n.name, n, v))
			}
			target := argv.Find(root, strings.Fields(cmp.Or(v.command(n), v.beforeNoun+" "+n.name))...)
			short := target.Short
			if v.beforeNoun == "describe" && n.show == n.list {
				short = "Show one " + n.name
			}
			addAlias(first, target, short, n.spellings()...)
			for _, group := range groups {
				addAlias(group, target, short, v.afterNoun...)
			}
		}
		for _, group := range groups {
			for _, cmd := range own {
				addAlias(group, cmd, cmd.Short, cmd.Name())
			}
			for _, word := range slices.Sorted(maps.Keys(n.more)) {
				target := argv.Find(root, strings.Fields(n.more[word])...)
				addAlias(group, target, target.Short, word)
			}
		}
		if n.list != "" {
			addListFlags(c, argv.Find(root, strings.Fields(n.list)...))
			addListFlags(c, argv.Find(groups[0], "ls"))
		}
	}
}

// groupFor returns the top-level command for one spelling of a noun, and creates it if necessary. It
// returns nil if a verb there would be ambiguous: `flowcli backup list` writes a file named list.
func groupFor(root *cobra.Command, n noun, word string) *cobra.Command {
	if group := argv.Find(root, word); group != nil {
		if argv.TakesWord(group) && group.ValidateArgs([]string{"list"}) == nil {
			return nil
		}
		return group
	}
	group := command.Group(word, "Manage "+n.plural, "")
	group.GroupID, group.Hidden = groupNouns, word != n.name
	if word == n.plural {
		argv.Default(group, "list")
	}
	root.AddCommand(group)
	return group
}

// addAlias makes the words that parent does not have yet run target.
func addAlias(parent, target *cobra.Command, short string, words ...string) {
	var free []string
	for _, word := range words {
		if argv.Find(parent, word) == nil {
			free = append(free, word)
		}
	}
	if len(free) > 0 {
		alias := argv.Alias(free[0], target)
		alias.Short, alias.Aliases = short, free[1:]
		alias.Hidden = alias.Hidden || len(free) < len(words) // help lists the existing spelling
		parent.AddCommand(alias)
	}
}

// unsupported returns a command that explains why a noun lacks a verb.
func unsupported(name string, n noun, v verb) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: "This command is not supported; run it to see what to use instead", Hidden: true, DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "%s is not supported for %s", v.afterNoun[0], n.plural).WithHint("%s", n.instead)
		},
	}
}
