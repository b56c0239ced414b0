package spawn

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// finish drops the unused indexes if --prune asks for that, and prints the deployment's result.
func (s *spawning) finish(ctx context.Context) error {
	if s.prune {
		if err := s.pruneIndexes(ctx); err != nil {
			return err
		}
	}
	return s.print()
}

func (s *spawning) pruneIndexes(ctx context.Context) error {
	pruned, err := client.Ask(ctx, s.net, messagesconnect.ActorsClient.PruneIndexes, &messages.PruneIndexesRequest{Processor: s.processor.Name})
	switch {
	case errors.Is(err, messages.Invalid), connect.CodeOf(err) == connect.CodeUnimplemented: // an older node lacks the method
	case errors.Is(err, messages.Denied): // deleting sockets needs other permissions
		s.c.Notef("any unused indexes were kept: %v", err)
	case err != nil:
		return err
	}
	for _, index := range pruned.GetDropped() {
		s.c.Notef("index %s: dropped because the code no longer declares it", index)
	}
	return nil
}
