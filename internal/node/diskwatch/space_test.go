package diskwatch

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

const reserve = 100

func ballastSize(s *Space) int64 {
	info, err := os.Stat(s.ballast)
	if err != nil {
		return 0
	}
	return info.Size()
}

func TestSpaceThresholds(t *testing.T) {
	s := OpenSpace(t.TempDir(), reserve, 2000)
	for i, step := range []struct {
		free       uint64
		hold, full bool
		ballast    int64
	}{
		{1600, false, false, 0}, {399, false, false, 0},
		{49, true, true, 0}, {99, true, true, 0}, {100, false, false, 0}, // there is no ballast yet
		{1599, false, false, reserve}, {50, true, false, reserve},
		{49, false, true, reserve}, {100, false, false, reserve}, // the other servers have space
		{49, true, true, 0}, {199, true, true, 0}, {200, false, false, reserve}, {100, false, false, reserve},
		{49, true, true, 0},
	} {
		full := s.Check(step.free)
		if step.hold {
			s.ReleaseBallast()
		}
		if err := s.EnsureBallast(step.free); err != nil || full != step.full || ballastSize(s) != step.ballast {
			t.Fatalf("step %d, %+v: full is %t, the ballast has %d bytes, error %v", i, step, full, ballastSize(s), err)
		}
	}
}

func TestStartOnAFullDiskReleasesTheBallast(t *testing.T) {
	dir := t.TempDir()
	if err := OpenSpace(dir, reserve, 400).EnsureBallast(400); err != nil {
		t.Fatal(err)
	}
	if ballastSize(OpenSpace(dir, reserve, 50)) != reserve {
		t.Error("a start with half the reserve released the ballast")
	}
	if s := OpenSpace(dir, reserve, 49); ballastSize(s) != 0 || !s.Check(149) {
		t.Error("the ballast must be released, and the disk must still count as full")
	}
	if !OpenSpace(dir, reserve, 149).Check(149) {
		t.Error("another restart ended the hold")
	}
}

func TestBallastIsAllocatedAndReleasedOnce(t *testing.T) {
	dir, old := t.TempDir(), time.Unix(1e9, 0)
	s := OpenSpace(dir, reserve, 400)
	if err := errors.Join(s.EnsureBallast(400), os.Chtimes(s.ballast, old, old), s.EnsureBallast(400)); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(s.ballast); err != nil || !info.ModTime().Equal(old) {
		t.Errorf("a complete ballast was written again: %v", err)
	}

	s = OpenSpace(dir, reserve, 0)
	os.Remove(s.ballast)
	if s.ReleaseBallast(); !s.Check(199) {
		t.Error("the space of a released ballast counts after its file was deleted")
	}

	if err := OpenSpace(filepath.Join(dir, "missing"), reserve, 400).EnsureBallast(400); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without the directory: %v", err)
	}
}
