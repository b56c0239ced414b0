package leader

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// Without --lost-after, an attempt survives a silence of a tenth of its age, up to a minute. The
// wait then never costs much compared with running the attempt again.
const (
	ageShare       = 10
	maxSlotTimeout = time.Minute
)

// LongTimeout is the least time for which the attempts of some sessions survive a silence, unless they
// have --lost-after. It covers a proxy's restart, and replacing a tunnel that went silent.
const LongTimeout = 20 * time.Second

// hasLongTimeout reports whether a session's node has joined by URL, or is the leader's own process.
// That process cannot have failed, so it is only overloaded, and retries would add to its load.
func (l *leader) hasLongTimeout(session string) bool {
	node := nodeOf(session)
	if w := l.sessions.watched[session]; node == l.system.Node && w != nil && w.heard {
		return true
	}
	return l.config.Tunneled != nil && l.config.Tunneled(node)
}

// wideExpiryInterval is the minimum time between two expiries for the calls of wide slots. Thousands of
// calls have different timeouts, and each expiry reads them all.
const wideExpiryInterval = 500 * time.Millisecond

// maxExpired limits the slots that one command names, so that it fits in a log entry.
const maxExpired = 1024

// slotsExpired tells the leader that its proposal of ExpireSlots has returned.
type slotsExpired struct {
	session string
	more    bool // the command could not name all expired slots
	err     error
}

// SlotTimeout returns how long a slot's node can be silent before the slot expires. The attempt's
// age is measured at the start of the silence.
func SlotTimeout(s messages.SlotState, silence time.Duration) time.Duration {
	switch {
	case s.Leases == 0:
		return 0
	case s.LostAfter > 0:
		return s.LostAfter
	}
	return min((s.Age-silence)/ageShare, maxSlotTimeout)
}

// expireSlots closes a silent session's windows and removes the slots whose timeout has passed. It
// runs repeatedly until the session has no slots or a keep-alive counts.
func (l *leader) expireSlots(c actor.Context, session string) {
	if _, expiring := l.expiring.Load(session); expiring {
		return
	}
	slots := l.config.State.Slots(session)
	if len(slots) == 0 {
		l.sessions.forget(session) // its next keep-alive or lease has it watched again
		l.forgetLeases(c, session)
		return
	}
	w := l.sessions.watched[session]
	silence := time.Since(w.since)
	m := &messages.ExpireSlots{Session: session, Silence: silence.Milliseconds()}
	accepts, calls, long := false, 0, l.hasLongTimeout(session)
	for _, s := range slots {
		accepts = accepts || s.Accepts
		timeout := SlotTimeout(s, silence)
		if long && s.Leases > 0 && s.LostAfter == 0 {
			timeout = max(timeout, LongTimeout)
		}
		if silence < timeout {
			if s.Wide {
				timeout = max(timeout, silence+wideExpiryInterval)
			}
			w.wake(w.since.Add(timeout))
		} else if len(m.Slots) < maxExpired {
			m.Slots = append(m.Slots, &messages.ExpiredSlot{Slot: s.Slot, Call: s.Call, Attempt: s.Attempt})
			calls += s.Leases
		}
	}
	if !accepts && len(m.Slots) == 0 {
		return
	}
	l.expiring.Store(session, true)
	self := c.Self()
	l.system.Go(func() {
		reply, _, err := l.propose(l.ctx, m)
		if err == nil {
			err = reply.GetError().Err()
		}
		if err == nil && calls > 0 {
			l.system.Log.Warn("node is not responding; queueing its calls again", "event", "calls_requeued", "partition", l.config.ID,
				"peer", nodeOf(session), "calls", calls, "silence", silence.Round(time.Millisecond))
		}
		l.expiring.Delete(session)
		l.system.Tell(self, &slotsExpired{session, len(m.Slots) == maxExpired, err})
	})
}

// slotsExpired reads again which of the session's leases and aborts are pending.
func (l *leader) slotsExpired(c actor.Context, m *slotsExpired) {
	if m.err != nil {
		l.system.Log.Debug("cannot propose the expiry of slots", "partition", l.config.ID, "session", m.session, "error", m.err)
	}
	if w := l.sessions.watched[m.session]; w != nil && m.more && m.err == nil && time.Since(w.since) >= downTimeout {
		w.wake(time.Now())
		l.armSessions(c)
	}
	l.forgetLeases(c, m.session)
	l.carryOut(c, effectsOf(l.config.State.Leases(m.session))...)
	l.carryOut(c, effectsOf(l.config.State.Aborts(m.session))...)
}
