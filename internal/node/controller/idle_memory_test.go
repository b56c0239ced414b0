package controller

import (
	"slices"
	"testing"
	"testing/synctest"
)

func TestMemoryIsReleasedOnceAfterABurst(t *testing.T) {
	for name, c := range map[string]struct {
		mib  []uint64 // allocated in each interval
		want []int
	}{
		"idle":         {slices.Repeat([]uint64{1}, 200), nil},
		"steady load":  {slices.Repeat([]uint64{10}, 200), nil},
		"two bursts":   {[]uint64{500, 500, 1, 1, 100, 0, 0}, []int{2, 5}},
		"small bursts": {[]uint64{40, 1, 40, 1, 1}, []int{3}},
	} {
		var d burstDetector
		var total uint64
		var got []int
		for i, mib := range c.mib {
			if total += mib << 20; d.ended(total) {
				got = append(got, i)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: released after intervals %v, want %v", name, got, c.want)
		}
	}
}

func TestMemoryReleaserRunsOnlyIfTheNodeOwnsItsProcess(t *testing.T) {
	for _, owns := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			running := true
			go func() { (&MemoryReleaser{OwnsProcess: owns}).Run(t.Context()); running = false }()
			if synctest.Wait(); running != owns {
				t.Errorf("OwnsProcess is %t, but running is %t", owns, running)
			}
		})
	}
}
