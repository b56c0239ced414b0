package applycost

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/pebblekv"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func cpuTime(clock int32) time.Duration {
	var t unix.Timespec
	must(0, unix.ClockGettime(clock, &t))
	return time.Duration(t.Nano())
}

// replica is a group of one node whose entries and times are chosen by the benchmark.
type replica struct {
	group   *raftstore.Group
	machine partition.Machine
	disk    *disk
	now     int64
	next    func(tx kv.Tx, index uint64) // the work of the proposed entry

	began, spent time.Duration // CPU time of the apply loop
	counts       countedTx
}

func openReplica(b *testing.B) *replica {
	state := must(pebblekv.Open(b.TempDir(), nil))
	state.ExpectMisses(partition.IDIndexes()...)
	must(0, state.FollowLevel(messages.FeatureLevel))
	r := &replica{machine: partition.Machine{Group: group, Supports: messages.FeatureLevel}, disk: &disk{KV: state}, now: 1_760_000_000_000_000}
	store := must(raftstore.Open(raftstore.Config{Dir: b.TempDir(), Node: "bench", PageBytes: 4 << 20 / 3}, // as with three groups
		raftstore.Parts{KV: r.disk, Logs: memoryLog{raft.NewInmemStore()}, Now: time.Now}))
	b.Cleanup(func() { must(0, store.Close(context.Background())) })
	r.group = must(store.OpenGroup(raftstore.GroupConfig{ID: group, Incarnation: 1, Bootstrap: true, Machine: r, Changed: r.applied,
		Layer: alone{must(net.Listen("tcp", "127.0.0.1:0"))}}))
	for !r.group.IsLeader() {
		time.Sleep(time.Millisecond)
	}
	return r
}

func (r *replica) ApplyEntry(tx kv.Tx, index uint64, _ int64, commands []messages.Command) ([]messages.Result, error) {
	runtime.LockOSThread()
	r.began = cpuTime(unix.CLOCK_THREAD_CPUTIME_ID)
	r.counts.Tx = tx
	r.next(&r.counts, index)
	return make([]messages.Result, len(commands)), nil
}

func (r *replica) applied() {
	if r.began != 0 {
		r.spent, r.began = r.spent+cpuTime(unix.CLOCK_THREAD_CPUTIME_ID)-r.began, 0
		runtime.UnlockOSThread()
	}
}

// entry runs a function as a log entry of the given size.
func (r *replica) entry(size int, do func(kv.Tx, uint64)) {
	r.next = do
	_, _, err := r.group.Propose(context.Background(), messages.Command{Type: messages.CommandTick, Body: make([]byte, size)})
	must(0, err)
}

func (r *replica) apply(all ...proto.Message) (effects []proto.Message) {
	commands, size := make([]messages.Command, len(all)), 0
	for i, m := range all {
		commands[i] = must(messages.NewCommand(m))
		size += len(commands[i].Body)
	}
	var results []messages.Result
	r.entry(size, func(tx kv.Tx, index uint64) { results = must(r.machine.ApplyEntry(tx, index, r.now, commands)) })
	for _, result := range results {
		for _, reply := range append(result.Reply.GetReplies().GetReplies(), result.Reply) {
			if reply.Error != nil || reply.GetCompleted().GetStale() || reply.GetCompleted().GetClaimRefused() {
				panic(reply.String())
			}
		}
		effects = append(effects, result.Effects...)
	}
	return effects
}

// takeCosts returns the costs since the last call, by unit.
func (r *replica) takeCosts() map[string]float64 {
	c := r.counts
	costs := map[string]float64{"loop-us": float64(r.spent.Microseconds()), "gets": c.gets, "sets": c.sets, "deletes": c.deletes, "seeks": c.seeks,
		"KB-set": c.bytesSet / 1000, "KB-read": c.bytesRead / 1000, "pebble-gets": float64(r.disk.gets.Swap(0))}
	r.spent, r.counts = 0, countedTx{}
	return costs
}

type countedTx struct {
	kv.Tx
	gets, sets, deletes, seeks, bytesSet, bytesRead float64
}

func (c *countedTx) Get(key []byte) ([]byte, bool) {
	value, ok := c.Tx.Get(key)
	c.gets, c.bytesRead = c.gets+1, c.bytesRead+float64(len(value))
	return value, ok
}

func (c *countedTx) Set(key, value []byte) {
	c.sets, c.bytesSet = c.sets+1, c.bytesSet+float64(len(value))
	c.Tx.Set(key, value)
}

func (c *countedTx) Delete(key []byte) {
	c.deletes++
	c.Tx.Delete(key)
}

func (c *countedTx) Scan(from, to []byte) iter.Seq2[[]byte, []byte] {
	c.seeks++
	return c.Tx.Scan(from, to)
}

func (c *countedTx) Prefetch(key []byte) { c.Tx.(interface{ Prefetch([]byte) }).Prefetch(key) }

// disk counts the reads that reach Pebble, and can delay those of actors' states.
type disk struct {
	raftstore.KV
	gets  atomic.Int64
	delay time.Duration
}

type diskSnapshot struct {
	raftstore.Snapshot
	disk *disk
}

func (d *disk) Snapshot() raftstore.Snapshot { return diskSnapshot{d.KV.Snapshot(), d} }

func (s diskSnapshot) Get(key []byte) ([]byte, bool) {
	if s.disk.gets.Add(1); s.disk.delay > 0 && bytes.Contains(key, []byte("A/s/")) {
		time.Sleep(s.disk.delay)
	}
	return s.Snapshot.Get(key)
}

type memoryLog struct{ *raft.InmemStore }

func (memoryLog) Kind() string { return "memory" }
func (memoryLog) Close() error { return nil }

func (l memoryLog) Open(messages.GroupID, string, bool) (raftstore.LogStore, raftstore.StableStore, error) {
	return l, l, nil
}

type alone struct{ net.Listener }

func (alone) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}
