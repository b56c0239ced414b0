package code

import (
	"context"
	"io"

	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// Resolve returns the full hash of the commit that a processor names.
func (s *Source) Resolve(ctx context.Context, p *messages.Processor) (string, error) {
	return s.mirrorsFor(p).Resolve(ctx, p)
}

// Commits returns a processor's commit and its first-parent history, newest first.
func (s *Source) Commits(ctx context.Context, p *messages.Processor) ([]*messages.Commit, error) {
	return s.mirrors.ForUpload(p.UploadedCommit()).Commits(ctx, p)
}

// Pack writes a git pack with a commit and its files, as described at [gitrepo.Mirrors.Pack].
func (s *Source) Pack(ctx context.Context, repository, commit string, fetch bool, to io.Writer) error {
	return s.mirrors.Pack(ctx, repository, commit, fetch, to)
}

// mirrorsFor returns the mirrors with a processor's permissions. If the processor is isolated, those
// are the permissions of a non-admin user.
func (s *Source) mirrorsFor(p *messages.Processor) *gitrepo.Mirrors {
	mirrors := s.mirrors.ForUpload(p.UploadedCommit())
	if p.GetApart() {
		return mirrors.Limited()
	}
	return mirrors
}
