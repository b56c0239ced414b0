package root

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/argv"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/kinds"
	"github.com/elasticcode/flow/cmd/flowcli/command"
)

// manual is where the command line is documented.
var manual = filepath.Join("..", "..", "..", "docs", "reference", "cli.md")

// TestDocs keeps the manual the same as the commands. With -update it is
// written anew.
func TestDocs(t *testing.T) {
	want := writeManual(newRoot(cli.New(cli.System{})))
	if *update {
		if err := os.WriteFile(manual, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(manual)
	if err != nil || string(got) != want {
		t.Errorf("docs/reference/cli.md is not what the commands say (%v): tools/go test ./cmd/flowcli/root -run Docs -update", err)
	}
}

func writeManual(root *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# flowcli\n\n%s\n\n", root.Long)
	b.WriteString("This page is generated from flowcli's help. To update it, run\n`tools/go test ./cmd/flowcli/root -run Docs -update`.\n\n")
	fmt.Fprintf(&b, "```\n%s\n```\n\n", command.UsageLine(root))
	fmt.Fprintf(&b, "## Global options\n\n```\n%s```\n\n", flagLines(localFlags(root)))
	b.WriteString("## Exit codes\n\n| Code | Meaning |\n|---|---|\n")
	for _, e := range exits {
		fmt.Fprintf(&b, "| %d | %s |\n", e.code, e.meaning)
	}
	writeGrammar(&b, root)
	b.WriteString(conventions)
	b.WriteString("\n## Commands\n")
	for _, cmd := range everyCommand(root) {
		writeManualOf(&b, cmd)
	}
	b.WriteString("\n## Unsupported operations\n\nThese commands print what to do instead, and exit with code 2.\n\n| Command | What to do instead |\n|---|---|\n")
	for _, t := range kinds.All() {
		for _, row := range [][2]string{{"add", t.NotAdded}, {"update", t.NotUpdated}, {"delete", t.NotDeleted}} {
			if verb, instead := row[0], row[1]; instead != "" {
				fmt.Fprintf(&b, "| `%s %s` | %s |\n", verb, t.Name, instead)
			}
		}
	}
	b.WriteString("\n## pyfi commands\n\nflowcli also accepts these pyfi commands. [pyfi's command line](pyfi.md) lists what differs.\n\n")
	b.WriteString("- `--config`, `db init` and `db migrate` print that they are not needed, and exit with code 0.\n")
	b.WriteString("- `web` and `api` print the addresses of the node's web UI and API.\n")
	b.WriteString("- In a terminal, `agent start` starts a node, unless one is already running on this machine.\n")
	b.WriteString("- `worker` lists workers. `scheduler` has the subcommands `ls`, `add`, `update` and `delete`.\n")
	b.WriteString("- `db json` prints all objects.\n")
	b.WriteString("- `db drop --yes NETWORK` and `db rebuild --yes NETWORK` delete all objects except nodes, users,\n  roles and the secrets that the network uses. Completed calls remain until their retention\n")
	b.WriteString("  expires. You need permission to delete each object, and flowcli also checks for `DB_DROP`.\n")
	return b.String()
}

func writeGrammar(b *strings.Builder, root *cobra.Command) {
	b.WriteString("\n## Nouns and verbs\n\n`flowcli NOUN VERB` and `flowcli VERB NOUN` run the command in this table, with its flags. A plural\n" +
		"noun without a verb lists, as in `flowcli failures`. A dash means that flowcli prints what to do\ninstead.\n\n" +
		"| Noun | `list` | `show` | `create` | `update` | `delete` | More verbs after the noun |\n|---|---|---|---|---|---|---|\n")
	for _, n := range nouns() {
		fmt.Fprintf(b, "| %s |", strings.Join(slices.Concat([]string{n.name}, strings.Fields(n.synonyms)), ", "))
		for _, v := range verbs {
			if target := argv.Find(root, v.beforeNoun, n.plural); target.Hidden {
				b.WriteString(" - |")
			} else {
				fmt.Fprintf(b, " `%s` |", strings.TrimPrefix(target.CommandPath(), flowcli+" "))
			}
		}
		var more []string
		for _, cmd := range visible(argv.Find(root, n.plural)) {
			if !slices.ContainsFunc(verbs, func(v verb) bool { return slices.Contains(v.afterNoun, cmd.Name()) }) {
				more = append(more, cmd.Name())
			}
		}
		fmt.Fprintf(b, " %s |\n", strings.Join(more, ", "))
	}
	b.WriteString("\nThere are two exceptions. `task show` shows a call, so use `describe task` for a task. `backup WORD`\n" +
		"writes a file, so put verbs after the plural: `backups list DIR`.\n")
}

var conventions = strings.ReplaceAll(`
## Call IDs

Wherever a command takes a call ID, you can pass any of these:

| Form | Example |
|---|---|
| The full ID | '01a2b13d-4c5e-7001-8f00-a5b670bd0001' |
| The short ID that tables show, which is the first and last group of digits | '01a2b13d-a5b670bd0001' |
| A unique prefix of eight or more digits | '01a2b13d-4c5e' |
| The first four and last eight digits, for the newest 100,000 calls | '01a2…70bd0001' |

Calls that were created in the same minute often share their first group. If an ID is ambiguous,
flowcli lists the candidates and exits with code 2.

## Output formats

| '-o' | Output |
|---|---|
| 'table' | The default on a terminal: aligned columns, short IDs and relative times. Less important columns are dropped to fit. |
| 'wide' | On a terminal, all columns, with full IDs and times. In a pipe, the same as 'classic'. |
| 'classic' | The default in a pipe: boxed tables, and 'ID:NAME:TIME' for a changed object. |
| 'name' | The name or ID of each row, one per line. |
| 'tsv' | The columns of 'csv', separated by tabs, without a header. Tabs, line breaks and backslashes are escaped. |
| 'csv' | A header and one row per line. |
| 'json', 'yaml' | One document. |
| 'jsonl' | One JSON document per row. |

'name', 'tsv', 'csv' and 'jsonl' print all rows of a list, unless you pass '--limit' or '--rows'.
The 'table' format may change between releases, so use another format in scripts.
`, "'", "`")

func writeManualOf(b *strings.Builder, cmd *cobra.Command) {
	fmt.Fprintf(b, "\n### %s\n\n", cmd.CommandPath())
	long := cmd.Long
	if long == "" {
		long = cmd.Short + "."
	}
	fmt.Fprintf(b, "%s\n\n```\n%s\n", fenceIndented(long), command.UsageLine(cmd))
	for _, group := range flagGroups(cmd) {
		if group.title != command.GeneralOptions {
			fmt.Fprintf(b, "\n%s:", group.title)
		}
		fmt.Fprintf(b, "\n%s", flagLines(group.flags))
	}
	var hidden []*pflag.Flag
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if command.TopicOf(f) == command.Unlisted {
			hidden = append(hidden, f)
		}
	})
	if len(hidden) > 0 {
		fmt.Fprintf(b, "\n%s:\n%s", command.Unlisted, flagLines(hidden))
	}
	b.WriteString("```\n")
	if !cmd.Parent().HasParent() && len(cmd.Aliases) > 0 {
		fmt.Fprintf(b, "\nAliases: `%s`\n", strings.Join(cmd.Aliases, "`, `"))
	}
	if cmd.Example != "" {
		fmt.Fprintf(b, "\n```bash\n%s\n```\n", cmd.Example)
	}
}

// fenceIndented turns the indented paragraphs of a help text into code blocks, because Markdown
// would join their lines.
func fenceIndented(help string) string {
	paragraphs := strings.Split(help, "\n\n")
	for i, paragraph := range paragraphs {
		if strings.HasPrefix(paragraph, "  ") {
			paragraphs[i] = "```text" + strings.ReplaceAll("\n"+paragraph, "\n  ", "\n") + "\n```"
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// everyCommand are all commands that help shows, parents before children.
func everyCommand(root *cobra.Command) []*cobra.Command {
	var list []*cobra.Command
	for _, cmd := range slices.Clone(root.Commands()) {
		if !cmd.Hidden && !argv.IsAlias(cmd) && cmd.GroupID != groupNouns {
			list = append(append(list, cmd), everyCommand(cmd)...)
		}
	}
	return list
}
