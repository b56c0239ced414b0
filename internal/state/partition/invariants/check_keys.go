package invariants

import (
	"cmp"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/ready"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

func inPlainMailbox(rec *call.Record) bool { return rec.Waits() && !rec.Keyed() && !rec.Resumes() }

func isOpen(rec *call.Record) bool { return stateindex.Of(rec.State) == stateindex.Open }

// resumedLeases counts a socket's leases of durable calls, which ignore the socket's order.
func (c *check) resumedLeases(k *socket.Socket) (n uint64) {
	for _, l := range c.slots {
		for _, lease := range l.Leases {
			if rec := c.calls[lease.Seq]; rec != nil && rec.Socket == k.ID && rec.Kind.Durable() {
				n++
			}
		}
	}
	return n
}

// timersOf returns the timers of a kind.
func (c *check) timersOf(kind timer.Kind) []timer.Timer {
	if c.deferred == nil {
		c.deferred = map[timer.Kind][]timer.Timer{}
		for _, t := range timer.All(c.view) {
			c.deferred[t.Kind] = append(c.deferred[t.Kind], t)
		}
	}
	return c.deferred[kind]
}

// continues reports whether a timer of a kind will continue work on a target.
func (c *check) continues(kind timer.Kind, number uint64) bool {
	return slices.ContainsFunc(c.timersOf(kind), func(t timer.Timer) bool { return t.Number() == number })
}

// keys checks delayed calls, keyed mailboxes, followers and the ready queues.
func (c *check) keys() {
	sockets := map[string]*socket.Socket{}
	for _, k := range c.sockets {
		sockets[k.ID] = k
	}
	offered, entries, cached := c.keyRecords(sockets)
	groups, followers := c.groups()
	stored := keyed.Count(c.view)
	c.that(stored == [4]int{entries, cached, groups, followers}, "stored queue entries, cached results, groups and followers: got %v, want %d, %d, %d and %d", stored, entries, cached, groups, followers)

	bySocket, delayed, paused := map[string][]*call.Record{}, 0, 0
	for _, rec := range c.list {
		if rec.Held != 0 || rec.Scope != 0 || rec.Late() || rec.Ticket != 0 {
			bySocket[rec.Socket] = append(bySocket[rec.Socket], rec)
		}
		c.that(rec.Held == 0 || rec.State == messages.CallState_QUEUED && rec.RetryAt == 0 && (rec.Expires == 0 || rec.Held == messages.Hold_HOLD_LIMIT || rec.Held == messages.Hold_HOLD_MOVING), "call %s is %s, which disagrees with its hold reason %s", rec.ID(), rec.State, rec.Held)
		c.that(rec.Held != messages.Hold_HOLD_SUSPENDED || rec.Resumes(), "call %s is suspended but has not run a turn", rec.ID())
		if rec.Held == messages.Hold_HOLD_DELAYED && rec.Paused && !rec.Kind.Durable() { // it has no timer; see calls.Steer
			paused++
		} else if rec.Held == messages.Hold_HOLD_DELAYED {
			delayed++
			c.that(timer.IsSet(c.view, calls.DueTimer(rec)), "delayed call %s has no timer", rec.ID())
		}
	}
	c.that(delayed == len(c.timersOf(timer.CallDue)), "%d calls are delayed, but %d delay timers are set", delayed, len(c.timersOf(timer.CallDue)))
	suspended := uint64(0)
	for _, k := range c.sockets {
		c.scheduling(k, bySocket[k.ID], offered)
		suspended += k.Suspended
	}
	c.that(c.partition.Delayed == uint64(delayed+paused) && c.partition.Suspended == suspended,
		"the partition counts %d delayed and %d suspended calls, want %d and %d", c.partition.Delayed, c.partition.Suspended, delayed+paused, suspended)
}

// scheduling recounts a socket's held calls, ready queues and late calls.
func (c *check) scheduling(k *socket.Socket, own []*call.Record, offered map[uint64]uint64) {
	var want socket.Scheduling
	inReady, inWoken := map[uint64]ready.Position{}, map[uint64]ready.Position{}
	late := map[messages.CallState][]*call.Record{}
	for _, rec := range own {
		at := ready.Position{Priority: calls.EntryOf(k, rec).Priority, Ticket: rec.Ticket}
		hasTicket := rec.Waits() && (rec.Resumes() || rec.Permit)
		c.that((hasTicket || rec.Held == messages.Hold_HOLD_VERSION) == (rec.Ticket != 0), "call %s is %s, which disagrees with its queue ticket %d", rec.ID(), rec.State, rec.Ticket)
		switch {
		case rec.Held == messages.Hold_HOLD_DELAYED:
			want.Delayed, want.HeldBytes = want.Delayed+1, want.HeldBytes+rec.Size
		case rec.Held == messages.Hold_HOLD_SUSPENDED:
			want.Suspended, want.HeldBytes = want.Suspended+1, want.HeldBytes+rec.Size
		case hasTicket && rec.Resumes():
			inWoken[rec.Seq] = ready.Position{Ticket: rec.Ticket}
		case hasTicket:
			inReady[rec.Seq] = at
		case offered[rec.Seq] != 0:
			inReady[rec.Seq] = ready.Position{Priority: at.Priority, Ticket: offered[rec.Seq]}
		case !isOpen(rec) && rec.Late():
			late[rec.State] = append(late[rec.State], rec)
		}
	}
	c.that(k.Delayed == want.Delayed && k.Suspended == want.Suspended && k.HeldBytes == want.HeldBytes, "socket %s counts held calls as %+v, want %+v", k.ID, k.Scheduling, want)
	c.readyQueue(k, k.Ready, ready.Keyed(k.Number), inReady)
	c.readyQueue(k, k.Woken, ready.Woken(k.Number), inWoken)
	for _, b := range retention.Bounds(k) {
		slices.SortStableFunc(late[b.State], func(a, b *call.Record) int { return cmp.Compare(a.Finished, b.Finished) })
		got := retention.LateCalls(c.view, k, b.State, -1)
		same := slices.EqualFunc(got, late[b.State], func(seq uint64, rec *call.Record) bool { return seq == rec.Seq })
		c.that(same && k.LateIn(b.State).Count == uint64(len(got)), "socket %s indexes late %s calls %v and counts %d, want %d", k.ID, b.State, got, k.LateIn(b.State).Count, len(late[b.State]))
	}
}

func (c *check) readyQueue(k *socket.Socket, q ready.Queue, name ready.Name, want map[uint64]ready.Position) {
	n := uint64(0)
	for at, seq := range name.All(c.view) {
		c.that(want[seq] == at, "queue %v of socket %s has call %d at %v, want %v", name, k.ID, seq, at, want[seq])
		c.that(n > 0 || q.First(c.view, name) == seq, "queue %v of socket %s would skip call %d", name, k.ID, seq)
		n++
	}
	c.that(n == q.Calls && n == uint64(len(want)), "queue %v of socket %s has %d calls and counts %d, want %d", name, k.ID, n, q.Calls, len(want))
}

// keyRecords compares each key with its calls. It returns the tickets of the offered calls, and the
// numbers of queue entries and cached results that must be stored.
func (c *check) keyRecords(sockets map[string]*socket.Socket) (offered map[uint64]uint64, entries, cached int) {
	leased := map[uint64]bool{}
	for _, l := range c.slots {
		for _, lease := range l.Leases {
			leased[lease.Seq] = true
		}
	}
	waiting, permits := map[keyed.ID][]keyed.Entry{}, map[keyed.ID][]uint64{}
	for _, rec := range c.list {
		needs := rec.Keyed() && rec.Attempt > 0 && (isOpen(rec) || leased[rec.Seq])
		needs = needs && (!rec.RunAhead || !rec.Waits()) // a call that leaves a chain returns its permit
		if rec.Reminder && rec.Stalls > 0 && !rec.Permit && (rec.MethodMissing || rec.Waits()) {
			needs = false // so does a reminder whose method goes missing
		}
		if rec.Kind.IsBatchMember() && len(rec.Batch) > 0 { // its batch has the permit, except between attempts
			needs = rec.Permit && (rec.RetryAt != 0 || rec.Held == messages.Hold_HOLD_STALLED)
		}
		c.that(rec.Permit == needs, "call %s is %s after %d attempts, which disagrees with its concurrency permit (%t)", rec.ID(), rec.State, rec.Attempt, rec.Permit)
		if id := keyed.Of(rec.Call); rec.Permit {
			permits[id] = append(permits[id], rec.Seq)
		} else if rec.Keyed() && rec.Waits() && sockets[rec.Socket] != nil {
			waiting[id] = append(waiting[id], calls.EntryOf(sockets[rec.Socket], rec))
		}
	}
	offered = map[uint64]uint64{}
	timers := 0
	for _, key := range keyed.All(c.view) {
		c.key(key, waiting[key.ID], permits[key.ID])
		delete(waiting, key.ID)
		delete(permits, key.ID)
		offered[key.Next.Seq] = key.Ticket
		entries += int(max(1, key.Waiting) - 1)
		if key.CachedUntil != 0 {
			cached++
		}
		if key.Timer != 0 {
			timers++
		}
	}
	c.that(len(waiting)+len(permits) == 0, "keys without a record have waiting calls %v and permits %v", waiting, permits)
	c.that(timers == len(c.timersOf(timer.Key)), "%d keys need a timer, and %d timers are set", timers, len(c.timersOf(timer.Key)))
	return offered, entries, cached
}

func (c *check) key(key *keyed.Key, waiting []keyed.Entry, permits []uint64) {
	slices.SortStableFunc(waiting, func(a, b keyed.Entry) int { return cmp.Compare(b.Priority, a.Priority) })
	got := slices.Collect(key.Entries(c.view))
	c.that(slices.Equal(got, waiting) && key.Waiting == uint64(len(got)), "key %v queues %v and counts %d, want %v", key.ID, got, key.Waiting, waiting)
	c.that(key.Permits == uint64(len(permits)), "key %v has a wrong count of concurrency permits: recorded %d, found %v", key.ID, key.Permits, permits)
	c.that(!slices.ContainsFunc(key.Holders, func(seq uint64) bool { return !slices.Contains(permits, seq) }), "key %v has a wrong list of calls in progress: recorded %v, found %v", key.ID, key.Holders, permits)
	c.that(key.Limited.Calls == 0 || key.Limited.Calls == key.Waiting && key.Ticket == 0, "key %v has %d waiting calls, ticket %d and the offer %+v", key.ID, key.Waiting, key.Ticket, key.Limited)
	c.chain(key)
	c.that(!key.Idle(), "idle key %v has a record", key.ID)
	c.that(key.Pending == 0 || slices.ContainsFunc(waiting, func(e keyed.Entry) bool { return e.Seq == key.Pending }), "the pending call %d of key %v is not among its waiting calls", key.Pending, key.ID)
	c.that(key.Timer == key.NextChange() && (key.Timer == 0 || timer.IsSet(c.view, calls.KeyTimer(key))), "key %v changes at %d, and its timer is at %d", key.ID, key.NextChange(), key.Timer)
	var rules *messages.KeyRules
	if i := slices.IndexFunc(c.sockets, func(k *socket.Socket) bool { return k.Number == key.Scope }); i >= 0 {
		rules = c.sockets[i].Config.Keys
	}
	reason, _ := key.Blocked(rules)
	offers := reason == "" && key.Waiting > 0
	c.that(offers == (key.Ticket != 0 || key.Limited.Calls != 0) || c.continues(timer.Rekey, uint64(key.Scope)), "key %v has %d waiting calls, ticket %d and is blocked by %q", key.ID, key.Waiting, key.Ticket, reason)
}

// chain checks that an actor has several calls in progress only if they run ahead, on one slot.
func (c *check) chain(key *keyed.Key) {
	if key.Chain == (keyed.Chain{}) && (!key.IsActor() || key.Permits <= 1) {
		return
	}
	c.that(key.IsActor() && key.Permits > 0 && key.Permits <= messages.MaxRunAhead && key.Chain.Void <= key.Permits, "key %v has %d calls in progress, and the chain %+v", key.ID, key.Permits, key.Chain)
	slots := map[[2]string]bool{}
	for i, seq := range key.Holders {
		rec := c.calls[seq]
		c.that(rec != nil && rec.RunAhead && (i == 0 || rec.After != ""), "actor %v has %d calls in progress, but call %d does not run ahead", key.ID, key.Permits, seq)
		if rec != nil && rec.State == messages.CallState_RUNNING {
			slots[[2]string{rec.Session, rec.Slot}] = true
		}
	}
	c.that(len(slots) <= 1, "actor %v runs on %d slots", key.ID, len(slots))
}

// groups checks that every follower has a leader that will end it. It returns the numbers of groups
// and followers.
func (c *check) groups() (groups, followers int) {
	members := map[uint64][]uint64{}
	for _, rec := range c.list {
		if rec.Held == messages.Hold_HOLD_FOLLOWER {
			members[rec.Group] = append(members[rec.Group], rec.Seq)
			followers++
		}
	}
	for _, rec := range c.list {
		if rec.Group == 0 || rec.Held == messages.Hold_HOLD_FOLLOWER {
			continue
		}
		groups++
		group := keyed.LoadGroup(c.view, rec.Group)
		got := group.Oldest(c.view, 0, len(c.list))
		c.that(group.Leader == rec.Seq && group.Followers == uint64(len(got)) && slices.Equal(got, members[group.ID]), "call %s leads group %+v with followers %v, want %v", rec.ID(), *group, got, members[group.ID])
		c.that(isOpen(rec) || c.continues(timer.Followers, group.ID), "call %s has completed, but the calls that share its result will never complete", rec.ID())
		delete(members, group.ID)
	}
	c.that(len(members) == 0, "followers have no leader: %v", members)
	return groups, followers
}

// cachedValues returns the large values that cached results refer to.
func (c *check) cachedValues() (refs []messages.Reference) {
	for _, key := range keyed.All(c.view) {
		if key.CachedUntil != 0 {
			_, result := keyed.Cached(c.view, key.ID)
			refs = append(refs, messages.References(result)...)
		}
	}
	return refs
}
