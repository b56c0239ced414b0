package invariants

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/counters"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Check reads the whole state and says which of its invariants do not hold. It
// is for tests and simulation: it costs as much as there are calls.
func Check(view kv.View) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case codec.Broken:
			err = p
		default: // for example, a record refers to one that is missing
			err = fmt.Errorf("cannot check the partition's state: %v", p)
		}
	}()
	c := &check{view: view, partition: apply.LoadPartition(view), calls: map[uint64]*call.Record{}, virtual: map[uint64]bool{}}
	c.sockets, c.processors, c.slots = socket.All(view), processor.All(view), slot.All(view, "")
	c.readCalls()
	c.counters()
	c.mailboxes()
	c.rolls()
	c.leases()
	c.credits()
	c.turns()
	c.versions()
	c.timers()
	c.paces()
	c.keys()
	c.batches()
	c.moves()
	c.sharedLimits()
	c.trials()
	c.actors()
	c.indexes()
	c.actorStreams()
	c.items()
	c.queues()
	c.sessions()
	c.gates()
	c.pressure()
	c.exemptions()
	c.tags()
	c.namedSchedules()
	c.workflows()
	c.journals()
	c.retries()
	c.deadlines()
	c.values()
	c.retention()
	c.lines()
	c.metrics()
	return errors.Join(c.errs...)
}

type check struct {
	view       kv.View
	partition  apply.Partition
	sockets    []*socket.Socket
	processors []*processor.Processor
	slots      []*slot.Slot
	list       []*call.Record // in the order of arrival
	calls      map[uint64]*call.Record
	virtual    map[uint64]bool // calls that are still in their block
	errs       []error
	deferred   map[timer.Kind][]timer.Timer // see timersOf
}

func (c *check) wrong(format string, args ...any) {
	c.errs = append(c.errs, fmt.Errorf(format, args...))
}

func (c *check) that(ok bool, format string, args ...any) {
	if !ok {
		c.wrong(format, args...)
	}
}

// readCalls: each call is at a place of its own; its id leads to it.
func (c *check) readCalls() {
	var last uint64
	for s := range call.Ascend(c.view, 0) {
		c.that(s.First > last, "call blocks overlap: one ends at position %d, and the next starts at %d", last, s.First)
		for seq := s.First; seq <= s.Last; seq++ {
			rec := call.At(c.view, call.Place{Seq: seq, Block: s.Block})
			c.list = append(c.list, rec)
			c.calls[seq], c.virtual[seq] = rec, s.Block != 0
			place, ok := call.Find(c.view, rec.ID())
			c.that(ok && place.Seq == seq && place.Block == rec.Block, "call %s is at position %d, but the ID index points to %v", rec.ID(), seq, place)
			c.record(rec)
		}
		last = s.Last
	}
	c.that(last <= c.partition.Seq, "the last call is at position %d, but only %d positions were allocated", last, c.partition.Seq)
}

// record: what a state says of the rest of a record.
func (c *check) record(rec *call.Record) {
	id, over := rec.ID(), stateindex.Of(rec.State) != stateindex.Open
	c.that(over == (rec.Finished != 0), "call %s has an inconsistent state (%s) and finish time (%d)", id, rec.State, rec.Finished)
	c.that((rec.Session != "") == (rec.State == messages.CallState_RUNNING), "call %s has an inconsistent state (%s) and node session (%q)", id, rec.State, rec.Session)
	c.that(rec.RetryAt == 0 || rec.State == messages.CallState_QUEUED, "call %s is %s, but has a retry scheduled", id, rec.State)
	c.that(rec.HasResult == (rec.State == messages.CallState_FINISHED), "call %s has an inconsistent state (%s) and result flag (%v)", id, rec.State, rec.HasResult)
	c.that(rec.HasResult == (call.Result(c.view, rec) != nil), "call %s: the stored result disagrees with the record's result flag", id)
	c.that((rec.Error != nil) == (rec.State == messages.CallState_FAILED || rec.State == messages.CallState_EXPIRED), "call %s has an inconsistent state (%s) and error (%v)", id, rec.State, rec.Error)
	c.that(rec.Size == call.Size(call.Arguments(c.view, rec)), "call %s has %d bytes of arguments, but its record says %d", id, call.Size(call.Arguments(c.view, rec)), rec.Size)
	c.that(len(rec.Events) <= messages.MaxEvents, "call %s has too many events: %d", id, len(rec.Events))
	c.that(rec.Crashes <= messages.MaxCrashes && rec.Lost <= messages.MaxLost, "call %s has exceeded the limit on crashed or lost attempts", id)
	began := rec.Attempt > 0 && rec.State != messages.CallState_QUEUED && rec.State != messages.CallState_EXPIRED || rec.Answered()
	c.that((rec.Started != 0) == began || rec.State == messages.CallState_CANCELLED, "call %s has an inconsistent state (%s), attempt number (%d) and start time (%d)", id, rec.State, rec.Attempt, rec.Started)
}

// counters: those of each socket, and of the partition, are what a recount gives.
func (c *check) counters() {
	bySocket, all := map[string]*counters.Counts{}, counters.Counts{}
	for _, k := range c.sockets {
		bySocket[k.ID] = &counters.Counts{}
	}
	for _, rec := range c.list {
		counts, ok := bySocket[rec.Socket]
		if !ok {
			c.wrong("call %s belongs to the unknown socket %s", rec.ID(), rec.Socket)
			continue
		}
		counts.Enter(rec.State, 1, rec.Size)
		all.Enter(rec.State, 1, rec.Size)
	}
	for _, k := range c.sockets {
		c.that(k.Counts == *bySocket[k.ID], "socket %s counts %+v, but a recount found %+v", k.ID, k.Counts, *bySocket[k.ID])
		c.that(k.Stage != socket.Removed || k.Empty(), "socket %s was removed, but still has calls", k.ID)
	}
	c.relayed()
	c.that(c.partition.Counts == all, "the partition counts %+v, but a recount found %+v", c.partition.Counts, all)
}

// mailboxes: a call is in its mailbox exactly while it is queued and does not
// wait for a retry.
func (c *check) mailboxes() {
	found := 0
	for _, k := range c.sockets {
		var n uint64
		first, ok := k.Box.First(c.view)
		for i, e := range k.Box.Entries(c.view) {
			c.that(i > 0 || ok && e == first, "socket %s: %v is first in the mailbox, but %v would be dequeued", k.ID, e, first)
			n += e.Len()
			for seq := e.First; seq <= e.Last; seq++ {
				found++
				rec := c.calls[seq]
				c.that(rec != nil && rec.Socket == k.ID && inPlainMailbox(rec) && rec.Priority == e.Priority && c.virtual[seq] == (e.Block != 0),
					"the mailbox of socket %s has a wrong entry for call %d: %v", k.ID, seq, e)
			}
		}
		c.that(n == k.Box.Calls, "the mailbox of socket %s counts %d calls, but contains %d", k.ID, k.Box.Calls, n)
	}
	want := 0
	for _, rec := range c.list {
		if inPlainMailbox(rec) {
			want++
		}
	}
	c.that(found == want, "%d calls are queued, but the mailboxes contain %d", want, found)
}

// indexes: each call is in the index of its class, once; those that run in none.
func (c *check) rolls() {
	seen := map[uint64]bool{}
	for _, k := range c.sockets {
		for _, class := range stateindex.Classes() {
			listed := stateindex.Ascend(c.view, k.Number, class, 0)
			if class == stateindex.Open {
				listed = seqrange.Ascend(c.view, stateindex.Socket(k.Number, class), 0)
			}
			for s := range listed {
				for seq := s.First; seq <= s.Last; seq++ {
					rec := c.calls[seq]
					c.that(rec != nil && !seen[seq] && rec.Socket == k.ID && stateindex.Of(rec.State) == class && rec.State != messages.CallState_RUNNING && c.virtual[seq] == (s.Block != 0),
						"the index of socket %s has a wrong entry for call %d: %v of class %d", k.ID, seq, s, class)
					seen[seq] = true
				}
			}
		}
	}
	c.that(uint64(len(seen))+c.partition.Counts.Running == uint64(len(c.calls)), "%d calls exist and %d of them are running, but the state indexes list %d others", len(c.calls), c.partition.Counts.Running, len(seen))
}

// leases: each is of one running call, or of one that was cancelled while it ran.
func (c *check) leases() {
	held, out := map[uint64]bool{}, map[string]uint64{}
	for _, l := range c.slots {
		c.that(len(l.Leases) <= messages.MaxWindow, "slot %v holds too many calls: %d", l.Name, len(l.Leases))
		for i, lease := range l.Leases {
			c.that(i == 0 || l.Leases[i-1].Order < lease.Order, "slot %v: lease %d is out of order", l.Name, lease.Order)
			rec := c.calls[lease.Seq]
			if rec == nil {
				c.wrong("slot %v holds call %s, which does not exist", l.Name, lease.Call)
				continue
			}
			out[rec.Socket]++
			if rec.Kind.IsBatch() {
				out[messages.BatchedSocket(rec.Socket)]++
			}
			runs := rec.State == messages.CallState_RUNNING && rec.Session == l.Session && rec.Slot == l.Name.Slot && !held[lease.Seq]
			stops := stateindex.Of(rec.State) != stateindex.Open
			c.that(rec.ID() == lease.Call && rec.Attempt == lease.Attempt, "slot %v holds attempt %d of %s, but the call is at attempt %d", l.Name, lease.Attempt, lease.Call, rec.Attempt)
			c.that(lease.Aborting && stops || !lease.Aborting && runs, "slot %v holds call %s, which is %s", l.Name, lease.Call, rec.State)
			held[lease.Seq] = true
		}
	}
	for _, rec := range c.list {
		c.that(rec.State != messages.CallState_RUNNING || held[rec.Seq] || held[rec.BatchSeq], "call %s is running, but no slot holds it", rec.ID())
	}
	for _, k := range c.sockets {
		c.that(k.Leased == out[k.ID], "socket %s has a wrong lease count: recorded %d, found %d", k.ID, k.Leased, out[k.ID])
		c.holder(k)
	}
}

// holder: the call that holds an ordered socket is the only one leased.
func (c *check) holder(k *socket.Socket) {
	if k.Holder.Seq == 0 {
		return
	}
	rec := c.calls[k.Holder.Seq]
	c.that(k.Config.Ordered && rec != nil && rec.Socket == k.ID && stateindex.Of(rec.State) == stateindex.Open, "socket %s is held by call %d, but the socket is not ordered or that call is not one of its open calls", k.ID, k.Holder.Seq)
	if rec != nil {
		ready := rec.State == messages.CallState_QUEUED && rec.Held != messages.Hold_HOLD_LIMIT && rec.RetryAt == 0 && rec.Stalled == "" && !rec.Answered() && !rec.Relayed()
		c.that(k.Holder.Ready == ready, "socket %s is held by call %d, whose ready flag (%v) is wrong", k.ID, k.Holder.Seq, k.Holder.Ready)
		leased := k.Leased - c.resumedLeases(k)
		c.that(leased == 0 || leased == 1 && rec.State == messages.CallState_RUNNING, "socket %s is held by call %d, but %d of the socket's calls are leased", k.ID, k.Holder.Seq, k.Leased)
	}
}

// credits: each slot has one index at its processor, which tells its load.
func (c *check) credits() {
	bound := map[string]int{}
	for _, l := range c.slots {
		bound[l.Processor]++
		p := processor.Load(c.view, l.Processor, nil)
		name, ok := slot.Named(c.view, l.Processor, l.Index)
		c.that(ok && name == l.Name, "slot %v has index %d of processor %s, but that index refers to slot %v", l.Name, l.Index, l.Processor, name)
		group, usable := p.GroupOf(l.Session, l.Beat)
		c.that(p.Credits.Group(l.Index) == group, "slot %v is in group %d, but is recorded with %d", l.Name, group, p.Credits.Group(l.Index))
		open := usable && p.Config != nil && l.Commit == p.Config.Commit && len(l.Leases) < int(l.Window)
		c.that(p.Credits.IsFreeBeat(l.Index) == (open && l.Beat), "slot %v has a wrong capacity record for ticks", l.Name)
		open = open && !l.Beat
		kind, running := p.Credits.Kind(l.Index)
		c.that(kind == l.Kind && (!l.IsWide() || running == len(l.Leases)), "slot %v is %s and holds %d calls, but is recorded as %s with %d", l.Name, l.Kind, len(l.Leases), kind, running)
		c.that(l.Beat || p.Credits.Waiting(l.Index) == l.WaitingCalls(), "slot %v has %d waiting calls, but is recorded with %d", l.Name, l.WaitingCalls(), p.Credits.Waiting(l.Index))
		load, takes := p.Credits.Load(l.Index)
		c.that(takes == open && (!takes || load == len(l.Leases)), "slot %v holds %d of %d calls, but its capacity record says %d (accepts calls: %v)", l.Name, len(l.Leases), l.Window, load, takes)
	}
	for _, p := range c.processors {
		all, _ := p.Credits.Slots()
		c.that(all == bound[p.ID], "processor %s has %d capacity records, but %d slots", p.ID, all, bound[p.ID])
	}
}

// turns: the ring holds the sockets that have calls to lease; no credit is free
// while there is one, unless a timer is set to go on.
func (c *check) turns() {
	rings, sockets := map[string][]uint32{}, map[string]uint64{}
	for _, k := range c.sockets {
		if k.Leasable() {
			rings[k.Config.Processor] = append(rings[k.Config.Processor], k.Number)
		}
		if k.Stage < socket.Removed {
			sockets[k.Config.Processor]++
		}
	}
	goesOn := map[string]bool{}
	for _, t := range timer.All(c.view) {
		goesOn[t.Target] = goesOn[t.Target] || t.Kind == timer.Dispatch
	}
	for _, p := range c.processors {
		ring := p.Turns.Sockets()
		slices.Sort(ring)
		c.that(slices.Equal(ring, rings[p.ID]), "processor %s has sockets %v in its dispatch rotation, but the sockets with runnable calls are %v", p.ID, ring, rings[p.ID])
		c.that(!p.Leases() || !c.mustDispatch(p) || goesOn[p.ID] || c.partition.DiskHold || c.awaitsGrants(p), "processor %s has a slot with free capacity and a runnable call, but did not dispatch the call", p.ID)
		c.that(!(p.Leases() && p.CanBeat()) || p.Routes() || goesOn[p.ID] || c.partition.DiskHold || c.awaitsGrants(p), "processor %s has a free beat slot and a tick, but did not dispatch the tick", p.ID)
		c.that(p.Sockets == sockets[p.ID], "processor %s has a wrong socket count: recorded %d, found %d", p.ID, p.Sockets, sockets[p.ID])
		delete(rings, p.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(rings)) {
		c.wrong("sockets %v have calls to lease, but their processor %s has no dispatch rotation", rings[id], id)
	}
}

// timers: each is of a call that waits for it, and none is set for earlier than
// the partition knows.
func (c *check) timers() {
	waits := map[uint64]bool{}
	for _, t := range timer.All(c.view) {
		c.that(t.At >= *c.partition.WakeOf(t.Kind.Range()), "a timer is set for %d, which is before the recorded next wake-up at %d", t.At, *c.partition.WakeOf(t.Kind.Range()))
		if t.Kind == timer.Leave {
			a := gate.Get(c.view, t.Number())
			c.that(a.State == messages.ArrivalState_ARRIVAL_WAITING && a.Expires == t.At, "arrival %d is %s and has an unexpected timer at %d", a.Seq, a.State, t.At)
		}
		if t.Kind != timer.Retry && t.Kind != timer.Expire {
			continue
		}
		rec := c.calls[t.Number()]
		c.that(rec != nil && rec.State == messages.CallState_QUEUED, "a timer is set for call %d, which is not queued", t.Number())
		if rec == nil {
			continue
		}
		retry := t.Kind == timer.Retry && rec.RetryAt == t.At
		expire := t.Kind == timer.Expire && rec.Expires == t.At && calls.ExpiresAlone(rec)
		c.that(retry || expire, "call %s has an unexpected timer of kind %d at %d", rec.ID(), t.Kind, t.At)
		waits[t.Number()] = true
	}
	for _, rec := range c.list {
		mortal := calls.ExpiresAlone(rec) && rec.State == messages.CallState_QUEUED
		c.that(!(mortal || rec.RetryAt != 0) || waits[rec.Seq], "call %s has a deadline or retry time, but no timer is set", rec.ID())
	}
}

// sessions: only open ones have slots.
func (c *check) sessions() {
	open := partition.Sessions(c.view)
	for _, l := range c.slots {
		c.that(slices.Contains(open, l.Session), "slot %v belongs to a session that is not open", l.Name)
	}
}
