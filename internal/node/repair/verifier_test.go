package repair

import (
	"errors"
	"log/slog"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/raftstore"
)

func TestFilesAreVerifiedOnceForEachRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &fakeDisk{size: 1 << 20}
		s := &Scrubber{Monitor: OpenMonitor(t.TempDir()), Files: d.files, Opened: func() bool { return true }, Log: slog.New(slog.DiscardHandler)}
		v := NewVerifier(s)
		check := func(repair string, want error, reads int, damaged bool) {
			t.Helper()
			if err := v.verify(t.Context(), repair); !errors.Is(err, want) || len(d.read) != reads || s.Monitor.Suspected() != damaged {
				t.Fatalf("got %v after reading %v; damaged: %t", err, d.read, s.Monitor.Suspected())
			}
		}
		check("first", errVerifying, 0, false)
		go v.Run(t.Context())
		for range 3 { // the repair waits for a slower server
			check("first", nil, 2, false)
			time.Sleep(verificationLifetime - time.Second)
		}
		time.Sleep(2 * time.Second)
		check("first", nil, 4, false)

		d.faults = []error{syscall.EIO}
		for range 2 {
			check("second", syscall.EIO, 6, false)
			time.Sleep(verificationLifetime - time.Second)
		}
		check("second", nil, 8, false)

		d.faults = []error{raftstore.ErrCorrupt, raftstore.ErrCorrupt}
		check("third", nil, 10, true)
	})
}
