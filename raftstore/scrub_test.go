package raftstore_test

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/pebblekv"
)

// scrub reads each file once.
func (n *node) scrub() error {
	files, err := n.store.Files()
	for _, f := range files {
		err = errors.Join(err, f.Read(func(int) error { return nil }))
	}
	return err
}

func TestScrubReadsEveryFileThatAStartNeeds(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		a := withHistory(t, logs)
		for path := range readFiles(t, a.path("")) {
			succeed(t, a.scrub(), os.Rename(path, path+".aside"))
			if err := a.scrub(); errors.Is(err, raftstore.ErrCorrupt) == (path == a.path("end")) {
				t.Errorf("without %s: %v", path, err)
			}
			succeed(t, os.Rename(path+".aside", path))
		}
		a.must("put k later")
	})
}

func TestScrubFindsNothingWhileTheLogChanges(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		a := alone(t, func(n *node) { n.parts.Logs = logs })
		var done atomic.Bool
		var scrubs sync.WaitGroup
		defer func() { done.Store(true); scrubs.Wait() }()
		scrubs.Go(func() {
			for !done.Load() && !t.Failed() {
				if err := a.scrub(); err != nil {
					t.Error(err)
				}
			}
		})
		for i := range 100 {
			if a.must("put k %05000d", i); i%10 == 9 {
				succeed(t, a.purgeLog())
			}
		}
	})
}

func TestScrubReadsTheStateAndClosedReplicasAsAStartWould(t *testing.T) {
	a := alone(t, func(n *node) {
		state, err := pebblekv.Open(filepath.Join(n.dir, "state"), nil)
		succeed(t, err)
		n.wrap = func(raftstore.KV) raftstore.KV { return state }
	})
	find := func(pattern string) string {
		paths, _ := filepath.Glob(filepath.Join(a.dir, "state", pattern))
		return paths[len(paths)-1]
	}
	older, err := os.ReadFile(find("MANIFEST-*"))
	a.must("put k v")
	succeed(t, err, a.group.SnapshotState())
	replace := func(path string, content []byte) {
		aside := filepath.Join(a.dir, "aside")
		if succeed(t, a.scrub(), os.Rename(path, aside)); content != nil {
			succeed(t, os.WriteFile(path, content, 0o600))
		}
		if err := a.scrub(); !errors.Is(err, raftstore.ErrCorrupt) || errors.Is(err, raftstore.ErrHealable) {
			t.Errorf("%s is damaged: %v", path, err)
		}
		succeed(t, os.Rename(aside, path))
	}
	replace(find("marker.manifest.*"), nil)
	replace(find("marker.format-version.*"), nil)
	replace(find("MANIFEST-*"), older)
	replace(find("OPTIONS-*"), []byte("[Options]\ncomparer=x\n"))
	succeed(t, a.group.Close(patience(t)))
	replace(a.path("stable.db"), nil)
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
