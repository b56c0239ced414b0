package invariants

import (
	"cmp"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// limitLane identifies a lane, or a key if the queue is 0.
type limitLane struct {
	limit limit.ID
	key   string
	queue uint64
}

// limitRecount is what the calls and leases imply about shared limits. Checks delete what they have found.
type limitRecount struct {
	running, waiting map[limitLane]uint64
	calls            map[limitLane][]limit.Entry
	stored           uint64 // store keys that were found
	timers, sweeps   int
	reviews          int
}

// sharedLimits compares the shared limits with the leases and the waiting calls.
func (c *check) sharedLimits() {
	r, ready := c.recountLimits(), 0
	for _, l := range limit.All(c.view, "") {
		c.standIns(l, r)
		c.sharedLimit(l, r)
		p := processor.Load(c.view, l.Processor, nil)
		c.that(l.Ready() == slices.Contains(p.Limits.Ready, l.Name), "shared limit %v disagrees with its processor about being ready", l.ID)
		if l.Ready() {
			ready++
			c.limitDispatched(p, l)
		}
	}
	for _, p := range c.processors {
		ready -= len(p.Limits.Ready)
	}
	c.that(ready == 0, "a processor lists a shared limit that does not exist")
	c.that(len(r.running)+len(r.calls) == 0, "shared limits lack the places %v and the calls %v", r.running, r.calls)
	c.that(r.stored == limit.Count(c.view), "shared limits have unexpected store keys; want %d", r.stored)
	c.that(r.timers == len(c.timersOf(timer.Limit)) && r.sweeps == len(c.timersOf(timer.LimitKeys)), "shared limits do not have exactly %d timers and %d sweeps", r.timers, r.sweeps)
	c.that(r.reviews == len(c.timersOf(timer.Places)), "shared limits do not have exactly %d reviews", r.reviews)
}

func (c *check) recountLimits() *limitRecount {
	r := &limitRecount{running: map[limitLane]uint64{}, waiting: map[limitLane]uint64{}, calls: map[limitLane][]limit.Entry{}}
	for _, l := range c.slots {
		for _, lease := range l.Leases {
			if rec := c.calls[lease.Seq]; rec != nil && rec.HasLimitPlace() {
				r.running[limitLane{limit.ID{Processor: l.Processor, Name: rec.SharedLimit}, rec.LimitKey, 0}]++
			}
		}
	}
	for _, rec := range c.list {
		if (rec.Held == messages.Hold_HOLD_LIMIT) != (rec.LimitQueue != 0) {
			c.wrong("call %s has the hold reason %s and the queue %d", rec.ID(), rec.Held, rec.LimitQueue)
		}
		at, own := calls.LimitPosition(c.view, rec)
		if at.Calls == 0 {
			continue
		}
		k := c.sockets[slices.IndexFunc(c.sockets, func(k *socket.Socket) bool { return k.ID == rec.Socket })]
		lane := limitLane{limit.ID{Processor: k.Config.Processor, Name: at.Limit}, at.Key, at.Queue}
		if r.waiting[lane]++; own {
			r.calls[lane] = append(r.calls[lane], limit.Entry{Priority: calls.EntryOf(k, rec).Priority, Order: rec.Seq})
			c.that(calls.LimitName(k, rec) == at.Limit || c.continues(timer.LimitCalls, uint64(k.Number)), "call %s waits in shared limit %s, which it does not need", rec.ID(), at.Limit)
		}
	}
	return r
}

func (c *check) sharedLimit(l *limit.Limit, r *limitRecount) {
	var running, waiting uint64
	offers, queued := map[uint64][]limit.Entry{}, map[uint64]uint64{}
	for _, key := range slices.Collect(l.Keys(c.view, "")) {
		c.limitKey(l, key, r)
		running, waiting = running+key.Running, waiting+key.Waiting
		for _, lane := range key.Lanes {
			if queued[lane.Queue] += lane.Waiting; key.Ticket != 0 {
				offers[lane.Queue] = append(offers[lane.Queue], limit.Entry{Priority: lane.Calls.First.Priority, Order: key.Ticket, Key: key.Name})
			}
		}
	}
	c.that(l.Running == running && l.Waiting == waiting, "shared limit %v counts %d running and %d waiting calls, want %d and %d", l.ID, l.Running, l.Waiting, running, waiting)
	counted := map[uint64]uint64{}
	for _, q := range l.Queues {
		counted[q.Number] = q.Waiting
		c.limitList(l, q.Offers, slices.Collect(l.Offers(c.view, q)), offers[q.Number], r)
		c.that(!l.Dropped || q.Shard != 0 || c.continues(timer.LimitCalls, uint64(q.Socket)), "calls wait in the dropped limit %v", l.ID)
	}
	c.that(maps.Equal(counted, queued), "the queues of shared limit %v count %v, want %v", l.ID, counted, queued)
	if c.limitTimer(&l.Usage, limits.Timer(l, nil), r); l.Sweeping {
		r.sweeps++
	}
}

func (c *check) limitKey(l *limit.Limit, key *limit.Key, r *limitRecount) {
	id := limitLane{l.ID, key.Name, 0}
	c.that(key.Running == r.running[id], "key %q of shared limit %v counts %d places, but has %d leases", key.Name, l.ID, key.Running, r.running[id])
	delete(r.running, id)
	var waiting uint64
	for _, lane := range key.Lanes {
		id.queue, waiting = lane.Queue, waiting+lane.Waiting
		c.that(lane.Waiting > 0 && lane.Waiting == r.waiting[id], "lane %v counts %d calls, want %d", id, lane.Waiting, r.waiting[id])
		c.limitList(l, lane.Calls, slices.Collect(key.Calls(c.view, lane.Queue)), r.calls[id], r)
		delete(r.calls, id)
	}
	cause, _ := key.Blocked(l.PerKey)
	c.that(key.Waiting == waiting && ((!l.KeyBlocked(key) && waiting > 0) == (key.Ticket != 0) || l.Sweeping),
		"key %q of shared limit %v counts %d of %d waiting calls, has ticket %d and is blocked by %q", key.Name, l.ID, key.Waiting, waiting, key.Ticket, cause)
	c.that(key.Running+key.Waiting > 0 || key.Timer != 0 || key.Overrides != limit.Overrides{}, "idle key %q of shared limit %v has a record", key.Name, l.ID)
	c.limitTimer(&key.Usage, limits.Timer(l, key), r)
}

func (c *check) limitList(l *limit.Limit, list limit.List, got, want []limit.Entry, r *limitRecount) {
	slices.SortFunc(want, func(a, b limit.Entry) int {
		return cmp.Or(cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Order, b.Order))
	})
	c.that(slices.Equal(got, want) && list.Len == uint64(len(want)), "shared limit %v lists %v and counts %d, want %v", l.ID, got, list.Len, want)
	r.stored += max(1, list.Len) - 1
}

// limitTimer checks the timer of a limit or key, and counts its record.
func (c *check) limitTimer(u *limit.Usage, t timer.Timer, r *limitRecount) {
	c.that(u.Timer == u.NextChange() && (u.Timer == 0 || timer.IsSet(c.view, t)), "shared limit %q changes at %d, and its timer is at %d", t.Target, u.NextChange(), u.Timer)
	if r.stored++; u.Timer != 0 {
		r.timers++
	}
}

// limitDispatched checks that no slot is free for the calls of a limit that is ready.
func (c *check) limitDispatched(p *processor.Processor, l *limit.Limit) {
	if !p.Leases() || p.Routes() || c.partition.DiskHold || c.awaitsGrants(p) || slices.ContainsFunc(c.timersOf(timer.Dispatch), func(t timer.Timer) bool { return t.Target == p.ID }) {
		return
	}
	for _, q := range l.Queues {
		if q.Shard != 0 {
			c.that(!l.HasOffer(q) || l.KeptUntil > limit.Expired || p.Config.GetShards() < 2 || c.partition.Level < messages.Level080 ||
				q.Socket != 0 && calls.AwaitsTrial(c.view, c.socketByNumber(q.Socket), l, q, l.LoadKey(c.view, q.Offers.First.Key)),
				"shared limit %v has a free place, but did not grant it to partition %d", l.ID, q.Shard)
			continue
		}
		k := c.socketByNumber(q.Socket)
		waits := q.Offers.Len == 0 || l.IsAway() && !l.NeedsSlot(q) || !calls.MayStartLimited(k, q) || calls.AwaitsTrial(c.view, k, l, q, l.LoadKey(c.view, q.Offers.First.Key))
		c.that(waits || !p.Credits.Free(k.Config.Alone), "shared limit %v has a free place and a free slot, but did not dispatch a call of socket %s", l.ID, k.ID)
	}
}

// trials checks that a socket has at most one attempt without any estimate, and knows of it.
func (c *check) trials() {
	running := map[string]int{}
	for _, s := range slot.All(c.view, "") {
		for _, lease := range s.Leases {
			if rec, ok := call.Get(c.view, lease.Seq); ok && rec.HasLimitPlace() && rec.Charge.GetTrial() {
				running[messages.BatchedSocket(rec.Socket)]++
			}
		}
	}
	for _, l := range limit.All(c.view, "") { // only home counts the trials of other shards
		for s := range l.PlacedStandIns(c.view) {
			switch {
			case !s.Grant.Charge.GetTrial():
			case l.IsAway() && s.Started:
				running[s.Socket]--
			case !l.IsAway() && c.socketByNumber(s.SocketNumber).Stage != socket.Removed:
				running[s.Socket]++
			}
		}
	}
	for _, k := range c.sockets {
		known := limit.LoadEstimates(c.view, k.Number).Trial
		c.that(running[k.ID] <= 1 && known == (running[k.ID] == 1), "socket %s runs %d attempts without an estimate, and its flag is %t", k.ID, running[k.ID], known)
	}
}
