package raftstore_test

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/pebblekv"
)

// BenchmarkSendCopy compares the CPU time of a chunked copy with that of one for an older peer.
func BenchmarkSendCopy(b *testing.B) {
	store, err := pebblekv.Open(b.TempDir(), nil)
	if err != nil {
		b.Fatal(err)
	}
	defer store.Close()
	random := rand.NewChaCha8([32]byte{})
	for i := range 200 {
		var batch raftstore.Batch
		for j := range 1000 {
			value := make([]byte, 300)
			random.Read(value[:200])
			batch.Writes = append(batch.Writes, kv.Write{Key: fmt.Appendf(nil, "%04d/%04d", i, j), Value: value})
		}
		if err := store.Commit(batch); err != nil {
			b.Fatal(err)
		}
	}
	if err := store.Flush(); err != nil {
		b.Fatal(err)
	}
	state := store.Snapshot()
	defer state.Close()
	spent := map[bool]int64{}
	for b.Loop() {
		for _, chunked := range []bool{false, true} {
			var before, after syscall.Rusage
			syscall.Getrusage(syscall.RUSAGE_SELF, &before)
			if err := raftstore.SendOverLoopback(state, chunked); err != nil {
				b.Fatal(err)
			}
			syscall.Getrusage(syscall.RUSAGE_SELF, &after)
			spent[chunked] += after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano()
		}
	}
	b.ReportMetric(float64(spent[true])/float64(spent[false]), "chunked/sized")
}
