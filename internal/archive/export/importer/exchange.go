package importer

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Actors that have exchanged unique values since an export cannot be replaced one at a time. They wait
// until the end of the import, and each cycle of them is then written in one step.

const (
	maxBlockedBytes = 64 << 20
	maxCycleBytes   = messages.MaxImportTogether * 3 / 4 // the stored handles of blobs can be longer
	blockedOverhead = 512                                // an estimate of the bytes that each actor needs besides its data
)

// blocked is an actor whose unique values belong to other actors.
type blocked struct {
	*line
	result     *messages.ImportResult
	order, low int // for cycles; 0 before the visit
	done       bool
}

// settle counts an actor's outcome, unless replacing other actors may still change it.
func (r *run) settle(l *line, result *messages.ImportResult) {
	if !r.mayExchange(result) || r.blockedBytes >= maxBlockedBytes {
		r.count(l, result)
		return
	}
	r.blocked[l.class] = append(r.blocked[l.class], &blocked{line: l})
	r.blockedBytes += blockedOverhead + proto.Size(l.actor)
}

func (r *run) mayExchange(result *messages.ImportResult) bool {
	return r.ReplaceUntil != 0 && result.Outcome == messages.ImportOutcome_IMPORT_NOT_UNIQUE
}

// exchange imports the blocked actors of a class, each after those that have its values.
func (r *run) exchange(ctx context.Context, class string) error {
	actors, b := r.blocked[class], batch{}
	for i, a := range actors {
		if !b.add(a.line) && i < len(actors)-1 {
			continue
		}
		results, err := r.request(ctx, class, b.take(), preview, nil)
		if err != nil {
			return err
		}
		for j, result := range results {
			actors[i+1-len(results)+j].result = result
		}
	}
	for _, cycle := range cycles(actors) {
		results, err := r.writeCycle(ctx, class, cycle)
		if err != nil {
			return err
		}
		for i, a := range cycle {
			if results != nil {
				a.result = results[i]
			}
			if r.count(a.line, a.result); writes(a.result) && !r.DryRun {
				r.replaced[[2]string{class, a.id}] = true
			}
		}
	}
	return nil
}

// writeCycle returns nil if the actors keep the results that they have.
func (r *run) writeCycle(ctx context.Context, class string, cycle []*blocked) ([]*messages.ImportResult, error) {
	var b batch
	members := map[string]bool{}
	for _, a := range cycle {
		b.add(a.line)
		members[a.id] = true
	}
	stays := func(holder string) bool { return !members[holder] && !r.replaced[[2]string{class, holder}] }
	isRefused := func(a *blocked) bool {
		return !writes(a.result) && (len(a.result.Holders) == 0 || slices.ContainsFunc(a.result.Holders, stays))
	}
	switch {
	case slices.ContainsFunc(cycle, isRefused):
		return nil, nil
	case len(cycle) > messages.MaxPageRows || len(cycle) > 1 && b.bytes > maxCycleBytes:
		r.warnings.print(fmt.Sprintf("%s: too many actors have exchanged unique values with this one (limit %d actors and %d bytes); delete this actor, and import again",
			r.place(cycle[0].number), messages.MaxPageRows, maxCycleBytes))
		return nil, nil
	case r.DryRun:
		return r.existence(ctx, class, b.actors)
	}
	return r.upload(ctx, class, b.actors, together)
}

// existence returns IMPORT_CREATED for each actor that is missing, and IMPORT_REPLACED for the others.
func (r *run) existence(ctx context.Context, class string, actors []*line) ([]*messages.ImportResult, error) {
	empty := make([]*line, len(actors))
	for i, l := range actors {
		empty[i] = &line{actor: &messages.ImportedActor{ActorId: l.id, State: "{}"}}
	}
	results, err := r.request(ctx, class, empty, preview, nil)
	for _, result := range results {
		if result.Outcome != messages.ImportOutcome_IMPORT_CREATED {
			result.Outcome = messages.ImportOutcome_IMPORT_REPLACED
		}
	}
	return results, err
}

// cycles returns the strongly connected components of the actors and their holders, with Tarjan's
// algorithm. Each follows those of its holders.
func cycles(actors []*blocked) (found [][]*blocked) {
	byID := make(map[string]*blocked, len(actors))
	for _, a := range actors {
		byID[a.id] = a
	}
	var stack []*blocked
	var visit func(*blocked)
	visit = func(a *blocked) {
		if a.order != 0 {
			return
		}
		stack = append(stack, a)
		a.order, a.low = len(stack), len(stack)
		for _, id := range a.result.Holders {
			if holder := byID[id]; holder != nil {
				if visit(holder); !holder.done {
					a.low = min(a.low, holder.low)
				}
			}
		}
		if a.low == a.order {
			cycle := slices.Clone(stack[a.order-1:])
			for _, member := range cycle {
				member.done = true
			}
			found, stack = append(found, cycle), stack[:a.order-1]
		}
	}
	for _, a := range actors {
		visit(a)
	}
	return found
}
