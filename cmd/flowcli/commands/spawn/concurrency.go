package spawn

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
)

// addedConcurrency returns the table's concurrency if an existing processor gets that setting now, or 0.
// The table may be nil.
func (s *spawning) addedConcurrency(ctx context.Context, table *messages.Project) int32 {
	if table.GetConcurrency() == 0 {
		return 0
	}
	there, _ := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name) // a new processor gets -w auto
	if has := there.GetObject().GetProcessor(); has == nil || has.NodeConcurrency > 0 {
		return 0
	}
	return table.Concurrency
}

// makeRoomForConcurrency replaces the default -w 1 once code with a new setting concurrency serves, or warns
// that -w limits the setting. It never does so earlier, because the old code may rely on its one slot.
func (s *spawning) makeRoomForConcurrency(ctx context.Context) error {
	if s.concurrency == 0 {
		return nil
	}
	there, err := s.net.Get(ctx, messages.Kind_KIND_PROCESSOR, s.processor.Name)
	p := there.GetObject().GetProcessor()
	if err != nil || p.Auto || p.Concurrency >= s.concurrency {
		return err
	}
	isDefault := p.Concurrency == 1 && !slices.Contains(s.paths, objects.ConcurrencyPath)
	if serves := !s.noWait && p.Serving == nil; !isDefault || !serves {
		s.c.Notef("warning: -w %d still limits the calls of processor %s; for the concurrency of %d to take effect, run: flowcli update processor %[2]s -w auto",
			p.Concurrency, s.processor.Name, s.concurrency)
		return nil
	}
	p.Auto = true
	_, err = s.net.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: s.processor.Name, Object: there.Object, Fields: []string{"processor.auto"}})
	if err == nil {
		s.c.Notef("processor %s: changed from -w 1 to -w auto, because the project now sets concurrency", s.processor.Name)
	}
	return err
}
