package invariants

import (
	"maps"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// actors checks the counts of classes, and that each state, expiry and reminder has an owner.
func (c *check) actors() {
	scopes, withState, withExpiry := actor.Census(c.view)
	counts := map[uint32]uint64{}
	for _, id := range withState {
		counts[id.Scope]++
		c.that(slices.Contains(scopes, id.Scope) || c.continues(timer.PurgeClass, uint64(id.Scope)), "actor %v has state but no class", id)
	}
	for _, scope := range scopes {
		class, _ := actor.LoadClass(c.view, scope)
		c.that(class.Actors == counts[scope], "class %d has a wrong actor count: recorded %d, found %d", scope, class.Actors, counts[scope])
	}
	for _, id := range withExpiry {
		c.that(timer.IsSet(c.view, calls.ExpiryTimer(id, actor.LoadExpiry(c.view, id).Timer)), "actor %v has an expiry without a timer", id)
		c.that(actor.Exists(c.view, id) || !slices.Contains(scopes, id.Scope), "actor %v has an expiry without state", id)
	}
	c.that(len(withExpiry) == len(c.timersOf(timer.ActorExpiry)), "%d actors have an expiry time, but %d expiry timers are set", len(withExpiry), len(c.timersOf(timer.ActorExpiry)))
	c.visits(scopes)

	current := map[uint64]bool{}
	for _, r := range actor.AllReminders(c.view) {
		rec := c.calls[r.Seq]
		current[r.Seq] = true
		c.that(rec != nil && rec.Reminder && isOpen(rec) && keyed.Of(rec.Call) == r.Actor, "reminder %+v has no open call", r)
	}
	delayed := map[keyed.ID]int64{}
	for _, rec := range c.list {
		if id := keyed.Of(rec.Call); id.IsActor() && rec.Held == messages.Hold_HOLD_DELAYED && !rec.Reminder {
			delayed[id]++
		}
		c.that(!rec.Reminder || !isOpen(rec) || current[rec.Seq] || rec.Resumes(), "call %s is a reminder that was replaced but not cancelled", rec.ID())
	}
	counted := actor.AllDelayed(c.view)
	c.that(maps.Equal(counted, delayed), "wrong counts of actors' delayed calls: recorded %v, found %v", counted, delayed)
}

// visits checks that each visit has a class, and that the index has exactly the servers of each actor's visits.
func (c *check) visits(scopes []uint32) {
	indexed, listed := map[string][]keyed.ID{}, map[string][]keyed.ID{}
	for _, server := range actor.VisitingServers(c.view) {
		indexed[server] = actor.VisitedBy(c.view, server, math.MaxInt)
	}
	for _, id := range actor.WithVisits(c.view) {
		class, ok := actor.LoadClass(c.view, id.Scope)
		c.that(ok && class.HasVisits || !slices.Contains(scopes, id.Scope) && c.continues(timer.PurgeClass, uint64(id.Scope)), "actor %v has visits of which its class does not know", id)
		for _, v := range actor.Visits(c.view, id).Visits {
			if !slices.Contains(listed[v.Server], id) {
				listed[v.Server] = append(listed[v.Server], id)
			}
		}
	}
	c.that(maps.EqualFunc(indexed, listed, slices.Equal), "wrong index of visits: recorded %v, found %v", indexed, listed)
}

// items checks that each call's stored items have no gaps, and that none outlive their call.
func (c *check) items() {
	for _, seq := range slices.Compact(slices.Sorted(slices.Values(item.Owners(c.view)))) {
		if seq&item.OfActor != 0 {
			continue // see actorStreams
		}
		rec := c.calls[seq]
		c.that(rec != nil && rec.Appended || c.continues(timer.DropItems, seq), "items of call %d are stored without the call", seq)
	}
	for _, rec := range c.list {
		if !rec.Appended {
			continue
		}
		stream := item.Load(c.view, rec.Seq)
		next := stream.First
		for range stream.From(c.view, stream.First) {
			next++
		}
		c.that(next == stream.Next && next == rec.Items, "call %s has inconsistent item counts: %d in its record, %d in its stream and %d in its pages", rec.ID(), rec.Items, stream.Next, next)
	}
}
