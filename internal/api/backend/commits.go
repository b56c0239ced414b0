package backend

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// Commits is a Source that has a history. That of the simulation has none.
type Commits interface {
	// Commits gives the commit that a processor's reference stands for and those before it, the latest first.
	Commits(ctx context.Context, p *messages.Processor) ([]*messages.Commit, error)
}
