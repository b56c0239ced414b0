package repair

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/raftstore"
)

// fakeDisk has the files a and b.
type fakeDisk struct {
	size int64 // of each file

	mu     sync.Mutex
	faults []error  // the results of the next reads of a
	read   []string // the files that were read completely
}

func (d *fakeDisk) files() (files []raftstore.File, _ error) {
	for _, path := range []string{"a", "b"} {
		files = append(files, raftstore.File{Path: path, Size: d.size, Read: func(pace raftstore.Pace) (err error) {
			for range 16 {
				if err := pace(int(d.size / 16)); err != nil {
					return err
				}
			}
			d.mu.Lock()
			defer d.mu.Unlock()
			if d.read = append(d.read, path); path == "a" && len(d.faults) > 0 {
				err, d.faults = d.faults[0], d.faults[1:]
			}
			return err
		}})
	}
	return files, nil
}

// scrub runs a server's scrubber for some time, and returns its monitor and the files that it has read.
func (d *fakeDisk) scrub(t *testing.T, dir string, length time.Duration) (*Monitor, []string) {
	ctx, cancel := context.WithTimeout(t.Context(), length)
	defer cancel()
	s := &Scrubber{Monitor: OpenMonitor(dir), Files: d.files, Opened: func() bool { return true }, Log: slog.New(slog.DiscardHandler)}
	d.read = nil
	s.Run(ctx)
	return s.Monitor, d.read
}

func TestScrubIsPacedAndResumesAfterAStart(t *testing.T) {
	type run struct {
		length time.Duration
		read   []string
	}
	for size, runs := range map[int64][]run{
		64 << 20: {{10 * time.Minute, nil}, {11*time.Minute + 10*time.Second, []string{"a"}}, {time.Hour, []string{"b"}}, {10 * time.Hour, nil}, {2 * time.Hour, []string{"a", "b"}}},
		1 << 40:  {{6 * time.Hour, nil}, {7 * time.Hour, []string{"a"}}, {7 * time.Hour, []string{"b"}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			d, dir := &fakeDisk{size: size}, t.TempDir()
			for i, r := range runs {
				if m, read := d.scrub(t, dir, r.length); !slices.Equal(read, r.read) || m.Suspected() {
					t.Errorf("files of %d bytes, start %d: read %v, want %v", size, i+1, read, r.read)
				}
			}
		})
	}
}

func TestOnlyRepeatedChecksumErrorsAreDamage(t *testing.T) {
	bad := raftstore.ErrCorrupt
	for name, c := range map[string]struct {
		faults  []error
		damaged bool
	}{
		"one bad read":       {[]error{bad}, false},
		"I/O errors":         {slices.Repeat([]error{syscall.EIO}, 9), false},
		"repeated bad reads": {slices.Repeat([]error{bad}, 9), true},
	} {
		synctest.Test(t, func(t *testing.T) {
			d, dir := &fakeDisk{size: 1 << 20, faults: c.faults}, t.TempDir()
			m, read := d.scrub(t, dir, time.Hour)
			if (m.Condition() != nil) != c.damaged || OpenMonitor(dir).Suspected() != c.damaged || !c.damaged && !slices.Contains(read, "b") {
				t.Errorf("%s: the condition is %v after reading %v", name, m.Condition(), read)
			}
			d.faults = nil // an operator restores the file
			if m, _ := d.scrub(t, dir, time.Minute); m.Suspected() || OpenMonitor(dir).Suspected() {
				t.Errorf("%s: intact files are still suspected", name)
			}
		})
	}
}

func TestAServerRestartsOnceBeforeItParks(t *testing.T) {
	dir, c := t.TempDir(), ConditionOf(raftstore.ErrLostState)
	if first, second := OpenMonitor(dir).Retry(c), OpenMonitor(dir).Retry(c); !first || second {
		t.Errorf("Retry returned %t and then %t", first, second)
	}
	if c := ConditionOf(errors.Join(syscall.EIO, syscall.ENOSPC)); c != nil {
		t.Errorf("an I/O error is the condition %v", c)
	}
}
