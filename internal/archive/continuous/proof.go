package continuous

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/archive"
	"github.com/elasticcode/flow/internal/archive/bucket"
)

// blobCheckInterval leaves a check ten minutes to find a missing blob within the hour.
const blobCheckInterval = 50 * time.Minute

var errUnproven = errors.New("no check in the last three minutes has shown that the backup can be restored")

// finding is the result of a check.
type finding struct {
	base      bucket.Base // the writer's base when the check started
	reach     int64       // a restore has everything from before this time
	lostBlobs int
	err       error // satisfies bucket.Unusable if the backup is at fault
}

// check is a periodic check of the bucket. It runs in the background, because listing a day's objects
// would delay the next segments.
type check struct {
	result  chan finding // nil if the check is not running
	started time.Time
	err     error // of the last run
}

func (c *check) start(now time.Time, run func() finding) {
	result := make(chan finding, 1)
	c.result, c.started = result, now
	go func() { result <- run() }()
}

// due reports whether the check should start. A failed check is repeated sooner.
func (c *check) due(now time.Time, interval time.Duration) bool {
	if c.err != nil {
		interval = retryDelay
	}
	return c.result == nil && now.Sub(c.started).Abs() >= interval
}

// take returns the result of a check that has finished. If wait is set, it waits for a running one.
func (c *check) take(wait bool) (f finding, ok bool) {
	if c.result == nil || !wait && len(c.result) == 0 {
		return f, false
	}
	f = <-c.result
	c.result, c.err = nil, f.err
	return f, true
}

// proven reports whether a recent plan has reached a heartbeat, and nothing has contradicted it.
func (w *Writer) proven() bool {
	return w.restorable() && w.reached && w.blobCheck.err == nil && bucket.Recent(w.status.CheckedAt, w.Now())
}

// prove writes a heartbeat and starts the checks, if they are due. The log must be complete up to the
// header's time. It waits for the plan only if there is no valid proof.
func (w *Writer) prove(ctx context.Context, to Destination, h archive.Header) error {
	now, base := h.Time(), w.base
	if !w.restorable() { // the next base is checked as soon as it is stored
		w.reached, w.logCheck.started, w.blobCheck.started = false, time.Time{}, time.Time{}
	}
	plan := w.restorable() && w.logCheck.due(now, bucket.HeartbeatInterval)
	if plan || now.Sub(w.heartbeatAt).Abs() >= bucket.HeartbeatInterval {
		heartbeat := w.header(bucket.KindAlive, h, w.last.Position)
		heartbeat.Last = w.next - 1
		if err := to.Folder.PutHeartbeat(ctx, heartbeat); err != nil {
			return err
		}
		if w.heartbeatAt = now; plan {
			w.logCheck.start(now, func() finding { return checkLog(ctx, to.Folder, base, heartbeat) })
			w.collectPlan(!w.proven())
		}
	}
	if w.restorable() && w.blobCheck.due(now, blobCheckInterval) {
		w.blobCheck.start(now, func() finding {
			return finding{base: base, err: w.inventory.Check(ctx, to.Folder, base, to.Recipients)}
		})
	}
	return nil
}

// checkLog plans a restore of the latest state, and checks that it reaches a heartbeat.
func checkLog(ctx context.Context, f bucket.Folder, base bucket.Base, heartbeat bucket.Header) finding {
	if _, found := f.KeptClaim(ctx, heartbeat.Network); found {
		return finding{base: base, err: bucket.ErrTaken}
	}
	bases, err := f.Bases(ctx)
	if err != nil {
		return finding{base: base, err: err}
	}
	header, plan, err := f.PlanBase(ctx, bucket.Latest(bases, time.Time{}))
	reach := heartbeat.Time
	switch {
	case err != nil:
	case !slices.Contains(bases, base):
		err = bucket.Missing(f.BaseKey(base))
	case plan.Problem != nil:
		err = plan.Problem
	case !plan.End.Reaches(heartbeat):
		// Listings can lag, and a new base would not help. Each step checks that the last object exists.
		if reach = plan.End.Time; !bucket.Recent(reach, time.UnixMicro(heartbeat.Time)) {
			err = fmt.Errorf("a restore would stop before %s", f.LogKey(plan.End.Number+1))
		}
	}
	return finding{base, reach, header.LostBlobs, err}
}

func (w *Writer) collectPlan(wait bool) {
	switch f, ok := w.logCheck.take(wait); {
	case !ok || f.base != w.base || !w.restorable():
	case f.err == nil:
		w.reached, w.status.CheckedAt, w.status.LostBlobs = true, f.reach, int64(f.lostBlobs)
	case errors.Is(f.err, bucket.ErrTaken):
		w.reached, w.synced = false, false
	case bucket.Unusable(f.err):
		w.reject(f)
	}
}

func (w *Writer) collectBlobs(wait bool) {
	if f, ok := w.blobCheck.take(wait); ok && bucket.Unusable(f.err) {
		w.blobCheck = check{}
		if f.base == w.base {
			w.reject(f)
		}
	}
}

// reject makes the writer replace a base from which a restore would fail.
func (w *Writer) reject(f finding) {
	w.Logger.Warn("the backup cannot be restored, so a new base backup is needed", "event", "backup_failed", "error", f.err)
	w.incomplete, w.broken, w.synced, w.reached = f.base, true, false, false
	w.logCheck.started = time.Time{}
}

// doubt returns why a backup that seems complete is not proven, or nil.
func (w *Writer) doubt() error {
	if !w.restorable() || w.proven() || w.status.SupersededBy != "" {
		return nil
	}
	for _, err := range []error{w.blobCheck.err, w.logCheck.err} {
		if err != nil {
			return fmt.Errorf("cannot check the backup: %w", err)
		}
	}
	return errUnproven
}
