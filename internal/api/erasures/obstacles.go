package erasures

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/messages"
)

// maxListed limits the calls in an error.
const maxListed = 10

// plan has the calls and actors that one request erases.
type plan struct {
	*selection.Selection
	source selection.Source
}

// find fills or updates the selection. It fails if a selected call cannot be erased now.
func (s *plan) find(ctx context.Context) error {
	err := s.FindCalls(ctx, s.source, func() error {
		if obstacles := s.unfinished(); len(obstacles) > 0 { // they could create children forever
			return refusal(obstacles)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.checkNeeded(ctx)
}

func (s *plan) unfinished() (obstacles []string) {
	for id, c := range s.Calls {
		if c.Obstacle != "" {
			obstacles = append(obstacles, fmt.Sprintf("%s (%s) is %s", id, c.Name, c.Obstacle))
		}
	}
	return obstacles
}

// checkNeeded fails if an unfinished call outside the selection may still read a selected one.
func (s *plan) checkNeeded(ctx context.Context) error {
	steps := map[messages.CallID][]messages.CallID{}
	for id, c := range s.Calls {
		if owner := messages.CallIDFrom(c.NeededBy); !owner.IsZero() && s.Calls[owner] == nil {
			steps[owner] = append(steps[owner], id)
		}
	}
	var obstacles []string
	err := s.LookUp(ctx, slices.SortedFunc(maps.Keys(steps), selection.CompareIDs), func(owner *messages.Erasable) {
		for _, id := range steps[messages.CallIDFrom(owner.Id)] {
			if owner.Obstacle != "" {
				obstacles = append(obstacles, fmt.Sprintf("%s (%s) is needed by %s", id, s.Calls[id].Name, messages.CallIDFrom(owner.Id)))
			}
		}
	})
	if err == nil && len(obstacles) > 0 {
		return refusal(obstacles)
	}
	return err
}

func refusal(obstacles []string) error {
	slices.Sort(obstacles)
	list := strings.Join(obstacles[:min(len(obstacles), maxListed)], ", ")
	if len(obstacles) > maxListed {
		list += fmt.Sprintf(", and %d more", len(obstacles)-maxListed)
	}
	return messages.Errorf(messages.Conflict, op, "", "%s cannot be erased yet: %s", rpc.Count(len(obstacles), "call"), list).
		WithHint("nothing was erased; wait for the unfinished calls, or cancel them with `flowcli call cancel ID`")
}

func (s *plan) countActors() (n uint32) {
	for _, a := range s.Actors {
		if a.Found {
			n++
		}
	}
	return n
}
