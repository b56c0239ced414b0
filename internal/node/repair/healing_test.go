package repair

import (
	"context"
	"errors"
	"log/slog"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/elasticcode/flow/raftstore"
)

func TestOnlyDamageThatRemainsNeedsARepair(t *testing.T) {
	damage := raftstore.Healable(raftstore.ErrCorrupt)
	for name, c := range map[string]struct {
		state, healing, afterwards  error
		tried, suspected, confirmed bool
	}{
		"healed":           {tried: true},
		"no quorum":        {healing: errors.New("no quorum"), afterwards: damage, tried: true, suspected: true},
		"still damaged":    {afterwards: damage, tried: true, suspected: true, confirmed: true},
		"damaged state":    {state: raftstore.ErrCorrupt, suspected: true, confirmed: true},
		"unreadable state": {state: syscall.EIO, suspected: true, confirmed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			log, tried := damage, false
			files := []raftstore.File{
				{Path: "log", Read: func(raftstore.Pace) error { return log }, Heal: func(context.Context) error { log, tried = c.afterwards, true; return c.healing }},
				{Path: "state", Read: func(raftstore.Pace) error { return c.state }},
			}
			s := &Scrubber{Monitor: OpenMonitor(t.TempDir()), Files: func() ([]raftstore.File, error) { return files, nil },
				Opened: func() bool { return true }, Log: slog.New(slog.DiscardHandler)}
			s.Monitor.Suspect("log", damage)
			s.checkSuspicion(t.Context())
			if suspected, confirmed := s.Monitor.Suspected(), s.Monitor.Condition() != nil; tried != c.tried || suspected != c.suspected || confirmed != c.confirmed {
				t.Errorf("%s: tried %t, suspected %t, confirmed %t", name, tried, suspected, confirmed)
			}
		})
	}
}
