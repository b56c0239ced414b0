package code

import (
	"context"
	"fmt"
	"slices"

	"github.com/elasticcode/flow/messages"
)

// CodeStore reads and writes the packs and package records that the network stores for one processor.
type CodeStore func(context.Context, *messages.CodeRequest) (*messages.StoredCode, error)

// deployment is the state of one call of Prepare in a network that stores code.
type deployment struct {
	store     CodeStore
	processor *messages.Processor
	commit    string
	progress  func(string)
	warnings  []string
}

// Prepare returns a processor's environment, as described at prepare. In a network that stores code,
// it can use the commit's pack, and installs the recorded package versions.
func (s *Source) Prepare(ctx context.Context, p *messages.Processor, progress func(line string)) (messages.Environment, error) {
	if progress == nil {
		progress = func(string) {}
	}
	d := &deployment{processor: p, commit: messages.RepositoryCommit(p.GetResolvedCommit()), progress: progress}
	if s.config.CodeStore != nil && hash.MatchString(d.commit) && !IsDevelopment(p.GetGitrepo()) {
		d.store = s.config.CodeStore(ctx)
	}
	if d.store == nil {
		return s.prepare(ctx, p, progress)
	}
	other := *s
	other.deployment = d
	e, err := other.prepare(ctx, p, progress)
	e.Notes, e.Warnings = append(e.Notes, d.warnings...), d.warnings
	return e, err
}

// warn adds a warning whose subject is the commit.
func (d *deployment) warn(format string, args ...any) {
	if text := fmt.Sprintf("commit %.10s ", d.commit) + fmt.Sprintf(format, args...); !slices.Contains(d.warnings, text) {
		d.warnings = append(d.warnings, text)
	}
}
