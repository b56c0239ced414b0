package raftstore_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
	"github.com/elasticcode/flow/raftstore/wallog"
)

func TestScrubFindsADamagedEntryAndLeavesTheReplicaRunning(t *testing.T) {
	for file, logs := range map[string]raftstore.Logs{"log.db": boltlog.Logs{}, "wal/*.wal": wallog.Logs{}} {
		a := alone(t, func(n *node) { n.parts.Logs = logs })
		a.must("put k cold entry")
		for range 20 { // bbolt copies the pages that it changes
			a.must("put k %0500d", 0)
		}
		verify := func() error {
			files, err := a.store.Files()
			for _, f := range files {
				err = errors.Join(err, f.Verify(func(int) error { return nil }))
			}
			return err
		}
		if err := verify(); err != nil {
			t.Fatalf("%s is intact: %v", file, err)
		}
		paths, _ := filepath.Glob(a.path(file))
		content, err := os.ReadFile(paths[0])
		f, openErr := os.OpenFile(paths[0], os.O_WRONLY, 0)
		for at := bytes.LastIndex(content, []byte("cold")); at >= 0 && openErr == nil; at = bytes.LastIndex(content[:at], []byte("cold")) {
			_, err = f.WriteAt([]byte("b"), int64(at))
		}
		if err := errors.Join(err, openErr, f.Close()); err != nil {
			t.Fatal(err)
		}
		if err := verify(); !errors.Is(err, raftstore.ErrCorrupt) {
			t.Errorf("%s is damaged: %v", file, err)
		}
		a.must("put k later")
	}
}

func TestDamageCountsOnlyOnTwoReads(t *testing.T) {
	for bad, want := range []error{nil, nil, raftstore.ErrCorrupt} {
		f := raftstore.File{Read: func(raftstore.Pace) error {
			if bad--; bad >= 0 {
				return raftstore.ErrCorrupt
			}
			return nil
		}}
		if err := f.Verify(nil); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
