//go:build !wasip1

package runner

import (
	"context"
	"log/slog"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// openInProcess is Open for a node that is a library. A server still reads repositories, for the code
// that worker nodes run. On an external node, repositories is nil.
func openInProcess(c config.Config, repositories *code.Source, logger *slog.Logger) Runtime {
	own := c.Library.Workers
	own.Reopen()
	workers := newWorkers(func(_ context.Context, env messages.Environment, events func(...worker.Event)) (process, error) {
		return own.Join(env, events)
	})
	workers.logger, workers.AnnounceShutdown, workers.ownProgram, workers.inProcess = logger, own.AnnounceShutdown, true, own
	opened := Runtime{Source: installedSource{c.Installed}, Workers: workers, SecretFor: gitrepo.SecretFor, Close: func() error { return nil }}
	if repositories != nil {
		opened.Source, opened.Pack, opened.Cache = embeddedSource{opened.Source, repositories, repositories}, repositories.Pack, repositories
	}
	return opened
}

// embeddedSource inspects repositories, but prepares only the program's own code.
type embeddedSource struct {
	Source
	backend.Projects
	repositories backend.Source
}

func (s embeddedSource) Inspect(ctx context.Context, p *messages.Processor) (string, []*messages.Function, error) {
	return s.repositories.Inspect(ctx, p)
}
