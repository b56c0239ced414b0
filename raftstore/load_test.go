package raftstore

import (
	"testing"
	"time"
)

func TestLoadCoversTheLastMinute(t *testing.T) {
	bubble(t, func(t *testing.T) {
		var m loadMeter
		for range 200 {
			began := time.Now()
			time.Sleep(750 * time.Millisecond)
			m.add(began, 1000)
			time.Sleep(250 * time.Millisecond)
		}
		for _, share := range []float64{1, 0.5, 0} {
			busy, bytes := m.rates()
			equal(t, "busy", busy, 0.75*share)
			equal(t, "bytes per second", bytes, 1000*share)
			time.Sleep(30 * time.Second)
		}
	})
}
