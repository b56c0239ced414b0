package root

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/bash"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/table"
	"github.com/elasticcode/flow/messages"
)

// suggestion is a possible completion of the word at the cursor.
type suggestion struct{ word, about string }

// newSuggest returns the command that the completion scripts call. Its first line of output states whether
// file names are also valid. Each further line is a suggestion.
func newSuggest(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use: "__suggest", Short: "Return suggestions to a shell completion script", Hidden: true, DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "this command is only for shell completion scripts").WithHint("flowcli completion --help")
			}
			ask, how := cobra.ShellCompRequestCmd, args[0]
			args = args[1:]
			if args[0] == "--no-descriptions" {
				ask, args = cobra.ShellCompNoDescRequestCmd, args[1:]
			}
			if how == "bash" {
				return suggestToBash(cmd.Context(), c, ask, args)
			}
			list, files := suggestions(cmd.Context(), c, ask, args)
			lines := []string{filesToo(files)}
			for _, s := range list {
				lines = append(lines, strings.TrimSuffix(s.word+"\t"+s.about, "\t"))
			}
			_, err := fmt.Fprintln(c.Out, strings.Join(lines, "\n"))
			return err
		},
	}
}

func filesToo(files bool) string {
	if files {
		return "files"
	}
	return "nofiles"
}

// suggestions returns the completions for the last word.
func suggestions(ctx context.Context, c *cli.CLI, ask string, words []string) (list []suggestion, files bool) {
	var answer bytes.Buffer
	w := c.System
	w.Out, w.Err, w.Quotes = &answer, io.Discard, true
	Run(ctx, append([]string{ask}, words...), w)
	lines := strings.Split(strings.TrimSpace(answer.String()), "\n")
	directive, _ := strconv.Atoi(strings.TrimPrefix(lines[len(lines)-1], ":")) // cobra's last line; 0 allows file names
	for _, line := range lines[:len(lines)-1] {
		word, about, _ := strings.Cut(line, "\t")
		if word != "" && !strings.ContainsFunc(line, isControl) {
			list = append(list, suggestion{word, about})
		}
	}
	return list, cobra.ShellCompDirective(directive)&cobra.ShellCompDirectiveNoFileComp == 0
}

func isControl(r rune) bool { return unicode.IsControl(r) && r != '\t' }

// insertsEach lists the COMP_TYPE values for which bash inserts suggestions into the command line:
// menu-complete and M-*.
var insertsEach = []string{"37", "42"}

// suggestToBash parses a bash command line up to the cursor, and prints the replacements for its last
// part, quoted for their context.
func suggestToBash(ctx context.Context, c *cli.CLI, ask string, args []string) error {
	if len(args) != 4 {
		return messages.Errorf(messages.Invalid, "complete", "", "the bash completion script must pass four arguments; regenerate the script with: flowcli completion bash")
	}
	kind, width, line, replaced := args[0], args[1], args[2], args[3]
	words, ok := bash.Words(line, c.Getenv)
	if !ok || len(words) < 2 || !strings.HasSuffix(words[len(words)-1].Typed, replaced) {
		_, err := fmt.Fprintln(c.Out, filesToo(!ok))
		return err
	}
	var before []string
	for _, w := range words[1:] {
		before = append(before, w.Text)
	}
	last := words[len(words)-1]
	list, files := suggestions(ctx, c, ask, before)
	kept, _ := bash.Words(strings.TrimSuffix(last.Typed, replaced), c.Getenv) // a prefix of a word that already parsed
	stays := kept[0]
	lines := []string{filesToo(files)}
	for _, s := range list {
		if flag, _, ok := strings.Cut(last.Text, "="); ok && cli.IsFlag(flag) {
			s.word = flag + "=" + s.word
		}
		if !strings.HasPrefix(s.word, last.Text) {
			continue
		}
		lines = append(lines, bash.Quote(strings.TrimPrefix(s.word, stays.Text), stays.Quote)+"\t"+s.about)
	}
	several := len(lines) > 2 && !slices.Contains(insertsEach, kind)
	for i, line := range lines[1:] {
		word, about, _ := strings.Cut(line, "\t")
		lines[i+1] = word
		if columns, _ := strconv.Atoi(width); several && about != "" {
			lines[i+1] = table.Ended(fmt.Sprintf("%-16s  (%s", word, about), max(columns-1, len(word)+8)) + ")"
		}
	}
	_, err := fmt.Fprintln(c.Out, strings.Join(lines, "\n"))
	return err
}
