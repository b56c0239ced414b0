package bucket

import (
	"context"
	"maps"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/internal/blob"
)

const concurrentHeaders = 8

// Inventory has the blobs that a base and the segments after it need. It lets repeated checks read each
// segment's header only once. The zero value is empty.
type Inventory struct {
	base   Base
	last   uint64 // the number of the last segment that was read
	needed map[blob.Hash]bool
}

// Check returns an error that satisfies Unusable if a restore from a base would lack a blob that is
// encrypted for the recipients. Bases share their blobs, so a lifecycle rule for old objects can break
// even the latest one.
func (v *Inventory) Check(ctx context.Context, f Folder, base Base, recipients Recipients) error {
	header, plan, err := f.PlanBase(ctx, base)
	if err != nil {
		return err
	} else if plan.Problem != nil {
		return plan.Problem
	}
	if v.base != base {
		*v = Inventory{base: base, last: base.Number - 1, needed: map[blob.Hash]bool{}}
		v.add(header)
	}
	if err := v.extend(ctx, f, plan.End.Number); err != nil || len(v.needed) == 0 {
		return err
	}
	missing := maps.Clone(v.needed)
	err = f.Blobs(ctx, nil, func(b Blob) {
		if b.KeyID == recipients.ID {
			delete(missing, b.Hash)
		}
	})
	if err != nil {
		return err
	}
	for hash := range missing {
		return Missing(f.blobPrefix(hash) + ".*")
	}
	return nil
}

func (v *Inventory) add(h Header) {
	for _, hash := range h.Blobs {
		v.needed[hash] = true
	}
}

// extend adds the blobs of the segments up to a number.
func (v *Inventory) extend(ctx context.Context, f Folder, last uint64) error {
	var mu sync.Mutex
	reads, reading := errgroup.WithContext(ctx)
	reads.SetLimit(concurrentHeaders)
	for number := v.last + 1; number <= last && reading.Err() == nil; number++ {
		reads.Go(func() error {
			h, err := f.Header(reading, f.LogKey(number))
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				v.add(h)
			}
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return err
	}
	v.last = last
	return ctx.Err()
}
