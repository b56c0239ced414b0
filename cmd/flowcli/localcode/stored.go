package localcode

import (
	"bytes"
	"compress/zlib"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/internal/code/storedrepo"
	"github.com/elasticcode/flow/messages"
)

// ExportStored writes a commit of a stored repository to a directory.
func ExportStored(ctx context.Context, net *client.Client, name, commit, dir string) (Tree, error) {
	commits, err := storedrepo.History(ctx, RepositoryReader(net), name, "")
	if err != nil {
		return Tree{}, err
	}
	at := slices.IndexFunc(commits, func(c *messages.StoredCommit) bool { return c.Hash == commit })
	if at < 0 {
		return Tree{}, messages.Errorf(messages.NotFound, "export commit", view.ShortHash(commit), "the repository %s%s does not have this commit", messages.StoredPrefix, name)
	}
	if err := WriteRepository(ctx, dir, commits[:at+1]); err != nil {
		return Tree{}, err
	}
	return TreeIn(dir)
}

func RepositoryReader(net *client.Client) storedrepo.Reader {
	return func(ctx context.Context, m *messages.ReadRepositoryRequest) (*messages.ReadRepositoryResponse, error) {
		return rpc.ReadRepository(ctx, net, m)
	}
}

// WriteRepository creates a git repository from commits, oldest first, and checks out the last one.
func WriteRepository(ctx context.Context, dir string, commits []*messages.StoredCommit) error {
	if len(commits) == 0 {
		return messages.Errorf(messages.NotFound, "export to", dir, "the repository has no commits")
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	// The options override GIT_DIR and GIT_WORK_TREE, which could name another repository.
	run := func(args ...string) error {
		_, err := worktree.Git(ctx, dir, append([]string{"--git-dir=.git", "--work-tree=."}, args...)...)
		return err
	}
	if err := run("init", "--quiet", "--object-format=sha1", "--initial-branch="+storedrepo.Branch); err != nil {
		return err
	}
	for _, commit := range commits {
		for _, o := range storedrepo.Objects(commit) {
			if err := writeLooseObject(filepath.Join(dir, ".git", "objects"), o); err != nil {
				return err
			}
		}
	}
	return run("reset", "--quiet", "--hard", commits[len(commits)-1].Hash)
}

func writeLooseObject(objects string, o storedrepo.Object) error {
	var compressed bytes.Buffer
	w, hash := zlib.NewWriter(&compressed), o.Hash()
	_, err := w.Write(o.Encode())
	if err := errors.Join(err, w.Close(), os.MkdirAll(filepath.Join(objects, hash[:2]), 0o777)); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(objects, hash[:2], hash[2:]), compressed.Bytes(), 0o644)
}
