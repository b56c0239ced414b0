package messages

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The states of a CanaryRun.
const (
	CanaryWaiting  = "waiting"
	CanaryRunning  = "running"
	CanaryPassed   = "passed"
	CanaryRejected = "rejected"
)

// Limits and defaults of a canary.
const (
	MaxCanaryShare    = 50 // percent
	DefaultCanaryTime = 10 * time.Minute
	MinCanaryCalls    = 50 // successful calls that a promotion needs
)

// MaxLockReason limits the bytes of Processor.lock.
const MaxLockReason = 256

// ParseCanary parses Processor.canary. The share is a percentage, and 0 if the setting is empty.
func ParseCanary(setting string) (share uint32, duration time.Duration, err error) {
	if setting == "" {
		return 0, 0, nil
	}
	first, second, timed := strings.Cut(setting, ",")
	number, percent := strings.CutSuffix(strings.TrimSpace(first), "%")
	n, err := strconv.ParseUint(number, 10, 32)
	if err != nil || !percent || n < 1 || n > MaxCanaryShare {
		return 0, 0, fmt.Errorf("the share must be a whole percentage from 1%% to %d%%", MaxCanaryShare)
	}
	if !timed {
		return uint32(n), DefaultCanaryTime, nil
	}
	if duration, err = time.ParseDuration(strings.TrimSpace(second)); err != nil || duration <= 0 {
		return 0, 0, errors.New("the time must be a positive duration with a unit, such as 90s, 15m or 2h")
	}
	return uint32(n), duration, nil
}

// Adds reports whether only the canary's commit has a function.
func (r *CanaryRoute) Adds(function string) bool {
	_, found := slices.BinarySearch(r.GetAdded(), function)
	return found
}

// Takes reports whether a run's calls of a function belong to the canary. Replicas must agree on the
// result, so the hash must never change.
func (r *CanaryRoute) Takes(function string, tracking CallID) bool {
	if r == nil {
		return false
	}
	id, hash := tracking.Bytes(), r.Id
	for ; len(id) >= 8; id = id[8:] { // the finalizer of SplitMix64
		hash ^= binary.BigEndian.Uint64(id)
		hash = (hash ^ hash>>30) * 0xbf58476d1ce4e5b9
		hash = (hash ^ hash>>27) * 0x94d049bb133111eb
		hash ^= hash >> 31
	}
	return hash%100 < uint64(r.Share) || r.Adds(function)
}

// Calls returns the number of counted calls on the new commit.
func (c *CanaryCounts) Calls() (calls uint64) {
	for _, f := range c.GetFunctions() {
		calls += f.NewCalls
	}
	return calls
}

// Successes returns the number of calls that have succeeded on the new commit.
func (c *CanaryCounts) Successes() (calls uint64) {
	for _, f := range c.GetFunctions() {
		calls += f.NewCalls - f.NewFailures
	}
	return calls
}
