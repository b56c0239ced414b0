package main

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/messages"
)

// newAddRepository returns the command that adds a pattern to the network's repository list.
func newAddRepository(c *cli) *cobra.Command {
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
	c.register(cmd, "secret", c.completeNames(messages.Kind_KIND_SECRET))
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if r.Pattern, err = patternOf(args[0]); err != nil {
			return err
		}
		return c.changeRepositories(cmd.Context(), func(list []*messages.Repository) ([]*messages.Repository, error) {
			return append(withoutPattern(list, r.Pattern), r), nil
		})
	}
	return cmd
}

func newDeleteRepository(c *cli) *cobra.Command {
	return &cobra.Command{
		Use: "repository PATTERN", Aliases: []string{"repositories"},
		Short: "Remove a pattern from the list of allowed and denied repositories", Example: "flowcli delete repository 'https://git.example/team/*'", Args: onePattern,
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, _ string) (patterns []string, _ cobra.ShellCompDirective) {
			o, _ := c.theNetwork(cmd.Context(), c.connectToLook) // on error, there are no completions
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
			return c.changeRepositories(cmd.Context(), func(list []*messages.Repository) ([]*messages.Repository, error) {
				if rest := withoutPattern(list, pattern); len(rest) < len(list) {
					return rest, nil
				}
				return nil, messages.Errorf(messages.NotFound, "delete repository", pattern, "the pattern is not in the list of allowed and denied repositories").WithHint("to see the list, run: flowcli ls repositories")
			})
		},
	}
}

func newLsRepositories(c *cli) *cobra.Command {
	return &cobra.Command{
		Use: "repositories", Aliases: []string{"repository"},
		Short: "List allowed and denied git repositories", Example: "flowcli ls repositories", Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o, err := c.theNetwork(cmd.Context(), c.connectToLook)
			if err != nil {
				return err
			}
			return c.showRepositories(o.GetNetwork().GetRepositories())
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

// theNetwork returns the network object.
func (c *cli) theNetwork(ctx context.Context, connect func() (*client.Client, error)) (*messages.Object, error) {
	net, err := connect()
	if err != nil {
		return nil, err
	}
	found, err := net.List(ctx, &messages.ListRequest{Kind: messages.Kind_KIND_NETWORK})
	if err != nil {
		return nil, err
	}
	if len(found.Objects) == 0 {
		return nil, messages.Errorf(messages.Unavailable, "find", "the network", "Flow is still starting up").WithHint("try again in a moment")
	}
	return found.Objects[0], nil
}

// changeRepositories updates the repository list and prints the result.
func (c *cli) changeRepositories(ctx context.Context, change func([]*messages.Repository) ([]*messages.Repository, error)) error {
	o, err := c.theNetwork(ctx, c.connect)
	if err != nil {
		return err
	}
	changed, err := amend(ctx, c.network, o.Kind, o.Name, "network.repositories", func(old, fresh *messages.Object) error {
		list, err := change(old.GetNetwork().GetRepositories())
		fresh.Spec = &messages.Object_Network{Network: &messages.Network{Repositories: list}}
		return err
	})
	if err != nil {
		return err
	}
	return c.showRepositories(changed.Object.GetNetwork().GetRepositories())
}

func (c *cli) showRepositories(list []*messages.Repository) error {
	documents, rows, rest := []document.Object{}, [][]string{}, "allowed, but only admins can use local paths and ssh addresses"
	for _, r := range list {
		rule := "deny"
		if !r.Deny {
			rule, rest = "allow", "refused"
		}
		documents, rows = append(documents, messageDocument(r.ProtoReflect())), append(rows, []string{r.Pattern, rule, r.Secret})
	}
	if c.structured() {
		return c.writeList(documents, document.Object{{Name: "repositories", Value: documents}})
	}
	defer c.notef("all other repositories are %s", rest)
	return c.table([]string{"Pattern", "Rule", "Secret"}, rows)
}
