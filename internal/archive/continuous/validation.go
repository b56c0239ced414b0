package continuous

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/archive/bucket"
	"github.com/elasticcode/flow/internal/blob"
)

// validate compares what the writer remembers with the bucket, which can have been emptied or rolled
// back. It checks the log's last object every time, and the base less often.
func (w *Writer) validate(ctx context.Context, f bucket.Folder) (err error) {
	held := true
	if w.last.Kind != "" {
		if held, err = f.Holds(ctx, bucket.Position{Generation: w.last.Generation, Number: w.next - 1, Time: w.last.Time}); err != nil {
			return err
		}
	}
	if now := w.Now(); w.synced && w.base.Number > 0 && now.Sub(w.checkedAt) >= checkInterval {
		bases, err := f.Bases(ctx)
		if err != nil {
			return err
		}
		w.synced, w.checkedAt = bucket.Latest(bases, time.Time{}) == w.base, now
	}
	if held && w.synced {
		return nil
	}
	return w.sync(ctx, f, !held)
}

// sync finds the end of the log. If the log was truncated, the next object starts a new generation,
// because it reuses a number.
func (w *Writer) sync(ctx context.Context, f bucket.Folder, truncated bool) error {
	bases, err := f.Bases(ctx)
	if err != nil {
		return err
	}
	base := bucket.Latest(bases, time.Time{})
	first := max(base.Number, 1)
	numbers, last, err := f.Tail(ctx, first-1)
	if bucket.Unusable(err) {
		w.Logger.Warn("cannot continue the backup's log", "event", "backup_failed", "error", err)
		last = bucket.Header{}
	} else if err != nil {
		return err
	}
	if truncated {
		last.Position = nil
	}
	next := first
	if len(numbers) > 0 {
		next = numbers[len(numbers)-1] + 1
	}
	header, err := f.Header(ctx, f.BaseKey(base))
	if err != nil && !bucket.Unusable(err) {
		return err
	}
	present := slices.DeleteFunc(numbers, func(n uint64) bool { return n < first })
	broken := err != nil || base == w.incomplete || base.Time < w.status.BaseAt || last.Base.Number > base.Number ||
		uint64(len(present)) < next-first || last.Position == nil || !header.Generation.Matches(last.Generation)
	if broken && last.Kind != bucket.KindClaim {
		if err := w.retract(ctx, f, base); err != nil {
			return err
		}
	}
	w.synced, w.next, w.last, w.base, w.broken = true, next, last, base, broken
	w.recent.clear()
	return nil
}

// retract lowers the reported position to what the bucket can still restore.
func (w *Writer) retract(ctx context.Context, f bucket.Folder, base bucket.Base) error {
	s := w.status
	reach, err := f.Reach(ctx, base)
	if err != nil || reach >= s.Position {
		return err
	}
	w.openGap(cmp.Or(reach, s.Since))
	s.Position = reach
	return nil
}

// lacksBlobs reports whether a blob of a base has gone. Bases share their blobs, so a lifecycle rule
// for old objects can break even the latest one.
func lacksBlobs(ctx context.Context, f bucket.Folder, base bucket.Base) (bool, error) {
	needed := retention{listed: map[blob.Hash]bool{}}
	if err := needed.add(ctx, f, base); bucket.Unusable(err) {
		return true, nil
	} else if err != nil || len(needed.listed) == 0 {
		return false, err
	}
	err := f.Blobs(ctx, nil, func(b bucket.Blob) { delete(needed.listed, b.Hash) })
	return err == nil && len(needed.listed) > 0, err
}
