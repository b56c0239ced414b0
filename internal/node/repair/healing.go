package repair

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/raftstore"
)

// heal removes the damage that needs no repair, and returns any that remains. After another error, such as
// a missing quorum, it must be called again.
func (s *Scrubber) heal(ctx context.Context) (path string, err error) {
	pace := func(bytes int) error { s.verified.Add(uint64(bytes)); return ctx.Err() }
	files, err := s.Files()
	if err != nil {
		return "", err
	}
	// All files are read first, because a log must not be truncated if the state is damaged too.
	var damaged []raftstore.File
	unread := false
	for _, f := range files {
		switch err := f.Verify(pace); {
		case errors.Is(err, raftstore.ErrHealable) && f.Heal != nil && !plant.On(plant.OldDamageStops):
			damaged = append(damaged, f)
		case errors.Is(err, raftstore.ErrCorrupt):
			return f.Path, err
		case err != nil:
			unread = true
		}
	}
	if unread {
		return s.findDamage(ctx, "")
	}
	for _, f := range slices.Backward(damaged) { // the small files come last, and need no quorum
		failed := f.Heal(ctx)
		if err := f.Verify(pace); err != nil {
			return f.Path, cmp.Or(failed, err)
		}
		s.Log.Warn("removed the damage without losing data; check this server's disk", "event", "damage_healed", "path", f.Path)
	}
	return "", nil
}
