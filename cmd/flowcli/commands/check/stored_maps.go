package check

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// minEntries is the number of entries that are read from each end of a map, however many actors share the limit.
const minEntries = 5

// checkMaps checks the first and the last entries of an actor's maps. actors is the size of its class.
func (k *checking) checkMaps(ctx context.Context, g *sampleGroup, class string, methods []string, actor *messages.ActorInfo, actors int64) error {
	if !k.hasDeclaredMaps() {
		return nil
	}
	share := max(int64(k.limit)/max(actors, 1), 2*minEntries)
	for _, m := range actor.Maps {
		if m.Entries == 0 {
			continue
		}
		// An entry can be older than its actor's state, so only the serving commit can excuse a problem.
		s := sample{id: actor.ActorId, timeout: sampleTimeout, examine: func(ctx context.Context, e *examiner) ([]problem, error) {
			method, err := e.anyMethod(ctx, methods)
			if err != nil || method == "" { // the check of the state reports a missing class
				return nil, err
			}
			if m.Entries <= share {
				return e.entries(ctx, class, method, actor.ActorId, &messages.MapRange{Map: m.Name}, share)
			}
			problems, err := e.entries(ctx, class, method, actor.ActorId, &messages.MapRange{Map: m.Name}, share/2)
			if err != nil || len(problems) > 0 {
				return problems, err
			}
			return e.entries(ctx, class, method, actor.ActorId, &messages.MapRange{Map: m.Name, Reverse: true}, share/2)
		}}
		if err := k.examine(ctx, g, s); err != nil {
			return err
		}
		if m.Entries > share {
			k.report.skip("map", "of "+g.subject+" in part; to read more entries, raise --limit")
		}
	}
	return nil
}

func (k *checking) hasDeclaredMaps() bool {
	language := k.working.config.Code.Language
	return language == messages.Go || language == messages.Python
}

// entries checks up to limit entries of a range.
func (e *examiner) entries(ctx context.Context, class, method, actorID string, r *messages.MapRange, limit int64) ([]problem, error) {
	for more := true; more && limit > 0; {
		r.Limit = int32(min(limit, messages.MaxMapPage))
		page, err := e.net.Actor(class, actorID).ReadMap(ctx, r)
		if err != nil || len(page.Entries) == 0 {
			return nil, err
		}
		reason, declared, err := e.session.MapMisfit(ctx, method, r.Map, page.Entries)
		switch {
		case err != nil || reason != "":
			problems, err := typeProblems(reason, err)
			for i := range problems {
				problems[i].key = r.Map
			}
			return problems, err
		case !declared && e.config.Code.Language == messages.Go:
			return nil, skipped("no handler declares the types of " + r.Map + " with flow.Uses")
		case !declared:
			return []problem{{level: levelChange, key: "undeclared " + r.Map, text: "the map " + r.Map + " is stored, but the class does not declare it"}}, nil
		}
		more, limit, r.After = page.More, limit-int64(len(page.Entries)), page.Entries[len(page.Entries)-1].Key
	}
	return nil, nil
}
