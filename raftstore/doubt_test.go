package raftstore_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/boltlog"
	"github.com/elasticcode/flow/raftstore/wallog"
)

// lowMark is a Logs whose high-water mark stays behind, as it does for a second after a write.
type lowMark struct{ raftstore.Logs }

type lowMarkStore struct{ raftstore.StableStore }

func (l lowMark) Open(id messages.GroupID, dir string, create bool) (raftstore.LogStore, raftstore.StableStore, error) {
	log, stable, err := l.Logs.Open(id, dir, create)
	return log, lowMarkStore{stable}, err
}

func (s lowMarkStore) Set(key, value []byte) error {
	if string(key) == "flow.mark" {
		return nil
	}
	return s.StableStore.Set(key, value)
}

// flipBit flips a bit of a replica's file, at the offset that find returns.
func flipBit(t *testing.T, pattern string, find func(data []byte) int) {
	t.Helper()
	paths, _ := filepath.Glob(pattern)
	path := paths[len(paths)-1]
	f := readFiles(t, path)[path]
	f.data[find(f.data)] ^= 1
	f.write(t, path)
}

// newestMeta returns the offset of the transaction ID in the newer meta page of a bbolt file.
func newestMeta(data []byte) int {
	const id = 16 + 48
	if second := os.Getpagesize() + id; data[second] > data[id] {
		return second
	}
	return id
}

// Only the leader and one follower have an entry, and the follower's copy is damaged.
func TestDamagedTailLosesNoAcknowledgedEntry(t *testing.T) {
	for _, c := range []struct {
		logs raftstore.Logs
		file string
		find func([]byte) int
	}{
		{wallog.Logs{}, "wal/*.wal", func(data []byte) int { return bytes.LastIndex(data, []byte("payment")) }},
		{boltlog.Logs{}, "log.db", newestMeta},
	} {
		t.Run(c.logs.Kind(), func(t *testing.T) {
			t.Parallel()
			var campaigns atomic.Int64
			net, nodes := trio(t, func(n *node) {
				n.parts.Logs = lowMark{c.logs}
				n.mayVote = func(messages.NodeID) bool { campaigns.Add(1); return true }
			})
			a, damaged, behind := nodes[0], nodes[1], nodes[2]
			pollVoters(t, nodes...)
			behind.crash(0)
			a.must("put k payment")
			net.isolate(a.id, true)
			damaged.crash(0)
			a.crash(0)
			os.Remove(damaged.path("end")) // a power loss leaves it behind the log
			flipBit(t, damaged.path(c.file), c.find)
			damaged.start(false)
			behind.start(false)
			campaigns.Store(0)
			eventually(t, "several elections are tried", func() bool { return campaigns.Load() >= 6 || damaged.leads() || behind.leads() })
			if damaged.group.IsLeader() || behind.group.IsLeader() || !damaged.group.InDoubt() {
				t.Fatal("a leader was elected without the acknowledged entry, or the replica is not in doubt")
			}
			a.start(false)
			eventually(t, "the doubt ends", func() bool { return !damaged.group.InDoubt() })
			eventually(t, "all replicas have the entry", func() bool { return damaged.get("k") == "payment" && behind.get("k") == "payment" })
		})
	}
}

// Each byte of the pages that bbolt uses is flipped in turn, and each sector is zeroed. The replica
// must then report damage, be in doubt, or have its entries, its term and its vote.
func TestDamageToBoltFilesIsNeverSilent(t *testing.T) {
	a := alone(t, nil)
	a.must("put k first")
	a.must("put k %s", strings.Repeat("x", 40))
	last := a.group.LastIndex()
	a.stop()
	dir := a.path("")
	intact := readFiles(t, dir)
	want, err := raftstore.ReadReplica(boltlog.Logs{}, dir)
	if err != nil || !strings.Contains(want, "flow.vote") || last < 4 {
		t.Fatalf("the intact replica has %d entries: %q, %v", last, want, err)
	}
	outcomes := map[string]int{}
	try := func(path string, damage func(data []byte)) (silent bool) {
		os.Remove(filepath.Join(dir, "doubt"))
		for name, f := range intact {
			os.Remove(name) // a file that bbolt gave up on may still be locked
			if f.data = bytes.Clone(f.data); name == path {
				damage(f.data)
			}
			f.write(t, name)
		}
		got, err := raftstore.ReadReplica(boltlog.Logs{}, dir)
		_, noDoubt := os.Stat(filepath.Join(dir, "doubt"))
		switch {
		case errors.Is(err, raftstore.ErrCorrupt):
			outcomes["damage"]++
		case err == nil && noDoubt == nil:
			outcomes["doubt"]++
		case err == nil && got == want:
			outcomes["intact"]++
		default:
			t.Logf("%q, %v", got, err)
			return true
		}
		return false
	}
	step := 1
	if testing.Short() {
		step = 23
	}
	for _, path := range []string{a.path("log.db"), a.path("stable.db")} {
		data, page := intact[path].data, os.Getpagesize()
		for start := 0; start < len(data); start += page {
			end := start + len(bytes.TrimRight(data[start:min(start+page, len(data))], "\x00"))
			for at := start; at < end; at += step {
				if try(path, func(data []byte) { data[at] ^= 1 }) {
					t.Errorf("%s: a flipped bit in byte %d goes unnoticed", path, at)
				}
			}
			for at := start; at < end; at += 512 {
				if try(path, func(data []byte) { clear(data[at:min(at+512, len(data))]) }) {
					t.Errorf("%s: a zeroed sector at byte %d goes unnoticed", path, at)
				}
			}
		}
	}
	if len(outcomes) != 3 {
		t.Errorf("outcomes: %v", outcomes)
	}
}

// A page has no checksum, so a lower count or another key would just hide a value.
func TestHiddenStableValueIsDamage(t *testing.T) {
	for name, find := range map[string]func(data []byte) []int{
		"key":    func(data []byte) []int { return offsetsOf(data, "flow.vote", 8) },
		"bucket": func(data []byte) []int { return offsetsOf(data, "conf", 3) },
		"count":  func(data []byte) []int { return offsetsOf(data, "conf", 4+16+10) },
	} {
		a := alone(t, nil)
		a.stop()
		path := a.path("stable.db")
		f := readFiles(t, path)[path]
		for _, at := range find(f.data) { // also in the pages that are free
			f.data[at]--
		}
		f.write(t, path)
		if err := a.try(true); !errors.Is(err, raftstore.ErrCorrupt) {
			t.Errorf("with a damaged %s: %v", name, err)
		}
	}
}

// offsetsOf returns the offsets that are a distance after each occurrence of text.
func offsetsOf(data []byte, text string, distance int) (all []int) {
	for at := bytes.LastIndex(data, []byte(text)); at >= 0; at = bytes.LastIndex(data[:at], []byte(text)) {
		all = append(all, at+distance)
	}
	return all
}
