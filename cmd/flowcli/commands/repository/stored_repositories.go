package repository

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/cmd/flowcli/document"
	"github.com/elasticcode/flow/cmd/flowcli/localcode"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/messages"
)

// New returns the commands for stored repositories. addGrammar adds those for the rules.
func New(c *cli.CLI) *cobra.Command {
	return command.Group("repository", "Manage which git repositories are allowed, and the repositories stored in the network",
		`Manage git repositories. Some commands edit the rules that allow or deny repositories. Others
work on repositories that are stored in the network itself.

A stored repository has the address cluster:NAME. The web UI creates one when you write a
function in the browser. The commands stored, commit, export and drop work on these
repositories, and the other commands work on the rules.`,
		newStoredRepositories(c), newCommitFiles(c), newExportRepository(c), newDropRepository(c))
}

// operands checks the number of arguments. A max of 0 allows any number.
func operands(min, max int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < min || max > 0 && len(args) > max {
			return messages.Errorf(messages.Invalid, cmd.CommandPath(), "", "wrong number of arguments: %d", len(args)).WithHint("usage: flowcli repository %s", cmd.Use)
		}
		return nil
	}
}

func storedName(typed string) string { return strings.TrimPrefix(typed, messages.StoredPrefix) }

func newStoredRepositories(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use: "stored", Short: "List the git repositories that are stored in the network itself", Example: "flowcli repository stored", Args: command.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			net, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			found, err := rpc.ListRepositories(cmd.Context(), net, &messages.ListRepositoriesRequest{})
			if err != nil {
				return err
			}
			documents, rows := []document.Object{}, [][]string{}
			for _, r := range found.Repositories {
				documents = append(documents, view.MessageDocument(r.ProtoReflect()))
				rows = append(rows, []string{messages.StoredPrefix + r.Name, r.Owner, view.ShortHash(r.Head), fmt.Sprint(r.Commits), fmt.Sprint(r.Size)})
			}
			if c.Structured() {
				return c.WriteList(documents, document.Object{{Name: "repositories", Value: documents}})
			}
			return c.WriteTable([]string{"Repository", "Created by", "Latest commit", "Commits", "Bytes"}, rows)
		},
	}
}

func newCommitFiles(c *cli.CLI) *cobra.Command {
	cmd := &cobra.Command{
		Use: "commit NAME FILE...", Short: "Commit files to a git repository that is stored in the network",
		Long: `Commit text files to a stored repository (cluster:NAME), and print the commit's hash. The
repository is created if it does not exist.

Each file is stored without its directory, and replaces the file of the same name. The
repository's other files are unchanged. The commit is not deployed until you run
"flowcli spawn" or "flowcli proc restart".`,
		Example: "flowcli repository commit greet greet.py\nflowcli spawn -g cluster:greet -m greet", Args: operands(2, 0),
	}
	message := cmd.Flags().String("message", "", `commit message (default "Add NAME" or "Update NAME")`)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		m := &messages.CommitFilesRequest{Repository: storedName(args[0]), Message: *message}
		files, err := readSourceFiles(args[1:])
		if err != nil {
			return err
		}
		net, err := c.Connect()
		if err != nil {
			return err
		}
		latest, err := localcode.RepositoryReader(net)(cmd.Context(), &messages.ReadRepositoryRequest{Repository: m.Repository, Rows: 1})
		if err != nil && !errors.Is(err, messages.NotFound) {
			return err
		}
		for _, head := range latest.GetCommits() {
			m.Parent, m.Files = head.Hash, slices.DeleteFunc(head.Files, func(f *messages.SourceFile) bool { return files[f.Name] != nil })
		}
		m.Files = slices.AppendSeq(m.Files, maps.Values(files))
		saved, err := rpc.CommitFiles(cmd.Context(), net, m)
		if err != nil {
			return err
		}
		if c.Structured() {
			return c.WriteDocument(view.MessageDocument(saved.ProtoReflect()))
		}
		_, err = fmt.Fprintln(c.Out, saved.Commit)
		return err
	}
	return cmd
}

// readSourceFiles returns files by their name without a directory.
func readSourceFiles(paths []string) (map[string]*messages.SourceFile, error) {
	files := map[string]*messages.SourceFile{}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Size() > messages.MaxCommitSize {
			return nil, messages.Errorf(messages.Invalid, "read", path, "the file is too large: %d bytes (limit %d)", info.Size(), messages.MaxCommitSize)
		}
		text, err := os.ReadFile(path)
		name := filepath.Base(path)
		switch {
		case err != nil:
			return nil, messages.Errorf(messages.Invalid, "read", path, "%v", errors.Unwrap(err))
		case !utf8.Valid(text):
			return nil, messages.Errorf(messages.Invalid, "read", path, "the file is not UTF-8 text")
		case files[name] != nil:
			return nil, messages.Errorf(messages.Invalid, "read", path, "two files are named %s; rename one, because files are committed without their directory paths", name)
		}
		files[name] = &messages.SourceFile{Name: name, Text: string(text)}
	}
	return files, nil
}

func newExportRepository(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use: "export NAME DIR", Short: "Export a git repository from the network to a local directory",
		Long: `Write a stored repository (cluster:NAME) to a new or empty directory, as a git repository
with the branch main. The commits keep their hashes, so you can push them to a git host
and still roll back to any of them. The command needs git.`,
		Example: "flowcli repository export greet ./greet", Args: operands(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, dir := storedName(args[0]), args[1]
			if entries, err := os.ReadDir(dir); len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
				return messages.Errorf(messages.Invalid, "export to", dir, "the path exists and is not an empty directory")
			}
			net, err := c.ConnectToRead()
			if err != nil {
				return err
			}
			commits, err := storedrepo.History(cmd.Context(), localcode.RepositoryReader(net), name, "")
			if err != nil {
				return err
			}
			if err := localcode.WriteRepository(cmd.Context(), dir, commits); err != nil {
				return err
			}
			c.Notef("exported %s%s to %s; the latest commit is %s", messages.StoredPrefix, name, dir, view.ShortHash(commits[len(commits)-1].Hash))
			return nil
		},
	}
}

func newDropRepository(c *cli.CLI) *cobra.Command {
	return &cobra.Command{
		Use: "drop NAME", Short: "Delete a git repository that is stored in the network, with all of its commits",
		Long: `Permanently delete a stored repository (cluster:NAME) with all of its commits. The command
fails if a processor uses the repository. To keep a copy, first run "flowcli repository export".`,
		Example: "flowcli repository drop greet", Args: operands(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			net, err := c.Connect()
			if err != nil {
				return err
			}
			name := storedName(args[0])
			if _, err := rpc.DeleteRepository(cmd.Context(), net, &messages.DeleteRepositoryRequest{Repository: name}); err != nil {
				return err
			}
			c.Notef("deleted %s%s", messages.StoredPrefix, name)
			return nil
		},
	}
}
