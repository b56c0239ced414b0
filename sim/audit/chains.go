package audit

import (
	"slices"

	"github.com/elasticcode/flow/messages"
)

// onlyChained reports whether all started calls of a mailbox have belonged to chains of methods that run
// ahead. Such a call does not hold its actor between attempts, so checkChain checks each attempt instead.
func (box *mailbox) onlyChained() bool {
	return !slices.ContainsFunc(box.holders, func(c *tracked) bool { return !c.last().RunAhead })
}

// checkChain checks that an actor's attempts overlap only if they may run ahead, and then on one slot.
func (ks *keys) checkChain(c *tracked, s *messages.Start) {
	box := ks.of[c.id]
	if box == nil || !s.Kind.Method() {
		return
	}
	if s.RunAhead && (!ks.sockets[s.Socket].GetRunAhead() || s.Kind.Durable() || s.Tries+s.Crashes+s.Lost > 0) {
		ks.report(PromisePermits, "call %s of %s runs ahead, but must run alone", c.id, s.SocketName)
	}
	for _, other := range box.holders {
		o := other.last()
		if other != c && other.leases > 0 && (s.After == "" || !s.RunAhead || !o.RunAhead || o.Session != s.Session || o.Slot != s.Slot) {
			ks.report(PromisePermits, "call %s starts while call %s of actor %s runs", c.id, other.id, s.ActorId)
		}
	}
}

// checkCommitOrder checks that a method commits after the calls that both arrived and started before it.
func (ks *keys) checkCommitOrder(c *tracked, m *messages.Complete) {
	box := ks.of[c.id]
	if box == nil || m.Outcome != messages.Outcome_OK || !c.last().Kind.Method() {
		return
	}
	for _, earlier := range box.holders[:max(slices.Index(box.holders, c), 0)] {
		ks.overtaken = append(ks.overtaken, [2]*tracked{earlier, c}) // only their ends have their positions
	}
}

func (ks *keys) finishChains() {
	for _, pair := range ks.overtaken {
		if earlier, later := pair[0], pair[1]; earlier.end.GetSeq() < later.end.GetSeq() && !earlier.completedBefore(later) {
			ks.report(PromiseFairness, "method %s committed before the earlier call %s of its actor", later.id, earlier.id)
		}
	}
}

// completedBefore reports whether a call was ended by an outcome that precedes the other call's. The
// order of events cannot tell, because all outcomes of a batch precede its Ended effects.
func (c *tracked) completedBefore(other *tracked) bool {
	return c.outcome > 0 && c.outcome < other.outcome && c.endedAt == c.outcomeAt
}
