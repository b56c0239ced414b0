package raftstore

import (
	"fmt"
	"testing"
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
)

// hinted returns an entry that has named 32 stored keys. Each read of the disk takes a second.
func hinted(f *fixture, size int) (*Group, kv.Tx) {
	g := f.withState()
	entry := g.state.begin(3)
	for i := range 32 {
		f.disk.put(fmt.Append(machinePrefix(1), i), make([]byte, size+i))
		entry.(kv.Prefetcher).Prefetch(fmt.Append(nil, i))
	}
	g.state.renew()
	f.disk.intercept(func(string) error { time.Sleep(time.Second); return nil })
	return g, entry
}

func TestPrefetchReadsConcurrentlyAndKeepsWrites(t *testing.T) {
	bubble(t, func(t *testing.T) {
		_, entry := hinted(newFixture(t), 0)
		entry.Delete([]byte("31"))
		began := time.Now()
		for i := range 32 {
			value, exists := entry.Get(fmt.Append(nil, i))
			equal(t, "exists", exists, i != 31)
			equal(t, "size", len(value), i%31)
		}
		equal(t, "time", time.Since(began), 32/maxPrefetchers*time.Second)
	})
}

func TestPrefetchStopsAtItsByteLimit(t *testing.T) {
	bubble(t, func(t *testing.T) {
		g, entry := hinted(newFixture(t), maxPrefetchBytes)
		value, _ := entry.Get([]byte("31"))
		equal(t, "size", len(value), maxPrefetchBytes+31)
		equal(t, "pending keys", len(g.state.hints.keys), 32-maxPrefetchers)
	})
}

func TestFailedPrefetchIsNotAMissingKey(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFixture(t)
		_, entry := hinted(f, 0)
		f.disk.intercept(func(string) error { return errInjected })
		wantError(t, "read", readable(func() error { entry.Get([]byte("0")); return nil }), errInjected)
		f.disk.intercept(func(string) error { return nil })
	})
}

func TestSlowReadPrefetchesAFewKeys(t *testing.T) {
	bubble(t, func(t *testing.T) {
		g, entry := hinted(newFixture(t), 0)
		g.state.hints.keys = g.state.hints.keys[:8]
		began := time.Now()
		for i := range 8 {
			entry.Get(fmt.Append(nil, i))
		}
		equal(t, "time", time.Since(began), 2*time.Second)
	})
}
