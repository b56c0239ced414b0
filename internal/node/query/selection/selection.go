// Package selection finds the calls and actors that an erasure or an export selects, so that both select
// the same data.
package selection

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Limits of a request.
const (
	maxIDs    = 4096
	maxActors = 256
)

// Request has the selectors of an EraseRequest or an ExportDataRequest.
type Request interface {
	GetIds() []string
	GetTag() string
	GetActors() []string
	GetClass() string
	GetWhere() *messages.ActorFilter
}

// Selection is a parsed request, and what has been found for it.
type Selection struct {
	Groups []messages.GroupID // all partitions
	Named  []messages.CallID
	Actors []*Actor
	Class  *Class // nil if the request has none
	Where  *messages.ActorFilter
	Calls  map[messages.CallID]*messages.Erasable

	op, tag   string
	source    Source
	unscanned []messages.CallID                        // calls whose children no scan has searched for
	relatives map[messages.CallID][]*messages.Erasable // unselected calls, by parent
	kept      int                                      // the number of relatives
	runs      map[string]bool                          // the runs that a scan has returned
	shared    map[messages.CallID]bool                 // the selected batches whose children are not selected
}

// Parse checks a request against the model. op is the operation that errors name.
func Parse(view kv.View, op string, m Request) (*Selection, error) {
	s := &Selection{op: op, tag: m.GetTag(), Where: m.GetWhere(), Calls: map[messages.CallID]*messages.Erasable{},
		relatives: map[messages.CallID][]*messages.Erasable{}, runs: map[string]bool{}, shared: map[messages.CallID]bool{}}
	if refusal := s.check(m); refusal != nil {
		return nil, refusal
	}
	_, partitions, _ := model.Network(view)
	for group := range messages.GroupID(partitions) {
		s.Groups = append(s.Groups, group+1)
	}
	for _, text := range m.GetIds() {
		id, err := messages.ParseCallID(text)
		if err != nil {
			return nil, err
		}
		s.Named = append(s.Named, id)
	}
	for _, text := range slices.Compact(slices.Sorted(slices.Values(m.GetActors()))) {
		name, id, ok := strings.Cut(text, "/")
		if !ok || name == "" || len(id) > messages.MaxMailboxKey {
			return nil, s.invalid("an actor must be PROCESSOR.CLASS/ID, such as shop.Cart/42, with an ID of at most %d bytes", messages.MaxMailboxKey)
		}
		if class := FindClass(view, name); class.Processor == nil || !s.Names(class, id) { // a class can have several names
			s.Actors = append(s.Actors, class.actor(id))
		}
	}
	if m.GetClass() != "" {
		if s.Class = FindClass(view, m.GetClass()); s.Class.Processor == nil {
			return nil, UnknownClass(op, m.GetClass())
		}
	}
	return s, nil
}

func (s *Selection) check(m Request) *messages.Error {
	switch {
	case len(m.GetIds()) > maxIDs:
		return s.invalid("too many call IDs: %d (limit %d)", len(m.GetIds()), maxIDs)
	case len(m.GetActors()) > maxActors:
		return s.invalid("too many actors: %d (limit %d)", len(m.GetActors()), maxActors)
	case m.GetWhere() != nil && m.GetClass() == "":
		return s.invalid("a filter on an attribute needs a class")
	case s.tag != "":
		_, refusal := messages.SortedTags(s.op, "", []string{s.tag})
		return refusal
	}
	return nil
}

func (s *Selection) invalid(format string, args ...any) *messages.Error {
	return messages.Errorf(messages.Invalid, s.op, "", format, args...)
}

// Names reports whether Actors has an actor of a deployed class.
func (s *Selection) Names(class *Class, id string) bool {
	return slices.ContainsFunc(s.Actors, func(a *Actor) bool { return a.Is(class, id) })
}

// AddClassActors adds the actors that Class and Where select to Actors. Without Where, that includes the
// actors that only have calls. It fails if there are too many.
func (s *Selection) AddClassActors(ctx context.Context, from Querier) error {
	if s.Class == nil {
		return nil
	}
	err := s.Class.Scan(ctx, from, s.Where, func(data *messages.ActorData, _ int64) error {
		if !Exists(data) {
			return nil
		}
		return s.addClassActor(data.ActorId, true)
	})
	if err != nil || s.Where != nil {
		return err
	}
	q := &messages.ErasableQuery{All: true, Classes: s.Class.actor("").selectors()}
	return Scan(ctx, from, s.Groups, q, func(_ messages.GroupID, page *messages.ErasablePage) error {
		for _, c := range page.Calls {
			if s.Class.actor(c.Key).owns(c) {
				if err := s.addClassActor(c.Key, false); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func (s *Selection) addClassActor(id string, exists bool) error {
	if s.Names(s.Class, id) {
		return nil
	}
	if len(s.Actors) == maxActors {
		return s.invalid("too many actors are selected (limit %d)", maxActors).WithHint("select fewer actors with --where, or name them with --actor")
	}
	a := s.Class.actor(id)
	a.Found = exists
	s.Actors = append(s.Actors, a)
	return nil
}
