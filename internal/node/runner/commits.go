package runner

import (
	"context"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/messages"
)

// Commits reads a repository's history with the processor's credentials.
func (s SealedSource) Commits(ctx context.Context, p *messages.Processor) ([]*messages.Commit, error) {
	history, ok := s.Source.(backend.Commits)
	if !ok {
		return nil, nil
	}
	opened, err := s.Open(ctx, p)
	if err != nil {
		return nil, err
	}
	return history.Commits(ctx, opened)
}
