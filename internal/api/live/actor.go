package live

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

const (
	checkInterval = 20 * time.Millisecond // between two reads of an actor's version
	maxCheckPause = 2 * time.Second       // after failed ones
	maxMovePause  = time.Second / 2       // the longest of those during which views wait for the visits of a moved actor
)

// Actor names an actor.
type Actor struct {
	Processor string // ID
	Class     string // its name in the processor
	ID        string
}

// actor is an actor that has views or visits on this server.
type actor struct {
	Actor
	hub      *Hub
	follower *Follower

	begun, checked uint64                 // the numbers of the last check that has begun, and that has succeeded
	version        string                 // as of that check; it never returns to an earlier value
	stored         *messages.ActorVersion // likewise
	checkedAt      time.Time
	checkingSince  time.Time // zero unless a check is running or has failed

	groups map[string]*group // by socket and arguments
	visitors
}

// actor returns an actor, and starts to follow it if necessary. The caller holds the lock.
func (h *Hub) actor(name Actor) *actor {
	a := h.actors[name]
	if a == nil {
		a = &actor{Actor: name, hub: h, follower: h.newFollower(false), groups: map[string]*group{}}
		h.actors[name] = a
		h.start(a.run)
	}
	return a
}

// requestCheck returns the number of a check that will begin later.
func (a *actor) requestCheck() uint64 {
	wake.Up(a.follower.Changed)
	return a.begun + 1
}

func (a *actor) unconfirmedSince() time.Time {
	if f := a.follower.feed; f != nil {
		return earliest(a.checkingSince, f.confirmed)
	}
	return a.checkingSince
}

// run checks the actor whenever it may have changed, until nothing needs it.
func (a *actor) run() {
	var retries backoff
	for pause := time.Duration(0); awaitSignal(a.hub.ctx, a.follower.Changed, pause) && a.isNeeded(); {
		began := time.Now()
		err := a.check()
		if err == nil {
			err = a.storeVisits()
		}
		if err == nil {
			a.hub.locked(a.announce)
			pause, retries = 0, 0
		} else {
			pause = retries.next(checkInterval, maxCheckPause)
			if pause > maxMovePause || !isFromMove(err) { // otherwise a visitor's first view could lack its visit
				a.hub.locked(func() { a.fail(err) })
			}
		}
		wake.After(a.hub.ctx, checkInterval-time.Since(began))
	}
}

// isFromMove reports whether a request may have failed only because the actor's shards have just changed.
func isFromMove(err error) bool {
	return errors.Is(err, messages.Conflict) || shardquery.IsOutdated(err)
}

// isNeeded reports whether the actor still has views or visits. Otherwise it removes the actor from the hub.
func (a *actor) isNeeded() bool {
	a.hub.mu.Lock()
	defer a.hub.mu.Unlock()
	if len(a.groups)+len(a.visits) > 0 || a.hasStoredVisits() {
		return true
	}
	a.follower.leave()
	a.hub.setUnconfirmed(&a.checkingSince, time.Time{})
	delete(a.hub.actors, a.Actor)
	return false
}

// check reads the actor's version from the partition that has it.
func (a *actor) check() error {
	h, began := a.hub, time.Now()
	var number uint64
	h.locked(func() {
		a.begun++
		number = a.begun
		h.setUnconfirmed(&a.checkingSince, earliest(a.checkingSince, began))
	})
	ctx, cancel := context.WithTimeout(h.ctx, queryTimeout)
	defer cancel()
	class, err := a.class(ctx)
	if err != nil {
		return err
	}
	response, partition, err := class.ReadActor(ctx, h.query, a.ID, a.versionQuery(false))
	if err != nil {
		return err
	}
	found := response.GetActorVersion()
	isErased, err := a.wasErased(ctx, class, found)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	a.follower.follow(partition, messages.CallIDFrom(found.StateId), response.Index)
	if isErased {
		a.end(ErrErased)
	}
	isDeployed := a.stored != nil && a.stored.Commit != found.Commit
	a.checked, a.version, a.stored, a.checkedAt = number, versionOf(found, response.Index), found, began
	h.setUnconfirmed(&a.checkingSince, time.Time{})
	for _, g := range a.groups {
		if isDeployed {
			g.restart(false)
		}
	}
	return nil
}

func (a *actor) versionQuery(former bool) *messages.QueryRequest {
	return &messages.QueryRequest{Query: &messages.QueryRequest_ActorVersion{
		ActorVersion: &messages.ActorVersionQuery{Processor: a.Processor, Class: a.Class, ActorId: a.ID, Former: former}}}
}

// versionOf returns a text that changes with all that a view depends on. An actor without state may have had one
// in between, so its version includes the log's index.
func versionOf(v *messages.ActorVersion, index uint64) string {
	if v.Tag != "" {
		index = 0
	}
	return fmt.Sprintf("%x %s %d %s %d", v.StateId, v.Tag, index, v.Commit, v.VisitsVersion)
}

// end ends all subscriptions and visits with an error, and forgets their results.
func (a *actor) end(err error) {
	last := (&Result{Err: err, Last: true}).sealed()
	for _, g := range a.groups {
		for _, v := range g.views {
			for _, s := range v.all() {
				s.deliver(last)
			}
			v.close()
		}
	}
	for _, v := range a.visits {
		v.deliver(last)
	}
}

// announce lets the views and the presence follow the last check.
func (a *actor) announce() {
	for _, g := range a.groups {
		for _, v := range g.views {
			v.follow()
		}
	}
	a.visitsChanged()
}

// fail handles a failed check, or a failed change of the visits.
func (a *actor) fail(err error) {
	if !errors.Is(err, messages.NotFound) {
		if a.checkingSince.IsZero() { // only the visits are late
			a.announce()
		}
		return
	}
	a.stored, a.version, a.checked, a.isUncertain = nil, "", a.begun, false // a removed class has no visits
	failure := (&Result{Err: err}).sealed()
	for _, g := range a.groups {
		g.restart(g.isPrivate)
		for _, v := range g.views {
			v.publish(failure, a.checked)
		}
	}
}

// class returns the actor's class, as this node's model has it.
func (a *actor) class(ctx context.Context) (c shardquery.Class, err error) {
	read := func(view kv.View, _ uint64) error {
		processor, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, a.Processor)
		if !ok {
			return messages.Errorf(messages.NotFound, op, "class "+a.Class, "its processor was deleted")
		}
		c = shardquery.Class{Processor: processor, Name: a.Class, Route: model.ClassRoute(view, processor, a.Class)}
		return nil
	}
	err = a.hub.config.Reads.View(ctx, read)
	return c, err
}

// query performs a linearizable read of a partition.
func (h *Hub) query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	return h.config.Reads.Query(ctx, messages.GroupID(q.Group), q)
}
