// Package repository implements flowcli repository, and the commands that add, delete and list a
// network's repository patterns.
package repository

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// NewAdd returns the command that adds a pattern to the network's repository list.
func NewAdd(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use: "repository PATTERN", Aliases: []string{"repositories"},
		Short: "Allow or deny git repositories, and set their credentials",
		Long: `Allow or deny the git repositories whose URL matches a pattern. In a pattern, * matches
any text.

A denied repository is rejected regardless of how its URL is written. Once you allow any
repository, all repositories that are not allowed are rejected. If several patterns allow
a repository, the credentials of the longest pattern are used. Adding an existing pattern
replaces it.`,
		Example: `flowcli add repository 'https://git.example/team/*' --secret git-token
flowcli add repository 'git.example/team/payroll' --deny
flowcli add repository 'git@git.example:team/*' --secret deploy-key --host-key "$(ssh-keyscan git.example)"`,
		Args: onePattern,
	}
	r := &messages.Repository{}
	cmd.Flags().BoolVar(&r.Deny, "deny", false, "deny matching repositories, even if another pattern allows them")
	cmd.Flags().StringVar(&r.Secret, "secret", "", "name of the secret that contains the git credentials: a token or NAME:TOKEN for https, or a private key for ssh")
	cmd.Flags().StringVar(&r.HostKey, "host-key", "", "public keys of the git server, as printed by ssh-keyscan; used when --secret is an SSH private key")
	c.CompleteFlag(cmd, "secret", c.CompleteNames(messages.Kind_KIND_SECRET))
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if r.Pattern, err = patternOf(args[0]); err != nil {
			return err
		}
		return changeRepositories(cmd.Context(), c, func(list []*messages.Repository) ([]*messages.Repository, error) {
			return append(withoutPattern(list, r.Pattern), r), nil
		})
	}
	return cmd
}

func NewDelete(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use: "repository PATTERN", Aliases: []string{"repositories"},
		Short: "Remove a pattern from the list of allowed and denied repositories", Example: "flowcli delete repository 'https://git.example/team/*'", Args: onePattern,
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, _ string) (patterns []string, _ cobra.ShellCompDirective) {
			o, _ := objects.Network(cmd.Context(), c, c.ConnectToRead) // on error, there are no completions
			for _, r := range o.GetNetwork().GetRepositories() {
				patterns = append(patterns, r.Pattern)
			}
			return patterns, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			pattern, err := patternOf(args[0])
			if err != nil {
				return err
			}
			return changeRepositories(cmd.Context(), c, func(list []*messages.Repository) ([]*messages.Repository, error) {
				if rest := withoutPattern(list, pattern); len(rest) < len(list) {
					return rest, nil
				}
				return nil, messages.Errorf(messages.NotFound, "delete repository", pattern, "the pattern is not in the list of allowed and denied repositories").WithHint("to see the list, run: flowcli ls repositories")
			})
		},
	}
}

func NewList(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use: "repositories", Aliases: []string{"repository"},
		Short: "List allowed and denied git repositories", Example: "flowcli ls repositories", Args: command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o, err := objects.Network(cmd.Context(), c, c.ConnectToRead)
			if err != nil {
				return err
			}
			return showRepositories(c, o.GetNetwork().GetRepositories())
		},
	}
}

func onePattern(cmd *cobra.Command, args []string) error {
	if len(args) == 1 {
		return nil
	}
	return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "expected one pattern, got %d", len(args)).
		WithHint("quote the pattern so that the shell does not expand *: %s '/srv/git/*'", cmd.CommandPath())
}

// patternOf makes a relative path absolute.
func patternOf(text string) (string, error) {
	if text = strings.TrimSpace(text); strings.HasPrefix(text, ".") {
		return filepath.Abs(text)
	}
	return text, nil
}

func withoutPattern(list []*messages.Repository, pattern string) []*messages.Repository {
	return slices.DeleteFunc(slices.Clone(list), func(r *messages.Repository) bool { return r.Pattern == pattern })
}

// changeRepositories updates the repository list and prints the result.
func changeRepositories(ctx context.Context, c *cli.CLI, change func([]*messages.Repository) ([]*messages.Repository, error)) error {
	o, err := objects.Network(ctx, c, c.Connect)
	if err != nil {
		return err
	}
	changed, err := objects.Amend(ctx, c.Client, o.Kind, o.Name, "network.repositories", func(old, fresh *messages.Object) error {
		list, err := change(old.GetNetwork().GetRepositories())
		fresh.Spec = &messages.Object_Network{Network: &messages.Network{Repositories: list}}
		return err
	})
	if err != nil {
		return err
	}
	return showRepositories(c, changed.Object.GetNetwork().GetRepositories())
}

func showRepositories(c *cli.CLI, list []*messages.Repository) error {
	documents, rows, rest := []document.Object{}, [][]string{}, "allowed, but only admins can use local paths and ssh addresses"
	for _, r := range list {
		rule := "deny"
		if !r.Deny {
			rule, rest = "allow", "refused"
		}
		documents, rows = append(documents, view.MessageDocument(r.ProtoReflect())), append(rows, []string{r.Pattern, rule, r.Secret})
	}
	if c.Structured() {
		return c.WriteList(documents, document.Object{{Name: "repositories", Value: documents}})
	}
	defer c.Notef("all other repositories are %s", rest)
	return c.WriteTable([]string{"Pattern", "Rule", "Secret"}, rows)
}
