package erasures

import (
	"context"
	"slices"
	"strings"
	"unicode"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Limits of a request.
const (
	maxReason = 200 // bytes
	maxIDs    = 4096
	maxActors = 256
)

// actor is an actor that a request names.
type actor struct {
	id        string
	prefixes  []string             // the class as the request names it, and as its sockets' names start
	sockets   []string             // the IDs of its methods' sockets
	command   *messages.EraseActor // nil if the class is no longer deployed
	partition messages.GroupID
	found     bool // it has state or calls
}

func invalid(format string, args ...any) *messages.Error {
	return messages.Errorf(messages.Invalid, op, "", format, args...)
}

func check(m *messages.EraseRequest) *messages.Error {
	switch {
	case len(m.Ids)+len(m.Actors) == 0 && m.Tag == "":
		return invalid("a call ID, a tag or an actor is required")
	case strings.TrimSpace(m.Reason) == "":
		return invalid("a reason is required")
	case len(m.Reason) > maxReason || strings.ContainsFunc(m.Reason, unicode.IsControl):
		return invalid("the reason must be one line of at most %d bytes", maxReason)
	case len(m.Ids) > maxIDs:
		return invalid("too many call IDs: %d (limit %d)", len(m.Ids), maxIDs)
	case len(m.Actors) > maxActors:
		return invalid("too many actors: %d (limit %d)", len(m.Actors), maxActors)
	case m.Tag != "":
		_, refusal := messages.SortedTags(op, "", []string{m.Tag})
		return refusal
	}
	return nil
}

// parse validates a request, and returns its empty selection.
func (s *Service) parse(ctx context.Context, m *messages.EraseRequest) (*selection, error) {
	if refusal := check(m); refusal != nil {
		return nil, refusal
	}
	selected := newSelection(s, m.Tag)
	return selected, s.model(ctx, func(view kv.View) error {
		if refusal := model.KnowsRepair(model.FeatureLevel(view), messages.LevelErasure, op, ""); refusal != nil {
			return refusal
		}
		_, partitions, _ := model.Network(view)
		for group := range messages.GroupID(partitions) {
			selected.groups = append(selected.groups, group+1)
		}
		for _, text := range m.Ids {
			id, err := messages.ParseCallID(text)
			if err != nil {
				return err
			}
			selected.named = append(selected.named, id)
		}
		for _, text := range slices.Compact(slices.Sorted(slices.Values(m.Actors))) {
			class, id, ok := strings.Cut(text, "/")
			if !ok || class == "" || len(id) > messages.MaxMailboxKey {
				return invalid("an actor must be PROCESSOR.CLASS/ID, such as shop.Cart/42, with an ID of at most %d bytes", messages.MaxMailboxKey)
			}
			selected.actors = append(selected.actors, findActor(view, class, id))
		}
		return nil
	})
}

func findActor(view kv.View, name, id string) *actor {
	a := &actor{id: id, prefixes: []string{name}}
	processor, class := model.FindClass(view, name)
	if processor == nil {
		return a
	}
	a.command = &messages.EraseActor{Processor: processor.Id, Class: class, ActorId: id}
	a.partition = messages.GroupID(processor.GetProcessor().Partition)
	sockets, _ := model.List(view, messages.Kind_KIND_SOCKET, model.Filter{Processor: processor.Id}, "", 0)
	for _, o := range sockets {
		if own, _ := messages.SplitMethod(o.GetSocket().Function); own != class {
			continue
		}
		a.sockets = append(a.sockets, o.Id)
		if prefix, _ := messages.SplitMethod(o.Name); strings.HasSuffix(prefix, "."+class) && !slices.Contains(a.prefixes, prefix) {
			a.prefixes = append(a.prefixes, prefix)
		}
	}
	return a
}

// selectors returns what finds the actor's calls. The names also find those of a deleted processor.
func (a *actor) selectors() (all []*messages.EraseActor) {
	if a.command != nil {
		all = append(all, a.command)
	}
	for _, prefix := range a.prefixes {
		all = append(all, &messages.EraseActor{Class: prefix, ActorId: a.id})
	}
	return all
}

func (a *actor) owns(c *messages.Erasable) bool {
	prefix, _ := messages.SplitMethod(c.Name)
	return c.Key == a.id && (slices.Contains(a.sockets, c.Socket) || slices.Contains(a.prefixes, prefix))
}
