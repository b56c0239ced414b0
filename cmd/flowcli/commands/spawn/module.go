package spawn

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/cli/flagvalue"
	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// chooseSockets lets the network create a module's sockets, if it already does or if only a worker can
// describe them. Otherwise spawn manages them itself, and first deals with those that lose their function.
func (s *spawning) chooseSockets(ctx context.Context, flags *pflag.FlagSet, found *messages.InspectResponse) error {
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	if err != nil && !errors.Is(err, messages.NotFound) {
		return err
	}
	has := there.GetObject().GetProcessor()
	if !has.GetManageSockets() && !found.NeedsImport {
		return s.settleVanished(ctx, found)
	}
	s.processor.GetProcessor().ManageSockets = true
	s.sendIf(!has.GetManageSockets(), "processor.manage_sockets")
	s.followManifests(flags, has)
	return nil
}

// followManifests sets the fields with which the network creates and deletes sockets.
func (s *spawning) followManifests(flags *pflag.FlagSet, has *messages.Processor) {
	p := s.processor.GetProcessor()
	p.AppPrefix, p.AppQueue, p.Prune = cmp.Or(s.prefix, has.GetAppPrefix()), cmp.Or(command.FlagText(flags, "queue"), has.GetAppQueue()), s.prune
	s.queue = cmp.Or(p.AppQueue, s.processor.Name)
	s.sendIf(p.AppPrefix != has.GetAppPrefix(), "processor.app_prefix")
	s.sendIf(p.AppQueue != has.GetAppQueue(), "processor.app_queue")
	s.sendIf(p.Prune != has.GetPrune(), "processor.prune")
}

// finishManaged waits for the sockets of a module, and prints them. Those of the parser's functions
// come first, in source order.
func (s *spawning) finishManaged(ctx context.Context, functions []string, timeout *flagvalue.Duration, wait bool) error {
	if err := s.awaitSockets(ctx, timeout, wait); err != nil {
		return err
	}
	position := func(socket string) int {
		at := slices.IndexFunc(functions, func(function string) bool { return s.socketOf(function) == socket })
		if at < 0 {
			return len(functions)
		}
		return at
	}
	slices.SortStableFunc(s.sockets, func(a, b string) int { return position(a) - position(b) })
	return s.finish(ctx)
}
