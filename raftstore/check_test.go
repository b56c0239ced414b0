package raftstore_test

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// replicaList is a raftstore.ReplicaList in memory.
type replicaList struct {
	replicas atomic.Value
	around   func() // called before and after each change, unless it is nil
}

func (l *replicaList) Replicas() map[messages.GroupID]uint64 {
	replicas, _ := l.replicas.Load().(map[messages.GroupID]uint64)
	return replicas
}

func (l *replicaList) SetReplicas(replicas map[messages.GroupID]uint64) error {
	if l.around != nil {
		l.around()
		defer l.around()
	}
	l.replicas.Store(replicas)
	return nil
}

func (n *node) disk() raftstore.Disk {
	return raftstore.Disk{Dir: n.config.Dir, Logs: n.parts.Logs, State: n.kv.Snapshot(), Listed: n.parts.List.Replicas()}
}

func (n *node) check() error { return n.disk().Check() }

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func (n *node) wantLoss(what string) {
	n.t.Helper()
	if err := n.try(true); !errors.Is(err, raftstore.ErrLostState) {
		n.t.Errorf("a start %s returned %v", what, err)
	}
	n.stop()
}

// withHistory returns a leader with a sealed segment, a snapshot and later entries.
func withHistory(t *testing.T, logs raftstore.Logs) *node {
	a := alone(t, func(n *node) { n.parts.Logs = logs })
	a.must("put k first")
	succeed(t, a.group.SnapshotState())
	_, err := a.group.SealLog(patience(t), func(context.Context) (uint64, error) {
		a.must("add padding 1")
		return a.group.Applied(), nil
	})
	succeed(t, err)
	a.must("put k last")
	return a
}

func TestListedReplicaIsNeverCreatedAgain(t *testing.T) {
	for _, name := range []string{"", "kind"} {
		a := alone(t, nil)
		a.must("add x 1")
		a.crash(0) // the state is still empty
		succeed(t, os.Rename(a.path(name), a.dir+"/aside"))
		a.wantLoss("without " + a.path(name))
		succeed(t, os.Rename(a.dir+"/aside", a.path(name)))
		if a.start(true); a.must("add x 1") != "2" {
			t.Error("the entry is lost")
		}
	}
}

func TestStateRevealsAMissingReplicaOfAnEarlierRelease(t *testing.T) {
	a := alone(t, nil)
	a.must("add x 1")
	a.stop()
	succeed(t, a.parts.List.SetReplicas(nil), os.Rename(a.path(""), a.path("")+".removed"), a.check(), os.RemoveAll(a.path("")+".removed"))
	a.wantLoss("without the directory")
}

func TestCreatingAndRemovingReplicasNeverLooksLikeDamage(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		a := withHistory(t, logs)
		a.stop()
		check := func() {
			unlisted := a.disk()
			unlisted.Listed = nil // as after a rollback
			if err := errors.Join(a.check(), unlisted.Check()); err != nil {
				t.Error(err)
			}
		}
		a.parts.List.(*replicaList).around = check
		a.incarnation = 2 // the first directory stays, and loses its state
		a.start(true)
		a.must("add x 1")
		succeed(t, a.store.RemoveGroup(patience(t), testGroup, 2))
		if check(); len(a.parts.List.Replicas()) > 0 {
			t.Error("a removed replica is still listed")
		}
	})
}

// The high-water mark and the state are behind, so only the file "end" knows of the last entry.
func TestLogThatLostItsLastAcknowledgedEntryIsDamaged(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*node) error
		lost   bool
	}{
		"listed":      {func(*node) error { return nil }, true},
		"unlisted":    {func(n *node) error { return n.parts.List.SetReplicas(nil) }, false},
		"invalid end": {func(n *node) error { return os.WriteFile(n.path("end"), bytes.Repeat([]byte{1}, 12), 0o600) }, false},
		"empty end":   {func(n *node) error { return os.Truncate(n.path("end"), 0) }, false},
	} {
		eachKind(t, func(t *testing.T, logs raftstore.Logs) {
			a := alone(t, func(n *node) { n.parts.Logs = lowMark{logs} })
			a.must("add x 1")
			older := readFiles(t, a.path(""))
			delete(older, a.path("end"))
			a.must("add x 1")
			state := a.kv.Crash(0)
			a.stop()
			for path, f := range older {
				f.write(t, path)
			}
			a.kv, a.parts.Logs = state, logs
			succeed(t, c.change(a))
			if err := a.try(true); (err != nil) != c.lost || errors.Is(err, raftstore.ErrLostState) != c.lost {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func TestTruncatedLogIsNotDamaged(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		a := alone(t, func(n *node) { n.parts.Logs = logs })
		a.must("add x 1")
		state := a.kv.Crash(0)
		succeed(t, a.group.DeleteLastEntry(), a.scrub())
		a.stop()
		a.kv = state
		a.start(true)
	})
}

func TestCheckChangesNothingAndPassesOnlyWhatOpens(t *testing.T) {
	eachKind(t, func(t *testing.T, logs raftstore.Logs) {
		a := withHistory(t, logs)
		a.stop()
		intact, state, rng := readFiles(t, a.path("")), a.kv, rand.New(rand.NewPCG(1, 2))
		paths, cases, refused := slices.Sorted(maps.Keys(intact)), 600, 0
		if testing.Short() {
			cases = 36
		}
		for i := range cases {
			succeed(t, os.RemoveAll(a.path("")))
			victim, at := paths[i%len(paths)], 0
			for path, f := range intact {
				f.size = min(f.size, len(f.data)+64<<10)
				if path == victim {
					f, at = f.damagedAtRandom(rng)
				}
				f.write(t, path)
			}
			a.kv = state.Crash(0)
			before := readFiles(t, a.dir)
			err := a.check()
			if !reflect.DeepEqual(before, readFiles(t, a.dir)) {
				t.Fatal("the check has changed a file")
			}
			if errors.Is(err, raftstore.ErrLostState) {
				refused++
			} else if err = errors.Join(err, a.open(true)); err != nil {
				t.Errorf("case %d, byte %d of %s: %v", i, at, victim, err)
			}
			a.stop()
		}
		if refused == 0 || refused == cases {
			t.Errorf("%d of %d cases were refused", refused, cases)
		}
	})
}

// damagedAtRandom returns a copy that is damaged near a byte that was not zero.
func (f sparseFile) damagedAtRandom(rng *rand.Rand) (_ sparseFile, at int) {
	for at = rng.IntN(len(f.data)); f.data[at] == 0; {
		at = rng.IntN(len(f.data))
	}
	at, f.data = min(at+rng.IntN(4), len(f.data)-1), bytes.Clone(f.data)
	switch rng.IntN(6) {
	case 0:
		f.size = at
	case 1:
		clear(f.data[at&^511 : min(at&^511+512, len(f.data))])
	default:
		f.data[at] ^= 1 << rng.IntN(8)
	}
	return f, at
}
