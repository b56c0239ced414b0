package recording

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// mapReader responds to a method's reads with the recorded pages. Other reads get the actor's current
// entries.
func (s *Session) mapReader(ctx context.Context, r *messages.Recording) messages.MapReader {
	var recorded []messages.MapRead
	_ = json.Unmarshal([]byte(r.MapReads), &recorded) // most calls have none
	class, _ := messages.SplitMethod(r.Function)
	warned := map[string]bool{}
	return func(_ string, wanted *messages.MapRange, respond func(*messages.MapPage, error)) {
		if i := slices.IndexFunc(recorded, func(read messages.MapRead) bool { return proto.Equal(read.Range, wanted) }); i >= 0 {
			go respond(recorded[i].Page, nil)
			return
		}
		if !warned[wanted.Map] {
			warned[wanted.Map] = true
			s.config.note("warning: a read of the map " + wanted.Map + " is not recorded, so it gets the current entries")
		}
		go func() { respond(s.net.Actor(r.Processor+"."+class, r.Call.MailboxKey).ReadMap(ctx, wanted)) }()
	}
}

// MapMisfit returns why entries do not have the types of their map, or "". It also reports whether the
// class of the method declares that map.
func (s *Session) MapMisfit(ctx context.Context, method, name string, entries []*messages.MapEntry) (reason string, declared bool, err error) {
	pairs := make([]string, len(entries))
	for i, e := range entries {
		pairs[i] = "[" + e.Key + "," + e.Value + "]"
	}
	var found *string
	if err := s.probe(ctx, &found, "map_misfit", method, name, "["+strings.Join(pairs, ",")+"]"); err != nil || found == nil {
		return "", false, err
	}
	return *found, true, nil
}
