package code

import (
	"context"

	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// Resolve returns the full hash of the commit that a processor names.
func (s *Source) Resolve(ctx context.Context, p *messages.Processor) (string, error) {
	return s.mirrors.Resolve(ctx, p)
}

// Commits returns a processor's commit and its first-parent history, newest first.
func (s *Source) Commits(ctx context.Context, p *messages.Processor) ([]*messages.Commit, error) {
	return s.mirrors.Commits(ctx, p)
}

// Pack returns a git pack with a commit and its files, as described at [gitrepo.Mirrors.Pack].
func (s *Source) Pack(ctx context.Context, repository, commit string, fetch bool) ([]byte, error) {
	return s.mirrors.Pack(ctx, repository, commit, fetch)
}

// mirrorsFor returns the mirrors with a processor's permissions. If the processor is isolated, those
// are the permissions of a non-admin user.
func (s *Source) mirrorsFor(p *messages.Processor) *gitrepo.Mirrors {
	if p.GetApart() {
		return s.mirrors.Limited()
	}
	return s.mirrors
}
