package continuous

import (
	"cmp"
	"context"
	"time"

	"github.com/elasticcode/flow/internal/archive/bucket"
)

// locate finds the end of the log, unless the bucket still has the object that the writer remembers.
// The bucket can have been emptied or rolled back.
func (w *Writer) locate(ctx context.Context, f bucket.Folder) (err error) {
	held := true
	if w.last.Kind != "" {
		if held, err = f.Holds(ctx, bucket.Position{Generation: w.last.Generation, Number: w.next - 1, Time: w.last.Time}); err != nil {
			return err
		}
	}
	if held && w.synced {
		return nil
	}
	return w.sync(ctx, f, !held)
}

// sync reads the end of the log, and determines whether a restore reaches it. If the log was truncated,
// the next object starts a new generation, because it reuses a number.
func (w *Writer) sync(ctx context.Context, f bucket.Folder, truncated bool) error {
	bases, err := f.Bases(ctx)
	if err != nil {
		return err
	}
	base := bucket.Latest(bases, time.Time{})
	next, last, err := f.EndFrom(ctx, max(base.Number, 1))
	if err != nil {
		return err
	}
	if truncated {
		last.Position = nil
	}
	_, plan, err := f.PlanBase(ctx, base)
	if err != nil {
		return err
	}
	if last.Kind == bucket.KindClaim {
		_ = f.KeepClaim(ctx, last) // only a promotion by an earlier release has not done this
	} else if claim, found := f.KeptClaim(ctx, f.Name()); found {
		last = claim
	}
	reached := plan.Problem == nil && plan.End.Number+1 >= next && plan.End.Generation.Matches(last.Generation)
	// A gap that is still open shows that an earlier leader has rejected the base.
	rejected := base == w.incomplete || base.Time == w.status.BaseAt && w.status.GapFrom > 0 && w.status.GapUntil == 0
	broken := !reached || rejected || base.Time < w.status.BaseAt || last.Base.Number > base.Number || last.Position == nil
	if s := w.status; broken && last.Kind != bucket.KindClaim && plan.End.Time < s.Position {
		w.openGap(cmp.Or(plan.End.Time, s.Since))
		s.Position = plan.End.Time
	}
	w.synced, w.next, w.last, w.base, w.broken = true, next, last, base, broken
	w.recent.clear()
	return nil
}
