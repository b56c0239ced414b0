// Package changelog remembers which actors a replica's latest log entries have changed. A server follows all its
// actors in a partition with one query. All replicas agree on the indexes, so it can continue at any of them.
package changelog

import (
	"context"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	maxChanges = 1 << 15 // that a list remembers

	// MaxWait limits how long a query waits. It is shorter than the time after which the router tries another
	// replica, so a reader never stays at a replica that has lost its network.
	MaxWait = 2 * time.Second
)

// Log is the log of one replica. The zero value is ready to use.
type Log struct{ forViews, forWatchers list }

// Applied records the effects of a log entry.
func (l *Log) Applied(index uint64, results []messages.Result) {
	l.forViews.applied(index, results, true)
	l.forWatchers.applied(index, results, false)
}

// Await returns the changes after a query's index. It waits while there are none. applied is an index that the
// replica's state has reached.
func (l *Log) Await(ctx context.Context, q *messages.ChangesQuery, applied uint64) *messages.ChangedActors {
	if q.ForWatchers {
		return l.forWatchers.await(ctx, q, applied)
	}
	return l.forViews.await(ctx, q, applied)
}

// A list has the changes that one kind of reader needs.
type list struct {
	mu          sync.Mutex
	first, last uint64        // changes is complete for the entries after first, through last
	changes     []change      // oldest first
	hasReaders  bool          // otherwise nothing is remembered
	grown       chan struct{} // closed at the next change; nil if no query waits
}

type change struct {
	index uint64
	actor messages.CallID
}

func (l *list) applied(index uint64, results []messages.Result, withStates bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	first, count := l.first, len(l.changes)
	if index != l.last+1 || !l.hasReaders { // a snapshot or an election has left a gap
		l.forgetThrough(index)
	}
	l.last = index
	for i := 0; i < len(results) && l.first < index; i++ {
		for _, effect := range results[i].Effects {
			if e, ok := effect.(*messages.Notified); ok && len(e.Actor) == 0 {
				l.forgetThrough(index)
				break
			} else if ok && (withStates || !e.StateOnly) {
				l.changes = append(l.changes, change{index, messages.CallIDFrom(e.Actor)})
			}
		}
	}
	if l.grown != nil && (l.first != first || len(l.changes) != count) {
		close(l.grown)
		l.grown = nil
	}
	if len(l.changes) > maxChanges {
		l.forgetThrough(l.changes[maxChanges/2].index)
	}
}

func (l *list) forgetThrough(index uint64) {
	l.first, l.changes = index, slices.Delete(l.changes, 0, l.positionAfter(index))
}

func (l *list) positionAfter(index uint64) int {
	return sort.Search(len(l.changes), func(i int) bool { return l.changes[i].index > index })
}

func (l *list) await(ctx context.Context, q *messages.ChangesQuery, applied uint64) *messages.ChangedActors {
	timeout := time.NewTimer(min(time.Duration(max(q.Timeout, 0))*time.Millisecond, MaxWait))
	defer timeout.Stop()
	for {
		changed, grown := l.after(q.After)
		if grown == nil {
			return changed
		}
		select {
		case <-grown:
			continue
		case <-timeout.C:
		case <-ctx.Done():
		}
		if changed, _ = l.after(q.After); changed.Through < applied { // a snapshot has replaced the state, and no entry has followed
			return &messages.ChangedActors{All: true, Through: applied}
		}
		return changed
	}
}

// after returns the changes after an index. If there are none, it also returns a channel to wait on.
func (l *list) after(index uint64) (_ *messages.ChangedActors, grown <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hasReaders = true
	changed := &messages.ChangedActors{All: index < l.first, Through: max(index, l.last)}
	if changed.All {
		return changed, nil
	}
	seen := map[messages.CallID]bool{}
	for _, c := range l.changes[l.positionAfter(index):] {
		if !seen[c.actor] {
			seen[c.actor], changed.Actors = true, append(changed.Actors, c.actor.Bytes())
		}
	}
	if len(seen) > 0 {
		return changed, nil
	}
	if l.grown == nil {
		l.grown = make(chan struct{})
	}
	return changed, l.grown
}
