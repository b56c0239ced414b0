package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/fault/plant"
)

var errClosed = errors.New("store is closed")

// guard stands between raft and a log store, none of which is safe alone:
//
//   - every entry carries a checksum, verified on every read;
//   - a high-water mark tells a log that lost its end from one that never had it;
//   - the first I/O error is the last operation: what an fsync failed to write
//     may be gone from the page cache, so a second one proves nothing.
type guard struct {
	log    LogStore
	stable *votes
	cache  *groupCache
	mark   *highWater
	end    syncedEnd
	sizes  *sizes
	took   appendTime
	fail   func(error)            // called once, must not block
	write  func(logs []*raft.Log) // told what is written to the log now, and nil behind it; nil: nobody cares
	news   func()                 // told that the log has grown; nil: nobody cares

	applied func() uint64       // returns the last applied index; nil until the replica runs
	damaged func(uint64, error) // receives damage before that index; must not block

	appends, sets writes                     // to the log, and to the stable store
	truncation    atomic.Pointer[truncation] // of the snapshot that is being taken; can be nil

	writing  atomic.Pointer[[]*raft.Log] // entries on their way to the log, for followers to have already; nil: none
	snapshot atomic.Uint64               // index that the durable snapshot covers
	stands   atomic.Uint64               // last entry of which that snapshot's state has anything; 0: there is none
	broken   atomic.Pointer[error]

	mu     sync.RWMutex // held to close; raft leaves goroutines behind that read
	closed bool
}

// openGuard wraps a group's freshly opened stores.
func openGuard(log LogStore, stable StableStore, cache *groupCache, fail func(error)) (*guard, error) {
	g := &guard{log: log, cache: cache, sizes: new(sizes), fail: fail}
	g.stable = &votes{guard: g, store: stable}
	err := g.stable.verify()
	if err != nil {
		return nil, err
	}
	g.mark, err = openMark(g.stable)
	return g, err
}

// start says that the log is as it should be, and begins to guard its end.
func (g *guard) start() error {
	last, err := g.LastIndex()
	g.mark.start(last)
	if err != nil {
		return err
	}
	return g.end.raise(last) // opening the log has synced it
}

// reconcile compares the log with the snapshot that is installed, and with the
// high-water mark, before raft starts on it.
func (g *guard) reconcile(m marker) error {
	g.covered(m)
	first, last, err := g.bounds()
	if err != nil {
		return err
	}
	if err := g.mark.check(max(last, m.index)); err != nil {
		return err
	}
	if last == 0 {
		return nil
	}
	if err := checkStart(first, m); err != nil {
		return err
	}
	keep := last >= m.index
	if keep && first <= m.index {
		var at raft.Log
		if err := g.read(m.index, &at); err != nil {
			return cmp.Or(g.checkEntries(), err)
		}
		keep = at.Term == m.term
	}
	if keep {
		return nil
	}
	// A snapshot was installed over a log that ended before it or went another
	// way; raft would find a gap, or a conflict it cannot resolve.
	return g.cut(first, last)
}

// checkEntries returns ErrCorrupt if an entry is missing from the middle of the log.
func (g *guard) checkEntries() error {
	first, last, err := g.bounds()
	for index := max(first, 1); err == nil && index <= last; index++ {
		if err = g.read(index, new(raft.Log)); errors.Is(err, raft.ErrLogNotFound) {
			return fmt.Errorf("log entry %d is missing: %w", index, ErrCorrupt)
		}
	}
	return err
}

// covered says that a snapshot is durable.
func (g *guard) covered(m marker) {
	g.stands.Store(m.applied)
	g.snapshot.Store(m.index)
}

func (g *guard) bounds() (first, last uint64, err error) {
	if first, err = g.FirstIndex(); err != nil {
		return 0, 0, err
	}
	last, err = g.LastIndex()
	return first, last, err
}

// breaks makes the first error final.
func (g *guard) breaks(err error) error {
	if g.broken.CompareAndSwap(nil, &err) {
		g.fail(err)
	}
	return *g.broken.Load()
}

// do runs an operation of a store that has not failed and is not closed.
func (g *guard) do(op string, f func() error) error {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if err := g.usable(); err != nil {
		return err
	}
	err := catchDamage(f)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) && !isNotFound(err) {
		err = g.breaks(fmt.Errorf("%s: %w", op, err))
	}
	return err
}

// exclusively runs f while all reads and writes wait. Its error does not stop the replica.
func (g *guard) exclusively(f func() error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.usable(); err != nil {
		return err
	}
	return f()
}

// usable returns an error if the stores are closed or have failed. The caller holds g.mu.
func (g *guard) usable() error {
	if g.closed {
		return errClosed
	}
	if broken := g.broken.Load(); broken != nil {
		return *broken
	}
	return nil
}

// catchDamage turns a panic into ErrCorrupt, because bbolt reports damage that way.
func catchDamage(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v: %w", p, ErrCorrupt)
		}
	}()
	// A file shorter than its pages say is a fault in mapped memory.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	return f()
}

func (g *guard) FirstIndex() (index uint64, err error) {
	err = g.do("read first index of log", func() error { index, err = g.log.FirstIndex(); return err })
	return index, err
}

func (g *guard) LastIndex() (index uint64, err error) {
	err = g.do("read last index of log", func() error { index, err = g.log.LastIndex(); return err })
	return index, err
}

// GetLog is raft's way to read.
func (g *guard) GetLog(index uint64, l *raft.Log) error {
	err := g.read(index, l)
	if err != nil && inLoop() {
		if errors.Is(err, raft.ErrLogNotFound) && g.beforeApplied(index) {
			*l = raft.Log{Index: index, Type: raft.LogNoop} // after a restart, raft passes applied entries again
			return nil
		}
		_ = g.breaks(fmt.Errorf("cannot read log entry %d to apply it: %w", index, err))
		runtime.Goexit()
	}
	return err
}

// read gives an entry as it was handed to StoreLogs.
func (g *guard) read(index uint64, l *raft.Log) error {
	if g.broken.Load() == nil && (g.cache.get(index, l) || g.onItsWay(index, l)) {
		return nil
	}
	if g.beforeApplied(index) {
		return g.readApplied(index, l)
	}
	return g.do("read log", func() error { return g.readStored(index, l) })
}

func (g *guard) beforeApplied(index uint64) bool {
	return g.applied != nil && index < g.applied() && !plant.On(plant.OldDamageStops)
}

func (g *guard) readStored(index uint64, l *raft.Log) error {
	if err := g.log.GetLog(index, l); err != nil {
		return err
	}
	return unseal(index, l)
}

// written gives the entries that are being written to the log now.
func (g *guard) written() []*raft.Log {
	if logs := g.writing.Load(); logs != nil {
		return *logs
	}
	return nil
}

// onItsWay gives an entry that is being written: a follower may have it already, and raft
// asks what stands before the next.
func (g *guard) onItsWay(index uint64, into *raft.Log) bool {
	logs := g.written()
	if len(logs) == 0 || index < logs[0].Index || index > logs[len(logs)-1].Index {
		return false
	}
	*into = *logs[index-logs[0].Index]
	into.Extensions = nil
	return true
}

func (g *guard) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

func (g *guard) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	sealed := make([]*raft.Log, len(logs))
	for i, l := range logs {
		sealed[i] = seal(l)
	}
	changes := slices.ContainsFunc(logs, changesMembers)
	if !changes || plant.On(plant.ChangeSentEarly) {
		g.writing.Store(&logs)
		defer g.writing.Store(nil)
		g.tell()
	}
	began := time.Now()
	store := func() error {
		if err := g.log.StoreLogs(sealed); err != nil {
			return err
		}
		return g.end.raise(logs[len(logs)-1].Index)
	}
	if err := g.do("append to log", func() error { return g.appends.do(store) }); err != nil {
		return err
	}
	g.took.add(time.Since(began))
	g.cache.add(logs)
	g.sizes.add(logs)
	g.mark.appended(logs[len(logs)-1].Index)
	if changes {
		// A replica in doubt asks the voters that its log names, so it must never lose this entry unnoticed.
		if err := g.mark.raise(); err != nil {
			return err
		}
	}
	g.tell()
	return nil
}

// changesMembers says whether an entry changes who votes. Raft counts with that when it
// has written the entry: the answer of one that has its vote by it would come too early.
func changesMembers(l *raft.Log) bool { return l.Type == raft.LogConfiguration }

func (g *guard) tell() {
	if g.news != nil {
		g.news()
	}
}

// DeleteRange is raft's way to cut a prefix, a suffix or all of the log.
//
// The entry that the state stands at is not cut with what is before it. A peer is sent
// the state as of that entry, and asks for the next one. Raft's own snapshot may be
// further, for it counts entries that no state machine sees: were the log cut up to
// there, the peer would be sent the same state without end.
func (g *guard) DeleteRange(from, to uint64) error {
	first, err := g.FirstIndex()
	if err != nil {
		return err
	}
	if at := g.stands.Load(); from <= first && from <= at && !plant.On(plant.LogCutTooFar) {
		to = min(to, at-1)
	}
	if to < from {
		return nil
	}
	if t := g.truncation.Load(); t != nil {
		return g.truncate(from, to, t)
	}
	return g.cut(from, to)
}

func (g *guard) cut(from, to uint64) error {
	first, last, err := g.bounds()
	if err != nil || last == 0 {
		return err
	}
	remove := func() error {
		return g.do("truncate log", func() error { return g.log.DeleteRange(from, to) })
	}
	g.cache.drop(from, to)
	if to < last {
		return remove()
	}
	end := g.snapshot.Load()
	if from > first {
		end = max(end, from-1)
	}
	if err := g.do("record the end of the log", func() error { return g.end.lower(end) }); err != nil {
		return err
	}
	if err := g.mark.cut(end, remove); err != nil {
		return g.breaks(err)
	}
	g.sizes.cut(end)
	return nil
}

// IsMonotonic makes raft empty the log after it installed a snapshot, for bolt
// too, which could live with the gap: then both kinds behave alike.
func (g *guard) IsMonotonic() bool { return true }

// inLoop says whether the caller is raft's main goroutine at a place where raft
// answers an error with a panic, which would take down the node and its other
// groups. Such a caller ends its goroutine instead: raft's deferred calls leave
// everything in order, and the group is being shut down. Raft's other
// goroutines must not end so; they take errors.
func inLoop() bool {
	pc := make([]uintptr, 64)
	frames := runtime.CallersFrames(pc[:runtime.Callers(2, pc)])
	deadly := false
	for {
		frame, more := frames.Next()
		switch _, method, _ := strings.Cut(frame.Function, "raft.(*Raft)."); method {
		case "processLogs", "setCurrentTerm":
			deadly = true
		case "run": // the loop itself, not NewRaft on a goroutine of ours
			return deadly
		}
		if !more {
			return false
		}
	}
}

// close closes both stores; raft has ended, but for goroutines that only read.
func (g *guard) close() error {
	err := g.mark.close(g.broken.Load() == nil)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return nil
	}
	g.closed = true
	return errors.Join(err, g.end.close(), g.log.Close(), g.stable.store.Close())
}
