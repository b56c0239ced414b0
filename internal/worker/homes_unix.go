//go:build unix

package worker

import (
	"hash/maphash"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	// moveAfter is how long a call waits for its home while that process is computing.
	moveAfter = 50 * time.Millisecond
	// maxHomes limits each generation of homes.
	maxHomes = 1 << 16
)

// homes remembers which process has each actor's instance, and each durable call's coroutine.
// Forgetting one costs only a constructor or a replay.
type homes struct {
	seed          maphash.Seed
	recent, older map[uint64]*loop
}

// key returns what identifies a call's home. Plain calls have none.
func (h *homes) key(w *Work) (key uint64, ok bool) {
	step := w.Turn.GetStep()
	isMethod := w.Kind.Method() || step.GetKind().Method()
	if !isMethod && w.Turn == nil {
		return 0, false
	}
	if h.recent == nil {
		h.seed, h.recent = maphash.MakeSeed(), map[uint64]*loop{}
	}
	switch {
	case isMethod:
		class := w.Function[:strings.LastIndexByte(w.Function, '.')+1]
		return maphash.Comparable(h.seed, [2]string{class, w.ActorID}), true
	case step != nil:
		return maphash.Comparable(h.seed, messages.CallIDFrom(step.Parent)), true
	default:
		return maphash.Comparable(h.seed, w.Call), true
	}
}

func (h *homes) find(w *Work) *loop {
	key, ok := h.key(w)
	if !ok {
		return nil
	}
	p := h.recent[key]
	if p == nil {
		if p = h.older[key]; p != nil {
			h.set(w, p)
		}
	}
	return p
}

func (h *homes) set(w *Work, p *loop) {
	if key, ok := h.key(w); ok {
		if len(h.recent) >= maxHomes {
			h.recent, h.older = map[uint64]*loop{}, h.recent
		}
		h.recent[key] = p
	}
}

// evict lets any process take the calls that wait for their home, from the first to last.
func (o *loops) evict(last *PoolWorker) {
	for v := last; v != nil; {
		previous := v.previous
		v.dequeue()
		o.waiting.pushFront(v)
		v = previous
	}
}

// lastBefore returns the last of the leading workers that were queued before a time, or nil.
func (q *workerQueue) lastBefore(t time.Time) (last *PoolWorker) {
	for v := q.first; v != nil && v.queuedAt.Before(t); v = v.next {
		last = v
	}
	return last
}
