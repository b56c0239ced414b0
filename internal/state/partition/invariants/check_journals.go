package invariants

import (
	"maps"
	"math"
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// journals checks every durable call, and that the indexes, timers and pins match a recount.
func (c *check) journals() {
	heads, timers := map[uint64]*journal.Head{}, map[timer.Kind]map[uint64]int64{timer.Deadline: {}, timer.StopChildren: {}, timer.SweepJournal: {}}
	for _, t := range timer.All(c.view) {
		if of, ok := timers[t.Kind]; ok {
			of[t.Number()] = t.At
		}
	}
	var awaiting []uint64
	for _, h := range journal.All(c.view) {
		rec := c.calls[h.Seq]
		if rec == nil || !rec.Kind.Durable() {
			c.wrong("the journal at %d has no durable call", h.Seq)
			continue
		}
		heads[h.Seq] = h
		c.journalEntries(rec, h)
		c.journalState(rec, h)
		_, stopping := timers[timer.StopChildren][h.Seq]
		_, sweeping := timers[timer.SweepJournal][h.Seq]
		c.that(stopping == h.Stopping, "call %s has inconsistent cleanup state (stopping its children: %v, timer set: %v)", rec.ID(), h.Stopping, stopping)
		c.that(sweeping || h.Swept == h.Number, "call %s has entries of round %d, and no timer deletes them", rec.ID(), h.Swept)
		if h.Awaits > 0 {
			awaiting = append(awaiting, h.Seq)
		}
	}
	for _, seq := range slices.Sorted(maps.Keys(timers[timer.Deadline])) {
		c.that(heads[seq] != nil && heads[seq].Deadline == timers[timer.Deadline][seq], "call %d has a timer that is not its deadline", seq)
	}
	for seq, round := range journal.Rounds(c.view) {
		h := heads[seq]
		c.that(h != nil && h.Swept <= round && round <= h.Number, "call %d has a stray journal entry of round %d", seq, round)
	}
	c.that(slices.Equal(awaiting, journal.Awaiting(c.view, nil)), "calls %v wait for events, but the index has %v", awaiting, journal.Awaiting(c.view, nil))
	c.heirs(heads)
	c.stalls()
	c.steps(heads)
	c.pins(heads)
	c.inboxes(heads)
	c.asks()
	c.matches(heads)
}

// heirs checks that the index has exactly the IDs that open reruns have adopted.
func (c *check) heirs(heads map[uint64]*journal.Head) {
	adopted := 0
	for _, seq := range slices.Sorted(maps.Keys(heads)) {
		if h := heads[seq]; h.Adoption == journal.AdoptedIDs && !h.Over {
			for i, r := range h.Recorders {
				if slices.IndexFunc(h.Recorders, func(other journal.Recorder) bool { return other.ID == r.ID }) == i { // keys can reuse an ID
					adopted++
				}
				c.that(slices.Contains(journal.Heirs(c.view, r.ID, math.MaxInt), seq), "call %d has adopted the ID %s, but the index lacks that", seq, r.ID)
			}
		}
	}
	indexed := journal.CountHeirs(c.view)
	c.that(adopted == indexed, "open reruns have adopted %d IDs, but the index has %d", adopted, indexed)
}

// journalEntries checks that the entries match the head, and that each request has an open child or
// exactly one outcome.
func (c *check) journalEntries(rec *call.Record, h *journal.Head) {
	id, size := rec.ID(), 0
	var requests []*messages.Request
	var inputs []*messages.TurnInput
	for n := uint32(1); n <= h.Turns; n++ {
		t, bytes := h.Turn(c.view, n)
		for _, in := range t.Inputs {
			c.that(in.Time <= t.Time && int(in.Request) <= len(requests), "turn %d of call %s received input %d before it existed", n, id, in.Number)
		}
		c.that(t.Number == n && t.Time <= h.Time, "turn %d of call %s has the number %d and the time %d", n, id, t.Number, t.Time)
		requests, inputs, size = append(requests, t.Requests...), append(inputs, t.Inputs...), size+bytes
	}
	c.that(len(requests) == int(h.Requests) && len(inputs) == int(h.Delivered), "call %s has wrong counters: recorded %d requests and %d delivered inputs, found %d and %d",
		id, h.Requests, h.Delivered, len(requests), len(inputs))
	for n := h.Delivered + 1; n <= h.Inputs; n++ {
		in, bytes := h.Input(c.view, n)
		inputs, size = append(inputs, in), size+bytes
	}
	c.that(uint64(size) == h.Size, "the journal of call %s has a wrong size: recorded %d bytes, found %d", id, h.Size, size)

	answers := map[uint32]int{}
	for i, in := range inputs {
		c.that(int(in.Number) == i+1, "input %d of call %s has the number %d", i+1, id, in.Number)
		answers[in.Request]++
	}
	open := h.Children(c.view, 0, math.MaxInt)
	c.that(len(open) == int(h.Open), "call %s has a wrong count of unfinished children: recorded %d, found %d", id, h.Open, len(open))
	for _, child := range open {
		answers[child.Request]++
		if child.ID.Partition() == id.Partition() {
			c.that(c.runs(child.ID), "call %s waits for its child %s, which has ended or is missing", id, child.ID)
		}
	}
	for i, r := range requests {
		want := 1
		if !r.Kind.HasOutcome() {
			want = 0
		}
		c.that(int(r.Number) == i+1 && answers[r.Number] == want, "request %d of call %s has %d outcomes and open children", r.Number, id, answers[r.Number])
	}
}

// runs reports whether a call is open, or has ended and still has its lease or supervised steps.
func (c *check) runs(id messages.CallID) bool {
	place, ok := call.Find(c.view, id)
	if !ok {
		return false
	}
	rec := c.calls[place.Seq]
	for _, l := range c.slots {
		if l.Find(id, rec.Attempt) >= 0 {
			return true
		}
	}
	return stateindex.Of(rec.State) == stateindex.Open || rec.BatchSeq != 0 || wait.HasSteps(c.view, rec.Seq)
}

// journalState checks that a call with a reason to run is not suspended, and that an ended call
// holds nothing.
func (c *check) journalState(rec *call.Record, h *journal.Head) {
	id := rec.ID()
	c.that(h.Over == (stateindex.Of(rec.State) != stateindex.Open), "call %s has a state (%s) that does not match its journal (journal closed: %v)", id, rec.State, h.Over)
	c.that(len(h.Waits(c.view)) == int(h.Awaits), "call %s has a wrong count of awaited events: recorded %d, found %d", id, h.Awaits, len(h.Waits(c.view)))
	c.that(h.Trial == "" || h.Upgrading, "call %s runs commit %s without an upgrade", id, h.Trial)
	c.that(h.Next.Time == 0 || h.Delivered <= h.Next.Through && h.Next.Through <= h.Inputs, "the next turn of call %s has unknown inputs", id)
	switch {
	case h.Over:
		c.that(h.Deadline == 0 && h.Awaits == 0 && !h.Upgrading && !rec.Paused && rec.Stalled == "", "call %s has ended, but is still marked as waiting", id)
	case h.RewindWaits():
		open := len(h.Children(c.view, h.Rewind.Request, math.MaxInt))
		c.that(open == int(h.Rewind.Stopping), "the rewind of call %s waits for %d children, but %d are open", id, h.Rewind.Stopping, open)
		c.that(rec.Held == messages.Hold_HOLD_SUSPENDED && h.Trial != "" && h.Deadline == 0 && h.Awaits == 0, "call %s can run before its rewind has completed", id)
	case rec.State == messages.CallState_RUNNING:
		c.that(h.Next.Time != 0, "call %s runs a turn that was not planned", id)
		c.that(h.Commit() == "" || rec.Commit == h.Commit(), "call %s runs commit %s, but is pinned to %s", id, rec.Commit, h.Commit())
	case rec.Held != messages.Hold_HOLD_SUSPENDED:
		c.that(rec.Stalled == "" || h.Upgrading, "call %s is stalled and not suspended", id)
	default:
		c.that(!h.Upgrading, "call %s is suspended during an upgrade", id)
		if !rec.Paused && rec.Stalled == "" {
			c.that(h.Pending() == 0 && !h.More && h.Turns > 0 && h.Next.Time == 0, "call %s is suspended and has a turn to run", id)
			c.that(h.Deadline == 0 || timer.IsSet(c.view, durable.DeadlineTimer(h)) || durable.Probing(c.view, rec), "call %s is suspended without the timer for its deadline", id)
			c.that(rec.Crashes == 0 && rec.Lost == 0, "call %s has completed a turn, but its crash counters were not reset", id)
		}
	}
}

// steps checks that steps belong to the internal sockets, and that a held step will be queued again.
func (c *check) steps(heads map[uint64]*journal.Head) {
	for _, rec := range c.list {
		isStep := rec.Step.GetClosure() != nil
		c.that(isStep == rec.Kind.IsStep() && isStep == (rec.Socket == messages.StepSocket(messages.OwnerSocket(rec.Socket))), "call %s is only partly a step", rec.ID())
		if rec.Held != messages.Hold_HOLD_STALLED || rec.Stalled != "" {
			continue
		}
		place, _ := call.Find(c.view, messages.CallIDFrom(rec.Parent))
		h, parent := heads[place.Seq], c.calls[place.Seq]
		c.that(h != nil && (h.Stopping || h.StalledSteps && !h.Over && (parent.Stalled != "" || h.RewindWaits() || parent.Held != messages.Hold_HOLD_SUSPENDED)),
			"step %s is held, but its parent will not release it", rec.ID())
	}
}

// stalls checks the index and the counters of stalled calls.
func (c *check) stalls() {
	var seqs []uint64
	bySocket := map[string]int64{}
	for _, rec := range c.list {
		if rec.MethodMissing {
			held := rec.Held == messages.Hold_HOLD_STALLED && !rec.Permit
			c.that(rec.State == messages.CallState_QUEUED && rec.Stalled != "" && rec.LastError != nil && held == rec.Reminder,
				"call %s waits for its method, but is not stalled in the right place", rec.ID())
		}
		if rec.Stalled != "" {
			c.that(rec.Kind.Durable() || rec.MethodMissing || rec.Held == messages.Hold_HOLD_STALLED && rec.LastError != nil && rec.Permit == rec.Keyed(),
				"call %s is stalled, but lacks its hold, its error or its key", rec.ID())
			seqs = append(seqs, rec.Seq)
			bySocket[rec.Socket]++
		}
	}
	c.that(slices.Equal(seqs, journal.Stalled(c.view, nil)) && journal.StalledCount(c.view, 0) == int64(len(seqs)),
		"calls %v are stalled, but the index has %v and counts %d", seqs, journal.Stalled(c.view, nil), journal.StalledCount(c.view, 0))
	for _, k := range c.sockets {
		n := journal.StalledCount(c.view, k.Number)
		c.that(n == bySocket[k.ID], "socket %s has a wrong count of stalled calls: recorded %d, found %d", k.ID, n, bySocket[k.ID])
	}
}

// pins checks that the stored code is exactly what open calls are pinned to.
func (c *check) pins(heads map[uint64]*journal.Head) {
	processors, want := map[string]string{}, map[[2]string]uint64{}
	for _, k := range c.sockets {
		processors[k.ID] = k.Config.Processor
	}
	for _, rec := range c.list {
		h := heads[rec.Seq]
		c.that(h != nil || !rec.Resumes(), "durable call %s has had a lease, and has no journal", rec.ID())
		commits := []string{rec.Step.GetCommit()}
		if h != nil {
			commits = []string{h.Pin, h.Trial}
		}
		if code := rec.InheritedPin(); code != nil && stateindex.Of(rec.State) == stateindex.Open {
			want[[2]string{code.Processor, code.Commit}]++
		}
		for _, commit := range commits {
			if commit != "" && stateindex.Of(rec.State) == stateindex.Open {
				want[[2]string{processors[rec.Socket], commit}]++
			}
		}
	}
	got := map[[2]string]uint64{}
	for _, p := range journal.Pins(c.view, "") {
		got[[2]string{p.Processor, p.Code.Commit}] = p.Calls
	}
	c.that(maps.Equal(got, want), "the counters of pinned commits are %v, but the open calls hold %v", got, want)
}

// inboxes checks that each inbox has an owner, and that nothing waits for an answer that it has.
func (c *check) inboxes(heads map[uint64]*journal.Head) {
	all := inbox.All(c.view)
	if len(all) == 0 {
		return
	}
	waits := map[inbox.Inbox][]*messages.Awaited{}
	for _, rec := range c.list {
		box := inbox.Of(rec.Call)
		switch h := heads[rec.Seq]; {
		case rec.Socket == messages.WorkflowSocket:
			events := waits[box]
			for _, w := range workflow.Awaits(c.view, rec.Seq) {
				events = append(events, w.Awaited)
			}
			waits[box] = events
		case h != nil:
			waits[box] = h.Waits(c.view)
		case rec.Kind.Durable():
			waits[box] = nil
		case rec.Held == messages.Hold_HOLD_RELAYED: // it has only the IDs of the answers that it has passed on
			waits[inbox.Inbox(rec.Seq)] = nil
		}
	}
	for _, box := range slices.Sorted(maps.Keys(all)) {
		events, owned := waits[box]
		c.that(owned, "the inbox at %d has no owner", box)
		c.that(box.Unread(c.view) == len(all[box]), "the inbox at %d has a wrong answer count: recorded %d, found %d", box, box.Unread(c.view), len(all[box]))
		for _, w := range events {
			answered := slices.ContainsFunc(all[box], func(in *messages.TurnInput) bool { return in.Topic() == w.Topic() })
			c.that(!answered, "call %d is still waiting for event %s, although it was answered", box, w.Event)
		}
	}
}

// journalValues returns the large values that journals and inboxes reference.
func (c *check) journalValues() []messages.Reference {
	refs := journal.References(c.view)
	for _, p := range journal.AllPieces(c.view) {
		refs = append(refs, values.ReferencesIn(p)...)
	}
	all := inbox.All(c.view)
	for _, box := range slices.Sorted(maps.Keys(all)) {
		for _, in := range all[box] {
			refs = append(refs, messages.References(in.Value)...)
		}
	}
	for _, b := range inbox.AllBroadcasts(c.view) {
		refs = append(refs, messages.References(b.Answer.Value)...)
	}
	return refs
}
