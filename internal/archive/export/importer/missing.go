package importer

import (
	"context"

	"github.com/elasticcode/flow/messages"
)

// listMissing reports the actors that the import would create. An erasure does not record its actors, so
// these are all that may have been erased.
func (r *run) listMissing(ctx context.Context) error {
	var b batch
	flush := func() error {
		actors := b.take()
		results, err := r.existence(ctx, b.class, actors)
		for i, result := range results {
			if result.Outcome == messages.ImportOutcome_IMPORT_CREATED {
				r.Missing(b.class, actors[i].id)
			}
		}
		return err
	}
	err := r.eachLine(ctx, func(l *line) error {
		if l.class != b.class {
			if err := flush(); err != nil {
				return err
			}
		}
		if b.class = l.class; l.actor != nil && b.add(l) {
			return flush()
		}
		return nil
	})
	if err != nil {
		return err
	}
	return flush()
}
