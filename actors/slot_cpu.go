package actors

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// noCPU is how long a slot keeps calls that wait for a CPU of its node, before it leaves
// them to other nodes.
const noCPU = 100 * time.Millisecond

// onTheWay is how long a slot that has got a CPU keeps it for calls that it had handed
// back: its window opens only then, so that no call waits here while others could run it.
const onTheWay = 20 * time.Millisecond

// unlucky is what a slot tells itself when it has waited for so long, for a CPU or for a call.
type unlucky struct{}

// hasCPU says whether the slot may run calls now. If not, it is in line.
func (s *slot) hasCPU(c actor.Context) bool {
	if s.onCPU {
		if s.expecting {
			s.expecting = false
			s.queueing.disarm()
		}
		return true
	}
	var first messages.CallID
	if len(s.queue) > 0 {
		first = s.queue[0].call
	}
	if s.cpus.take(s.claim, first) {
		s.served()
		return true
	}
	s.inLine = true
	if len(s.queue) > 0 {
		s.queueing.arm(s.system, c.Self(), time.Now().Add(noCPU), &unlucky{})
	}
	return false
}

// served notes that the slot has a CPU.
func (s *slot) served() {
	s.onCPU, s.inLine, s.starved = true, false, s.starved && plant.On(plant.CreditShut)
	s.queueing.disarm()
}

// keeps says whether the slot has its CPU for itself.
func (s *slot) keeps() bool { return s.key.number < s.job.kept }

// keep takes the CPU that the slot keeps, whether calls come or not.
func (s *slot) keep(c actor.Context) {
	if s.keeps() && !s.job.echo && !s.lent {
		s.hasCPU(c)
	}
}

// given is the end of the wait for a CPU.
func (s *slot) given(c actor.Context) {
	if !s.cpus.isBusy(s.claim) {
		return // it has given it back since
	}
	if s.returning {
		s.resume(c)
		return
	}
	s.served()
	if s.expecting = len(s.queue) == 0; s.expecting {
		s.queueing.arm(s.system, c.Self(), time.Now().Add(onTheWay), &unlucky{})
	}
	s.grant(c)
	s.feed(c)
}

// unlucky closes the slot's window, and lets its calls go to other nodes. It stays in line.
func (s *slot) unlucky(c actor.Context) {
	if s.expecting {
		s.expecting, s.nextIn = false, 0
	}
	if s.inLine && s.fed == 0 && len(s.queue) > 0 {
		s.starved = true
		s.grant(c)
	}
}

// leaveCPU says, after each message, that nothing runs here any more, if that is so.
func (s *slot) leaveCPU(c actor.Context) {
	if s.lent && (s.fed == 0 || s.generation == 0) {
		s.unlend(c)
	}
	if !s.onCPU || s.fed > 0 || s.ending || s.dismissing {
		return
	}
	switch {
	case s.expecting:
	case len(s.queue) == 0 && !s.passing && s.nextIn > 0 && s.wanted() > 0 && s.cpus.awaits(s.claim):
		s.expecting = true
		s.queueing.arm(s.system, c.Self(), time.Now().Add(min(4*s.nextIn+onTheWay/4, onTheWay)), &unlucky{})
	case len(s.queue) == 0:
		s.onCPU, s.passing = false, false
		s.cpus.rest(s.claim)
	case s.passing:
		s.onCPU, s.passing = false, false
		s.cpus.leave(s.claim)
		s.feed(c)
	}
}

// learn notes how soon a call has come after the last one here had ended. From a full mailbox
// it comes at once; where calls are few, no CPU is to be kept for the next.
func (s *slot) learn() {
	if s.emptied.IsZero() {
		return
	}
	// Within one tick of the clock is soon, too.
	if s.nextIn = max(time.Since(s.emptied), 1); s.nextIn > onTheWay {
		s.nextIn = 0
	}
	s.emptied = time.Time{}
}

// passOn lets who waits for a CPU have this one, when it is its turn: nothing more is
// begun here, and what the worker has not begun comes back.
func (s *slot) passOn(c actor.Context) {
	if s.onCPU && !s.passing && s.cpus.passes(s.claim) {
		s.passing = true
		if s.fed > 0 {
			s.recall(c)
		}
	}
}

// endWorker ends the worker, which has nothing to do. The window stays open: the next
// call starts another.
func (s *slot) endWorker(c actor.Context) {
	switch {
	case s.owner == nil || s.dismissing:
	case s.onCPU || s.fed > 0 || s.stopping || s.keeps() || s.cpus.isBusy(s.claim):
		s.cpus.stays(s.claim) // it works again
	case s.proves():
		// Its successor would start at once and end another slot's first worker, and so on for ever.
		s.surplus = true
	default:
		s.resting = true
		s.dismiss(c)
	}
}
