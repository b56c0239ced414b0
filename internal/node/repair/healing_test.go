package repair

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/raftstore"
)

func TestOnlyDamageThatRemainsNeedsARepair(t *testing.T) {
	damage := raftstore.Healable(raftstore.ErrCorrupt)
	for name, c := range map[string]struct {
		state, healing, afterwards  error
		log, listing                error // of the reads after the damage was found
		tried, suspected, confirmed bool
	}{
		"healed":           {tried: true},
		"no quorum":        {healing: errors.New("no quorum"), afterwards: damage, tried: true, suspected: true},
		"still damaged":    {afterwards: damage, tried: true, suspected: true, confirmed: true},
		"damaged state":    {state: raftstore.ErrCorrupt, suspected: true, confirmed: true},
		"no way to heal":   {state: damage, suspected: true, confirmed: true},
		"lost entries":     {log: raftstore.ErrCorrupt, suspected: true, confirmed: true},
		"failed listing":   {listing: syscall.EIO, suspected: true},
		"unreadable state": {state: syscall.EIO, suspected: true, confirmed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			log, tried, listings, reads := damage, false, 0, 0
			files := []raftstore.File{
				{Path: "log", Read: func(pace raftstore.Pace) error { reads++; return cmp.Or(pace(1), log) }, Heal: func(context.Context) error { log, tried = c.afterwards, true; return c.healing }},
				{Path: "state", Read: func(raftstore.Pace) error { return c.state }},
			}
			list := func() ([]raftstore.File, error) {
				if listings++; listings == 1 {
					return files, nil
				}
				log = cmp.Or(c.log, log)
				return files, c.listing
			}
			var output strings.Builder
			s := &Scrubber{Monitor: OpenMonitor(t.TempDir()), Files: list,
				Opened: func() bool { return true }, Log: slog.New(slog.NewTextHandler(&output, nil))}
			s.Monitor.Suspect("log", damage)
			began := time.Now()
			if s.checkSuspicion(t.Context()); (time.Since(began) == 0) != c.confirmed { // only a repair must not wait
				t.Errorf("%s: the check took %v", name, time.Since(began))
			}
			if suspected, confirmed := s.Monitor.Suspected(), s.Monitor.Condition() != nil; tried != c.tried || suspected != c.suspected || confirmed != c.confirmed {
				t.Errorf("%s: tried %t, suspected %t, confirmed %t", name, tried, suspected, confirmed)
			}
			if s.Verified() != uint64(reads) || strings.Contains(output.String(), "damage_healed") == c.suspected {
				t.Errorf("%s: counted %d of %d bytes, and logged\n%s", name, s.Verified(), reads, &output)
			}
		})
	}
}
