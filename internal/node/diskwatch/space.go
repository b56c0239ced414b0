package diskwatch

import (
	"os"
	"path/filepath"
	"time"
)

// BallastFile is the name of the file that holds space for recovering from a full disk.
const BallastFile = "ballast"

// The ballast is created while the free space is in this range, in reserves. A larger disk passes
// through the range as it fills, and needs no ballast until then.
const minForBallast, maxForBallast = 4, 16

// Space decides whether a disk is full, and manages its ballast. One goroutine uses it at a time.
type Space struct {
	ballast  string
	reserve  uint64
	full     bool
	low      bool
	released bool // the ballast is an empty file, which records this across restarts
}

// OpenSpace must be called before anything is written to a data directory. If the disk is full, it
// releases the ballast, so that the server can start.
func OpenSpace(dir string, reserve, free uint64) *Space {
	s := &Space{ballast: filepath.Join(dir, BallastFile), reserve: reserve}
	info, err := os.Stat(s.ballast)
	s.released = err == nil && info.Size() == 0
	s.Check(free)
	s.ReleaseBallast()
	return s
}

// Check reports whether the disk is full. It is full below half the reserve, and until the reserve is
// free again. The space of a released ballast does not count.
func (s *Space) Check(free uint64) (full bool) {
	needed := s.reserve / 2
	if s.released {
		needed = 2 * s.reserve
	} else if s.full {
		needed = s.reserve
	}
	s.full = free < needed
	margin := 2 * s.reserve
	if s.low {
		margin += s.reserve / 4
	}
	s.low = s.full || free < margin
	return s.full
}

// IsLow reports whether moves to this disk must wait, as of the last Check. They wait below twice the reserve,
// because their senders learn of it late, and compactions need more space afterwards.
func (s *Space) IsLow() bool { return s.low }

// Interval returns the time until the next Check. Results can use half a reserve within a second.
func (s *Space) Interval(free uint64) time.Duration {
	if !s.full && free < minForBallast*s.reserve {
		return CheckInterval / 20
	}
	return CheckInterval
}

// ReleaseBallast frees the ballast's space if the disk is full.
func (s *Space) ReleaseBallast() {
	if s.full && !s.released {
		s.released = os.Truncate(s.ballast, 0) == nil
	}
}

// EnsureBallast creates the ballast if it is due. A released ballast is due as soon as the disk is no
// longer full, because the calls that filled the disk may do so again.
func (s *Space) EnsureBallast(free uint64) error {
	if s.full || !s.released && (free < minForBallast*s.reserve || free >= maxForBallast*s.reserve) {
		return nil
	}
	s.released = false
	size := int64(s.reserve)
	if info, err := os.Stat(s.ballast); err == nil && info.Size() >= size {
		return nil
	}
	f, err := os.OpenFile(s.ballast, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if err = allocate(f, size); err != nil {
		os.Remove(s.ballast)
	}
	return err
}
