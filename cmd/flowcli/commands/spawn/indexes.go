package spawn

import (
	"context"
	"errors"

	"github.com/elasticcode/flow/cmd/flowcli/cli/rpc"
	"github.com/elasticcode/flow/messages"
)

// finish drops the unused indexes and shared limits if --prune asks for that, and prints the
// deployment's result.
func (s *spawning) finish(ctx context.Context) error {
	if s.prune {
		if err := s.pruneDeclarations(ctx); err != nil {
			return err
		}
	}
	if err := s.makeRoomForConcurrency(ctx); err != nil {
		return err
	}
	if err := s.reportShards(ctx); err != nil {
		return err
	}
	if s.AfterChange != nil {
		s.AfterChange()
	}
	return s.print()
}

func (s *spawning) pruneDeclarations(ctx context.Context) error {
	indexes, err := rpc.PruneIndexes(ctx, s.net, &messages.PruneIndexesRequest{Processor: s.processor.Name})
	s.noteDropped("index", indexes.GetDropped())
	if err == nil {
		var limits *messages.PruneLimitsResponse
		limits, err = rpc.PruneLimits(ctx, s.net, &messages.PruneLimitsRequest{Processor: s.processor.Name})
		s.noteDropped("limit", limits.GetLimits())
	}
	if errors.Is(err, messages.Denied) { // deleting sockets needs other permissions
		s.c.Notef("any unused indexes were kept, as were shared limits: %v", err)
		return nil
	}
	return err
}

func (s *spawning) noteDropped(noun string, names []string) {
	for _, name := range names {
		s.c.Notef("%s %s: dropped because the code no longer declares it", noun, name)
	}
}
