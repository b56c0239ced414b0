//go:build e2e

package chaos

import (
	"context"
	"testing"
	"time"
)

// The harness files contain what the tests of this package share with those of sim/features. Their
// relative paths work in both directories.

const (
	// Sample is the module of the example repository.
	Sample = "pyfi.processors.sample"
	// Soon limits a wait, to detect a hang. On a busy machine, building an environment on three
	// nodes takes more than a minute.
	Soon = 3 * time.Minute
	// gone is the speed target for processes to exit, and for slots to move, after their node has died.
	gone = 5 * time.Second
)

// Sized returns short with -short, and otherwise long.
func Sized[T any](short, long T) T {
	if testing.Short() {
		return short
	}
	return long
}

// Long skips a test with -short. It marks the long faults and large sizes of `make long`.
func Long(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("a drill: make long runs it")
	}
}

// SpeedTarget returns the time limit for something that is fast on an idle machine. Only `make long`
// enforces the target. With -short, the limit only detects a hang.
func SpeedTarget(target time.Duration) time.Duration {
	if testing.Short() {
		return Soon
	}
	return target
}

// Succeeds stops the test if err is not nil.
func Succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Eventually waits until a condition holds.
func Eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Soon)
	defer cancel()
	if err := Poll(ctx, what, holds); err != nil {
		t.Fatal(err)
	}
}

// Poll is like Until, but pauses for longer after a slow check. Otherwise, a check that runs flowcli
// would keep a CPU busy.
func Poll(ctx context.Context, what string, holds func() bool) error {
	const longestPause = 400 * time.Millisecond
	var next time.Time
	return Until(ctx, what, func() bool {
		began := time.Now()
		if began.Before(next) {
			return false
		}
		done := holds()
		next = time.Now().Add(min(4*time.Since(began), longestPause))
		return done
	})
}
