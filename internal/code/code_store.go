package code

import (
	"cmp"
	"context"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// CodeStore reads and writes the packs and package records that the network stores for one processor.
type CodeStore func(context.Context, *messages.CodeRequest) (*messages.StoredCode, error)

// Prepare returns a processor's environment, as described at prepare. In a network that stores code,
// it can use the commit's pack, and installs the recorded package versions.
func (s *Source) Prepare(ctx context.Context, p *messages.Processor, progress func(line string)) (messages.Environment, error) {
	if progress == nil {
		progress = func(string) {}
	}
	d := &build.Deployment{Processor: p, Commit: messages.RepositoryCommit(p.GetResolvedCommit()), Progress: progress}
	isSave := gitrepo.IsDevelopment(p.GetGitrepo())
	if s.codeStore != nil && gitrepo.IsHash(d.Commit) && (!isSave || p.GetUpload() != "") {
		d.Store = s.codeStore(ctx)
	}
	other := *s
	if p.GetUpload() != "" {
		other.mirrors = s.mirrors.ForUpload(cmp.Or(d.Commit, p.Upload))
	}
	if d.Store == nil {
		return other.prepare(ctx, p, progress)
	}
	if other.mirrors = other.mirrors.ForDeployment(d); !isSave {
		other.host.Deployment = d
	}
	e, err := other.prepare(ctx, p, progress)
	e.Notes, e.Warnings = append(e.Notes, d.Warnings...), d.Warnings
	return e, err
}
