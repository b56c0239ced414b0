package controller

import (
	"context"

	"github.com/elasticcode/flow/internal/archive/continuous"
	"github.com/elasticcode/flow/messages"
)

func (b *ContinuousBackup) OpenDestination(ctx context.Context, settings *messages.Network) (continuous.Destination, error) {
	return (&backupOpener{backup: b}).open(ctx, settings)
}

var (
	AwaitRelease = (*ErasureReleaser).awaitRelease
	SampleNodes  = (*Demand).sample
)
