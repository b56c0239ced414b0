// Package upload sends a commit of a local repository to a network that cannot read the repository.
package upload

import (
	"context"
	"errors"
	"io"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

const op = "upload commit"

// Field is the path of Processor.upload in an update.
const Field = "processor.upload"

// Request describes the code that is about to be deployed.
type Request struct {
	Name string // of the processor
	// Wants has the repository and the reference. Ensure sets its field Upload.
	Wants *messages.Processor
	Has   *messages.Processor // the existing processor, or nil
	// Implied means that the address comes from Has. Anyone who can change that processor has then chosen it,
	// so only the repository of the working directory is uploaded.
	Implied bool
	// IsSave means that `flowcli dev` has just saved the commit in its private repository.
	IsSave bool
	// Needed is called once the network turns out not to read the commit. An error prevents the upload. It can
	// be nil.
	Needed func() error
}

// Outcome is the result of Ensure.
type Outcome struct {
	obstacle error // why nothing could be uploaded, which matters only if the nodes cannot read the repository
}

// Explain replaces a node's error about a path that it cannot read with the reason why nothing was uploaded.
// It returns other errors unchanged.
func (o Outcome) Explain(err error) error {
	if o.obstacle != nil && messages.CodeOf(err) == messages.ErrorCode_UNREADABLE_PATH {
		return o.obstacle
	}
	return err
}

// Ensure uploads the commit that a processor names, unless the network can read it or the repository is
// not on this machine.
func Ensure(ctx context.Context, c *cli.CLI, net *client.Client, r Request) (Outcome, error) {
	p := r.Wants
	if worktree.IsStore(p.Gitrepo) && !r.IsSave { // only dev knows whether its last save has ignored files
		p.Upload = r.Has.GetUpload()
		return Outcome{}, nil
	}
	if p.Upload = ""; p.SameSource(r.Has) {
		p.Upload = r.Has.GetUpload() // without a local commit, the processor keeps its code
	}
	repo := repository(worktree.PathOf(p.Gitrepo))
	if repo == "" || p.External || p.BuiltinEcho || !repo.exists(ctx) {
		return Outcome{}, nil
	}
	if r.Implied && !repo.hasWorkingDirectory(ctx) {
		if p.Upload != "" {
			c.Notef("processor %s keeps its uploaded commit; to upload the latest one, run this command in %s", r.Name, repo)
		}
		return Outcome{messages.Errorf(messages.NotFound, "read repository", p.Gitrepo, "the network cannot read the repository").WithHint("to upload its commit, run this command in %s", repo)}, nil
	}
	commit, err := repo.resolve(ctx, p)
	switch {
	case err != nil && p.Commit != "": // the network may have the commit
		return Outcome{err}, nil
	case err != nil:
		return blocked(p, err)
	}
	m := &messages.PrepareUploadRequest{Processor: r.Name, Gitrepo: p.Gitrepo, Branch: p.Branch, Gittag: p.Gittag, Pinned: p.Commit != "", Commit: commit,
		Bases: repo.bases(ctx, commit, messages.RepositoryCommit(r.Has.GetResolvedCommit()))}
	plan, err := rpc.PrepareUpload(ctx, net, m)
	switch {
	case needsUpgrade(err):
		return Outcome{messages.Errorf(messages.Conflict, op, view.ShortHash(commit), "upgrade required: the network cannot read %s, and uploads need feature level %d (Flow 0.8.0)", repo, messages.Level080).
			WithCode(messages.ErrorCode_UPGRADE_REQUIRED).WithHint("upgrade the nodes, or push the commit to a git host and deploy it from there")}, nil
	case errors.Is(err, messages.Invalid), errors.Is(err, messages.Denied), errors.Is(err, messages.NotFound):
		return blocked(p, err)
	case err != nil:
		return Outcome{}, err
	case plan.Readable:
		p.Upload = ""
		return Outcome{}, nil
	}
	if r.Needed != nil {
		if err := r.Needed(); err != nil {
			return Outcome{}, err
		}
	}
	if err := repo.checkVersioning(ctx, commit, p); err != nil {
		return Outcome{}, err
	}
	if p.Upload = commit; plan.Stored {
		c.Notef("commit %s is already uploaded", view.ShortHash(commit))
		return Outcome{}, nil
	}
	return Outcome{}, send(ctx, c, net, repo, m, plan.Base)
}

// blocked lets a deployment try the nodes' own disks after an obstacle. It fails for a processor with an upload,
// which would silently keep its commit.
func blocked(p *messages.Processor, obstacle error) (Outcome, error) {
	if p.Upload != "" {
		return Outcome{}, obstacle
	}
	return Outcome{obstacle}, nil
}

// MustSend reports whether an update must include Field, after Ensure.
func MustSend(has, wants *messages.Processor) bool {
	return wants.Upload != has.GetUpload() || wants.Upload != "" && !wants.SameSource(has)
}

// needsUpgrade reports whether an error is from a network of a lower feature level, or a node without the method.
// Only the latter names no operation.
func needsUpgrade(err error) bool {
	refusal, ok := errors.AsType[*messages.Error](err)
	return ok && (refusal.Code == messages.ErrorCode_UPGRADE_REQUIRED || refusal.Op == "" && errors.Is(err, messages.Invalid))
}

func send(ctx context.Context, c *cli.CLI, net *client.Client, repo repository, m *messages.PrepareUploadRequest, base string) error {
	changed, err := repo.changes(ctx, m.Commit, base)
	if err != nil {
		return err
	}
	files := view.Counted(changed.files, "file")
	if base != "" {
		files = view.Counted(changed.files, "changed file")
	}
	c.Notef("uploading commit %s (%s, %s), because the network cannot read it from this machine", view.ShortHash(m.Commit), files, view.Bytes(changed.bytes))
	return net.UploadCommit(ctx, m, base, func(pack io.Writer) error { return repo.writePack(ctx, changed.objects, pack) })
}
