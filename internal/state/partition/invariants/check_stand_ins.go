package invariants

import (
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// standIns checks the part of a limit that spans shards, and adds home's stand-ins to the recount.
func (c *check) standIns(l *limit.Limit, r *limitRecount) {
	all := slices.Collect(l.AllStandIns(c.view))
	c.that(l.StandIns == uint64(len(all)), "shared limit %v counts %d stand-ins, but has %d", l.ID, l.StandIns, len(all))
	r.stored += uint64(len(all))
	if l.IsAway() {
		c.ownStandIns(l, all)
	} else {
		c.standInsAtHome(l, all, r)
	}
	if l.ReviewAt != 0 {
		r.reviews++
	}
	at := limits.NextReview(l)
	c.that((at == 0 || l.ReviewAt != 0 && l.ReviewAt <= at) && (l.ReviewAt == 0 || timer.IsSet(c.view, limits.ReviewTimer(l))),
		"shared limit %v needs a review at %d, and its timer is at %d", l.ID, at, l.ReviewAt)
}

func (c *check) standInsAtHome(l *limit.Limit, all []*messages.StandIn, r *limitRecount) {
	unconfirmed, counted := map[messages.GroupID]uint64{}, map[messages.GroupID]uint64{}
	for _, s := range all {
		q := l.QueueOf(limit.Route{Socket: s.SocketNumber, Shard: limit.ShardOf(s), Remote: s.Queue})
		switch {
		case s.Grant != nil:
			r.stored++
			c.that(l.HasGranted(c.view, messages.CallIDFrom(s.Call)), "shared limit %v has not indexed the place of call %s", l.ID, messages.CallIDFrom(s.Call))
			c.that(!s.Grant.Charge.GetTrial() || l.TrialUntil != 0, "the trial of call %s never times out", messages.CallIDFrom(s.Call))
			if r.running[limitLane{l.ID, s.Key, 0}]++; !s.Started {
				unconfirmed[limit.ShardOf(s)]++
			}
		case q == nil:
			c.wrong("shared limit %v has no queue for the stand-in of call %s", l.ID, messages.CallIDFrom(s.Call))
		default:
			lane := limitLane{l.ID, s.Key, q.Number}
			r.waiting[lane] += s.Calls
			r.calls[lane] = append(r.calls[lane], limit.Entry{Priority: s.Priority, Order: s.Seq})
		}
	}
	for _, p := range l.Peers {
		counted[p.Shard] = p.Unconfirmed
	}
	c.that(maps.Equal(counted, unconfirmed), "shared limit %v counts the unconfirmed grants %v, want %v", l.ID, counted, unconfirmed)
}

// ownStandIns checks that a shard has a stand-in for each call in its queues, and none for a call that needs no place.
func (c *check) ownStandIns(l *limit.Limit, all []*messages.StandIn) {
	held, waiting := 0, map[uint64]uint64{}
	for _, s := range all {
		rec := c.calls[s.Seq]
		if rec == nil || s.Started {
			c.that(rec != nil && rec.HasLimitPlace() && c.isLeased(s.Seq), "call %d has a place in shared limit %v, but no lease", s.Seq, l.ID)
			continue
		}
		at, own := calls.LimitPosition(c.view, rec)
		c.that(own && at.Limit == l.Name && at.Key == s.Key && at.Queue == s.Queue && at.Calls == s.Calls, "call %s waits at %v, but has the stand-in %v", rec.ID(), at, s)
		if waiting[s.Queue] += s.Calls; s.Grant != nil {
			held++
			c.that(slices.ContainsFunc(l.Held, func(h limit.Held) bool { return h.Seq == s.Seq && h.Queue == s.Queue }), "the grant of call %s never expires", rec.ID())
		}
	}
	c.that(held == len(l.Held), "shared limit %v lists %d unused grants, but has %d", l.ID, len(l.Held), held)
	for _, q := range l.Queues {
		c.that(waiting[q.Number] == q.Waiting || c.continues(timer.LimitCalls, uint64(q.Socket)), "queue %d of shared limit %v has calls without a stand-in", q.Number, l.ID)
	}
}

func (c *check) isLeased(seq uint64) bool {
	for _, s := range c.slots {
		for _, lease := range s.Leases {
			if lease.Seq == seq {
				return true
			}
		}
	}
	return false
}

// awaitsGrants reports whether a shard keeps its free slots for a moment.
func (c *check) awaitsGrants(p *processor.Processor) bool {
	return slices.ContainsFunc(limit.All(c.view, p.ID), func(l *limit.Limit) bool { return l.AskedUntil != 0 })
}
