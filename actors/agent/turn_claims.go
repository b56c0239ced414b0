package agent

import (
	"context"
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/offer"
)

// A step's lease can offer its parent's next turn. The slot then runs that turn as soon as the step has
// succeeded, and both outcomes share a log entry. See docs/internals/durable-functions.md.

const (
	// A slow step or a large result gains little from a claim, so it is reported without delay.
	maxOfferAge     = time.Second
	maxClaimedBytes = 64 << 10
	// maxClaimCommit is the average commit time above which the partition would refuse many claims as too old.
	maxClaimCommit = maxCommit * 9 / 10
)

// turnClaim links the outcome of a step with the turn that it claims.
type turnClaim struct {
	step    *outcome
	until   time.Time     // when the step's outcome stops waiting for the turn's
	settled chan struct{} // closed when the step's outcome has its reply
	refused bool          // valid once settled. It can be false for a refusal whose reply was lost.
}

// claimTurn queues the turn that a completed step offers, and reports whether it did.
func (e *executor) claimTurn(l *lease, one *outcome) bool {
	c := one.complete
	if l.offered.IsZero() || c.Outcome != messages.Outcome_OK || one.needsUpload() || len(c.Result) > maxClaimedBytes ||
		e.stopping || e.next != nil || e.granted == 0 || e.measured.commit > maxClaimCommit {
		return false
	}
	now := time.Now()
	age, turn := now.Sub(l.offered), attempt{l.start.JournalCall(), l.start.Turn.Tag + 1}
	claim := &turnClaim{step: one, until: now.Add(e.measured.turnWait()), settled: make(chan struct{})}
	if age > maxOfferAge || !e.ledger.takeClaimed(turn, claim) {
		return false
	}
	e.source.claimed(turn)
	one.claims, c.Claim = claim, offer.Of(l.start).Time+age.Microseconds()
	e.insert(&lease{attempt: turn, start: offer.Turn(l.start, c)})
	return true
}

// turnWait returns how long a step's outcome waits for that of its turn. Sending it alone would delay the
// turn by a commit, so the wait grows with the commit time.
func (w *window) turnWait() time.Duration { return min(max(maxHold, w.commit), tooLong) }

// settle records the reply to the step's outcome.
func (c *turnClaim) settle(reply *messages.Reply) {
	c.refused = reply.GetCompleted().GetClaimRefused()
	close(c.settled)
}

// isPending reports whether the partition may not have applied the claim yet. c can be nil.
func (c *turnClaim) isPending() bool {
	if c == nil {
		return false
	}
	select {
	case <-c.settled:
		return false
	default:
		return true
	}
}

// wait waits until the claim is settled, and reports whether the turn may have a lease.
func (c *turnClaim) wait(ctx context.Context) bool {
	select {
	case <-c.settled:
		return !c.refused
	case <-ctx.Done():
		return false
	}
}

// park sets a step's outcome aside until its turn's outcome is sent, or the wait expires. Other outcomes
// can overtake it, because steps have no order. mu is held.
func (s *outcomeStream) park(claim *turnClaim) {
	s.parked = append(s.parked, claim)
	s.watchParked()
}

// watchParked ensures that the wait of the oldest parked outcome expires. mu is held.
func (s *outcomeStream) watchParked() {
	if s.parkTimerSet || len(s.parked) == 0 {
		return
	}
	s.parkTimerSet = true
	time.AfterFunc(time.Until(s.parked[0].until), func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		expired, now := 0, time.Now()
		for expired < len(s.parked) && !s.parked[expired].until.After(now) {
			expired++
		}
		if s.unpark(expired); expired > 0 && s.ctx.Err() == nil {
			s.start()
		}
		s.parkTimerSet = false
		s.watchParked()
	})
}

// unpark queues the n oldest parked outcomes before all others, and thus before their turns. mu is held.
func (s *outcomeStream) unpark(n int) {
	steps := make([]*outcome, n)
	for i, claim := range s.parked[:n] {
		steps[i] = claim.step
	}
	s.waiting, s.parked = slices.Insert(s.waiting, 0, steps...), slices.Delete(s.parked, 0, n)
}

// joinSteps queues each parked outcome directly before that of its turn, if that is ready. mu is held.
func (s *outcomeStream) joinSteps() {
	for i := 0; i < len(s.waiting) && len(s.parked) > 0; i++ {
		turn := s.waiting[i]
		if turn.claimedBy == nil || turn.stowing {
			continue
		}
		if at := slices.Index(s.parked, turn.claimedBy); at >= 0 {
			s.waiting, s.parked = slices.Insert(s.waiting, i, turn.claimedBy.step), slices.Delete(s.parked, at, at+1)
			i++
		}
	}
}
