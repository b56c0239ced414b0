package node

import (
	"context"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/messages"
)

// Commits reads a repository's history with the processor's credentials.
func (s sealedSource) Commits(ctx context.Context, p *messages.Processor) ([]*messages.Commit, error) {
	history, ok := s.codeSource.(backend.Commits)
	if !ok {
		return nil, nil
	}
	opened, err := s.open(ctx, p)
	if err != nil {
		return nil, err
	}
	return history.Commits(ctx, opened)
}
