package live

import (
	"context"
	"errors"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/messages"
)

const (
	confirmEvery = 2 * time.Second
	confirmWait  = 100 * time.Millisecond // lets a replica report the entries that it has applied
	queryTimeout = 10 * time.Second
	feedPause    = 2 * time.Millisecond  // between two queries, so that a busy partition's changes arrive in batches
	idlePause    = 20 * time.Millisecond // the same, after changes of actors without followers
	retryPause   = 250 * time.Millisecond
)

// A feed follows the changes of one partition, while it has followers.
type feed struct {
	feedKey
	through   uint64    // the followers have been woken for the changes up to this index
	confirmed time.Time // they have been woken for all commits before this time
	followers map[messages.CallID]map[*Follower]struct{}
}

type feedKey struct {
	partition   messages.GroupID
	forWatchers bool // it omits the changes of a state alone
}

// A Follower is woken when one actor may have changed.
type Follower struct {
	Changed chan struct{} // has a value after a change

	hub       *Hub
	isWatcher bool
	feed      *feed // nil before the first Follow
	actor     messages.CallID
}

// NewWatcher returns a follower without an actor, which needs only its notifications. The caller must call Close.
func (h *Hub) NewWatcher() *Follower { return h.newFollower(true) }

func (h *Hub) newFollower(isWatcher bool) *Follower {
	return &Follower{Changed: make(chan struct{}, 1), hub: h, isWatcher: isWatcher}
}

// Follow wakes the follower for the changes after an index, at which the caller has read the actor. stateID is as
// in messages.Notified.
func (f *Follower) Follow(partition messages.GroupID, stateID []byte, index uint64) {
	f.hub.locked(func() { f.follow(partition, messages.CallIDFrom(stateID), index) })
}

// Close removes the follower from its feed.
func (f *Follower) Close() { f.hub.locked(f.leave) }

func (f *Follower) follow(partition messages.GroupID, actor messages.CallID, index uint64) {
	if f.feed != nil && f.feed.partition == partition && f.actor == actor {
		return
	}
	f.leave()
	h, key := f.hub, feedKey{partition, f.isWatcher}
	if f.feed, f.actor = h.feeds[key], actor; f.feed == nil {
		created := &feed{feedKey: key, through: index, confirmed: time.Now(), followers: map[messages.CallID]map[*Follower]struct{}{}}
		f.feed, h.feeds[key] = created, created
		h.start(func() { h.runFeed(created) })
	}
	if f.feed.followers[actor] == nil {
		f.feed.followers[actor] = map[*Follower]struct{}{}
	}
	f.feed.followers[actor][f] = struct{}{}
	if f.feed.through > index { // the feed may have passed a change
		wake.Up(f.Changed)
	}
}

func (f *Follower) leave() {
	if f.feed == nil {
		return
	}
	if delete(f.feed.followers[f.actor], f); len(f.feed.followers[f.actor]) == 0 {
		delete(f.feed.followers, f.actor)
	}
	f.feed = nil
}

// runFeed queries a partition until its feed has no followers. Only this goroutine changes the feed's position.
func (h *Hub) runFeed(f *feed) {
	for pause := time.Duration(0); wake.After(h.ctx, pause) && h.keepsFeed(f); {
		began := time.Now()
		untilConfirmation := confirmEvery - began.Sub(f.confirmed)
		changes, err := h.queryChanges(f, untilConfirmation)
		pause = feedPause - time.Since(began)
		if err != nil {
			pause = retryPause
			changes = &messages.ChangedActors{All: errors.Is(err, messages.Invalid), Through: f.through} // a node of 0.7.0 must be polled
		}
		h.locked(func() {
			if !f.wake(changes) && err == nil {
				pause = idlePause - time.Since(began)
			}
			if err == nil && untilConfirmation <= 0 {
				f.confirmed = began
			}
		})
	}
}

func (h *Hub) keepsFeed(f *feed) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(f.followers) == 0 {
		delete(h.feeds, f.feedKey)
	}
	return len(f.followers) > 0
}

// queryChanges waits for the next changes. If there is no time left, it reads all that have been committed.
func (h *Hub) queryChanges(f *feed, wait time.Duration) (_ *messages.ChangedActors, err error) {
	ctx, cancel := context.WithTimeout(h.ctx, queryTimeout)
	defer cancel()
	q := &messages.QueryRequest{Group: uint32(f.partition), Query: &messages.QueryRequest_Changes{
		Changes: &messages.ChangesQuery{After: f.through, Timeout: max(wait, confirmWait).Milliseconds(), ForWatchers: f.forWatchers}}}
	if wait <= 0 {
		if q.Index, err = h.config.Cluster.ReadIndex(ctx, f.partition); err != nil {
			return nil, err
		}
	}
	response, err := h.config.Cluster.Query(ctx, q)
	return response.GetChanges(), err
}

// wake reports whether the changes have woken a follower.
func (f *feed) wake(changes *messages.ChangedActors) (woken bool) {
	f.through = max(f.through, changes.GetThrough())
	wakeEach := func(followers map[*Follower]struct{}) {
		for follower := range followers {
			wake.Up(follower.Changed)
			woken = true
		}
	}
	for _, id := range changes.GetActors() {
		wakeEach(f.followers[messages.CallIDFrom(id)])
	}
	if changes.GetAll() {
		for _, followers := range f.followers {
			wakeEach(followers)
		}
	}
	return woken
}
