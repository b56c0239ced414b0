package root

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/view"
)

// writeHelp explains a command on stdout.
func writeHelp(c *cli.CLI, cmd *cobra.Command) {
	w := c.Out
	long := cmd.Long
	if long == "" {
		long = cmd.Short + "."
	}
	called := cmd.Root().Name()
	asCalled := func(text string) string { return strings.ReplaceAll(text, flowcli, called) }
	fmt.Fprintf(w, "%s\n\nUsage: %s\n", asCalled(long), command.UsageLine(cmd))
	if cmd.HasParent() && !cmd.Parent().HasParent() && len(cmd.Aliases) > 0 {
		fmt.Fprintf(w, "Aliases: %s\n", strings.Join(cmd.Aliases, ", "))
	}
	if cmd.Example != "" {
		fmt.Fprintf(w, "\nExamples:\n%s\n", indent(asCalled(cmd.Example)))
	}
	if !cmd.HasParent() {
		writeGroups(w, cmd, c.Columns())
	} else if children := visible(cmd); len(children) > 0 {
		fmt.Fprintf(w, "\nCommands:\n%s", view.Wrap(commandLines(children), c.Columns()))
	}
	for _, group := range flagGroups(cmd) {
		fmt.Fprintf(w, "\n%s:\n%s", group.title, view.Wrap(flagLines(group.flags), c.Columns()))
	}
	if cmd.HasParent() {
		fmt.Fprintf(w, "\nGlobal options: %s help --all\n", called)
		return
	}
	fmt.Fprintf(w, "\nExit codes:\n%s", view.Wrap(exitLines(), c.Columns()))
}

func writeGroups(w io.Writer, root *cobra.Command, columns int) {
	for _, group := range root.Groups() {
		children := slices.DeleteFunc(visible(root), func(c *cobra.Command) bool { return c.GroupID != group.ID })
		if group.ID != groupNouns {
			fmt.Fprintf(w, "\n%s:\n%s", group.Title, view.Wrap(commandLines(children), columns))
		}
	}
	var names []string
	for _, n := range nouns() {
		names = append(names, n.name)
	}
	fmt.Fprintf(w, "\nNouns:\n%s\n", strings.Join(view.WrapWords("  ", "  ", strings.Fields(strings.Join(names, ", ")), min(cmp.Or(columns, 80), 80)), "\n"))
}

func visible(cmd *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
}

func commandLines(commands []*cobra.Command) string {
	var b strings.Builder
	for _, cmd := range commands {
		fmt.Fprintf(&b, "  %-12s %s\n", cmd.Name(), cmd.Short)
	}
	return b.String()
}

// localFlags are a command's own flags, and those of the verbs before it.
func localFlags(cmd *cobra.Command) []*pflag.Flag {
	var list []*pflag.Flag
	see := func(f *pflag.Flag) {
		if !f.Hidden && !slices.Contains(list, f) {
			list = append(list, f)
		}
	}
	globals := cmd.Root().PersistentFlags()
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !cmd.HasParent() || globals.Lookup(f.Name) != f {
			see(f)
		}
	})
	for p := cmd; p != nil && (p.HasParent() || p == cmd); p = p.Parent() {
		p.PersistentFlags().VisitAll(see)
	}
	return list
}

// flagLines explains flags, a line each.
func flagLines(flags []*pflag.Flag) string {
	var names, usages []string
	width := 0
	for _, f := range flags {
		name := flagName(f)
		names, usages = append(names, name), append(usages, f.Usage)
		width = max(width, len([]rune(name)))
	}
	var b strings.Builder
	for i, name := range names {
		fmt.Fprintf(&b, "  %s%s  %s\n", name, strings.Repeat(" ", width-len([]rune(name))), usages[i])
	}
	return b.String()
}

// flagName is a flag in its short and long forms, with what it takes.
func flagName(f *pflag.Flag) string {
	var forms []string
	for _, s := range slices.Concat(argv.Shorts(f), f.Annotations[command.ListedShortKey]) {
		forms = append(forms, "-"+s)
	}
	name := strings.Join(append(forms, "--"+f.Name), ", ")
	if len(forms) == 0 {
		name = "    " + name
	}
	switch takes := argv.ValueName(f); {
	case argv.IsOptional(f):
		return name + " [" + takes + "]"
	case f.NoOptDefVal != "":
		return name
	default:
		return name + " " + takes
	}
}

func exitLines() string {
	var b strings.Builder
	for _, e := range exits {
		fmt.Fprintf(&b, "  %3d  %s\n", e.code, e.meaning)
	}
	return b.String()
}

func indent(text string) string {
	return "  " + strings.ReplaceAll(text, "\n", "\n  ")
}

// newHelp is the verb that explains others.
func newHelp(c *cli.CLI, root *cobra.Command) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:     "help [COMMAND…]",
		Short:   "Show help for a command",
		Example: "flowcli help add queue\nflowcli help --all\nflowcli help --all spawn",
		GroupID: groupOther,
		RunE: func(_ *cobra.Command, words []string) error {
			line, err := argv.Rewrite(root, words)
			if err != nil {
				return err
			}
			if all {
				writeHelp(c, line.Command)
			} else {
				writeBriefHelp(c, line.Command)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "show all commands and options, instead of the common ones")
	return cmd
}
