package spawn

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

// reportShards waits for the shards that --shards has added. Without that flag, it names the sockets that
// stay at home.
func (s *spawning) reportShards(ctx context.Context) error {
	found, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if s.noWait || !slices.Contains(s.paths, objects.ShardsPath) {
		objects.NoteEscapes(ctx, s.c, s.net, found.GetObject()) // it prints nothing after an error
		return nil
	}
	if err == nil {
		_, err = objects.AwaitShards(ctx, s.c, s.net, found.Object)
	}
	return err
}
