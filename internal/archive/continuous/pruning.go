package continuous

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/blob"
)

const concurrentDeletes = 8

// retention decides which blobs some bases and the segments after them need. A segment relies only on
// copies that were uploaded since the latest base started, so it does not have to be read.
type retention struct {
	first  uint64 // the number of the oldest base
	listed map[blob.Hash]bool
}

func (r retention) add(ctx context.Context, f bucket.Folder, base bucket.Base) error {
	h, err := f.Header(ctx, f.BaseKey(base))
	if err != nil {
		return err
	}
	for _, hash := range h.Blobs {
		r.listed[hash] = true
	}
	return nil
}

func (r retention) keeps(b bucket.Blob) bool { return b.Number >= r.first || r.listed[b.Hash] }

// prune deletes the objects that are not needed to restore to the given time or a later one. It deletes
// nothing if a base that it keeps is unreadable.
func prune(ctx context.Context, f bucket.Folder, since time.Time) error {
	bases, err := f.Bases(ctx)
	oldest := slices.Index(bases, bucket.Latest(bases, since))
	if err != nil || oldest < 0 {
		return err
	}
	needed := retention{first: bases[oldest].Number, listed: map[blob.Hash]bool{}}
	segments, err := f.Log(ctx, 0, needed.first-1) // the writer continues from the object before a base
	if err != nil || oldest == 0 && len(segments) == 0 {
		return err
	}
	for _, base := range bases[oldest:] {
		if err := needed.add(ctx, f, base); err != nil {
			return err
		}
	}
	// Bases go first, so that each remaining base is complete. Segments go last, so that they show
	// that an interrupted run has work left.
	for _, base := range bases[:oldest] {
		if err := f.Delete(ctx, f.BaseKey(base)); err != nil {
			return err
		}
	}
	err = deleteAll(ctx, f, func(remove func(string)) error {
		return f.Blobs(ctx, nil, func(b bucket.Blob) {
			if !needed.keeps(b) {
				remove(f.BlobKey(b))
			}
		})
	})
	if err != nil {
		return err
	}
	return deleteAll(ctx, f, func(remove func(string)) error {
		for _, number := range segments {
			remove(f.LogKey(number))
		}
		return nil
	})
}

// deleteAll concurrently deletes the keys that list passes to its argument.
func deleteAll(ctx context.Context, f bucket.Folder, list func(remove func(key string)) error) error {
	deletes, ctx := errgroup.WithContext(ctx)
	deletes.SetLimit(concurrentDeletes)
	err := list(func(key string) {
		if ctx.Err() == nil {
			deletes.Go(func() error { return f.Delete(ctx, key) })
		}
	})
	return cmp.Or(deletes.Wait(), err)
}
