package repair

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/raftstore"
)

const (
	scrubPeriod  = 12 * time.Hour
	scrubDelay   = 10 * time.Minute // after a start, and after an error
	minScrubRate = 1 << 20          // bytes a second
	minScrubRest = 100 * time.Millisecond
	saveEvery    = time.Minute // the progress of a pass

	// openTimeout is how long the check of a suspicion waits for the replicas to open.
	openTimeout = 5 * time.Second
	checkPause  = 5 * time.Second // between two checks of suspicions
)

// Scrubber reads all of a server's state and logs periodically, and immediately if damage is suspected.
type Scrubber struct {
	Monitor *Monitor
	Files   func() ([]raftstore.File, error) // ordered by path
	Opened  func() bool                      // whether Files includes all replicas
	Delay   time.Duration                    // if not 0, it replaces scrubDelay and scrubPeriod as pauses
	Log     *slog.Logger

	verified atomic.Uint64
}

// scrubProgress is stored, so that frequent restarts do not keep the last files from being read.
type scrubProgress struct {
	Began time.Time // of the latest pass
	After string    // the last path that the pass has verified, or "" once it is complete
}

var errSuspected = errors.New("damage is suspected")

// Verified returns the number of bytes that were read since the start.
func (s *Scrubber) Verified() uint64 { return s.verified.Load() }

// Run returns when it has confirmed damage, or when ctx ends.
func (s *Scrubber) Run(ctx context.Context) {
	var progress scrubProgress
	_, _ = readRecord(s.Monitor.dir, scrubFile, &progress) // without it, a new pass begins
	delay, period := cmp.Or(s.Delay, scrubDelay), cmp.Or(s.Delay, scrubPeriod)
	for notBefore := time.Now().Add(delay); ctx.Err() == nil && s.Monitor.Condition() == nil; {
		if s.Monitor.Suspected() {
			s.checkSuspicion(ctx)
			continue
		}
		wait := time.Until(notBefore)
		if progress.After == "" {
			wait = max(wait, min(period, time.Until(progress.Began.Add(period)))) // the clock may have been ahead
		}
		err := s.rest(ctx, wait)
		if err == nil {
			err = s.pass(ctx, &progress)
		}
		if err != nil && !errors.Is(err, errSuspected) && ctx.Err() == nil {
			s.Log.Warn("cannot verify this server's files; retrying later", "event", "scrub_failed", "error", err)
			notBefore = time.Now().Add(delay)
		}
	}
}

// rest waits, unless ctx ends or damage is suspected.
func (s *Scrubber) rest(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-s.Monitor.suspected:
		return errSuspected
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pass verifies the remaining files at a rate that covers all files in one period.
func (s *Scrubber) pass(ctx context.Context, progress *scrubProgress) error {
	files, err := s.Files()
	if err != nil {
		return err
	}
	var total int64
	for _, f := range files {
		total += f.Size
	}
	rate := max(minScrubRate, float64(total)/scrubPeriod.Seconds())
	due := time.Now()
	pace := func(bytes int) error {
		s.verified.Add(uint64(bytes))
		due = due.Add(time.Duration(float64(bytes) / rate * float64(time.Second)))
		switch ahead := time.Until(due); {
		case ahead >= minScrubRest:
			return s.rest(ctx, ahead)
		case ahead < -time.Second: // a pause must not cause a burst
			due = time.Now()
		}
		return ctx.Err()
	}
	if progress.After == "" {
		progress.Began = time.Now()
	}
	saved := time.Now()
	for _, f := range files {
		if f.Path <= progress.After {
			continue
		}
		switch err := f.Read(pace); {
		case errors.Is(err, raftstore.ErrCorrupt):
			s.Monitor.Suspect(f.Path, err)
			return errSuspected
		case errors.Is(err, errSuspected) || ctx.Err() != nil:
			return cmp.Or(ctx.Err(), err)
		case err != nil: // an I/O error proves no damage, and must not hide the other files
			s.Log.Warn("cannot verify a file", "event", "scrub_failed", "path", f.Path, "error", err)
		}
		if progress.After = f.Path; time.Since(saved) >= saveEvery {
			saved = time.Now()
			s.save(progress)
		}
	}
	progress.After = ""
	s.save(progress)
	s.Log.Debug("verified this server's files", "event", "scrub_completed", "bytes", total)
	return nil
}

func (s *Scrubber) save(progress *scrubProgress) {
	if err := writeRecord(s.Monitor.dir, scrubFile, progress); err != nil {
		s.Log.Warn("cannot save the progress of the scrub", "error", err)
	}
}

// checkSuspicion confirms or clears the suspicion, unless the files cannot be read.
func (s *Scrubber) checkSuspicion(ctx context.Context) {
	suspected := s.Monitor.current()
	path, err := s.findDamage(ctx, suspected.Path)
	switch {
	case errors.Is(err, raftstore.ErrCorrupt):
		s.Log.Error("this server's data is damaged", "event", "damage_found", "error", err)
		if errors.Is(err, raftstore.ErrHealable) {
			path, err = s.heal(ctx)
		}
		if err == nil {
			err = s.Monitor.clear()
		} else if errors.Is(err, raftstore.ErrCorrupt) {
			err = s.Monitor.confirm(path, err)
		}
	case err == nil:
		s.Log.Warn("a read found damage, but all files are intact now", "event", "damage_not_confirmed", "error", suspected.Reason)
		err = s.Monitor.clear()
	}
	if err != nil && ctx.Err() == nil {
		s.Log.Warn("cannot check this server's files for damage", "event", "scrub_failed", "error", err)
	}
	if s.Monitor.Condition() == nil {
		wake.After(ctx, checkPause)
	}
}

// findDamage verifies all files at full speed, starting with one path.
func (s *Scrubber) findDamage(ctx context.Context, first string) (path string, err error) {
	for until := time.Now().Add(openTimeout); !s.Opened() && time.Now().Before(until) && wake.After(ctx, minScrubRest); {
	}
	files, err := s.Files()
	if i := slices.IndexFunc(files, func(f raftstore.File) bool { return f.Path == first }); i > 0 {
		files[0], files[i] = files[i], files[0]
	}
	for _, f := range files {
		problem := f.Verify(func(bytes int) error { s.verified.Add(uint64(bytes)); return ctx.Err() })
		if errors.Is(problem, raftstore.ErrCorrupt) {
			return f.Path, problem
		}
		err = cmp.Or(err, problem)
	}
	return "", cmp.Or(ctx.Err(), err)
}
