package repair

import (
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

	// Repairs share a verification that has not begun.
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		d, opened := &fakeDisk{faults: []error{syscall.EIO}}, true
		v := NewVerifier(&Scrubber{Monitor: OpenMonitor(t.TempDir()), Files: d.files, Opened: func() bool { return opened }, Log: slog.New(slog.NewTextHandler(&log, nil))})
		first, second := v.request("first"), v.request("second")
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go v.Run(ctx)
		time.Sleep(verificationLifetime)
		if err := v.verify(ctx, "first"); first != second || !errors.Is(err, syscall.EIO) || len(d.read) != 2 {
			t.Errorf("got %v after reading %v", err, d.read)
		}
		v.request("third") // succeeds
		synctest.Wait()
		opened = false
		v.request("fourth") // is stopped
		synctest.Wait()
		stop()
		if synctest.Wait(); strings.Count(log.String(), "scrub_failed") != 1 {
			t.Errorf("only the first verification has failed, but the log is\n%s", &log)
		}
	})
}
