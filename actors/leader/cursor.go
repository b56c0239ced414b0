package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

const (
	// resendAfter is how old a lease must be that a keep-alive does not list to
	// be sent again. A Start is on its way for less.
	resendAfter = time.Second
	// maxResendDoublings limits how often that age doubles for a lease that is sent repeatedly.
	maxResendDoublings = 3
	// CursorIdle is after how long a cursor with nothing to do ends.
	CursorIdle = 30 * time.Second
	// MaxQuiet is how many cursors a partition keeps that have nothing to do just
	// now: of more, each ends as soon as it has nothing to do.
	MaxQuiet = 1024
	// maxAddresses bounds the slots whose addresses an actor remembers.
	maxAddresses = 1024
)

// cursor is the actor of one socket on its partition's leader: it remembers
// each lease that was sent to a slot, and sends it again until the slot lists it.
type cursor struct {
	*Partition
	*cursorMemory
	socket      string
	outstanding map[messages.CallID]*sentStart
	bySession   map[string]map[messages.CallID]*sentStart // the same leases
	slots       addresses
	active      bool // since it last looked whether it is idle
	disarm      func()
}

// cursorMemory is what of a cursor outlives its panics.
type cursorMemory struct {
	got  uint64 // messages, as its parent counts them
	born bool
}

type sentStart struct {
	start *messages.Start
	at    time.Time

	resends int
}

// listed is what a session's agent says that it holds.
type listed struct {
	session string
	held    map[attempt]struct{}
	arrived time.Time
	covers  time.Time // leases that were sent later may still have been in transit
}

// lacks reports whether a lease should be on the list, but is not.
func (m *listed) lacks(a attempt, s *sentStart) bool {
	_, held := m.held[a]
	return !held && !m.covers.Before(s.at) && m.arrived.Sub(s.at) >= resendAfter<<min(s.resends, maxResendDoublings)
}

type lookIdle struct{}

func (k *cursor) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *news:
		k.got++
		k.active = true
		k.news(m)
		k.reportQuiet(c)
	case *listed:
		k.got++
		k.listed(c, m)
	case *sessionEnded:
		k.got++
		k.sessionEnded(m.session)
		k.reportQuiet(c)
	case *reconnected:
		k.got++
		k.reconnected(c, m.node)
	case *lookIdle:
		k.lookIdle(c)
	case *messages.Panic:
		panic(m.Reason)
	case *actor.Started:
		k.begin(c)
	case *actor.Restarting, *actor.Stopping:
		k.disarm()
	}
}

// begin derives what is outstanding after a panic: nothing else knows it. The
// next keep-alive shows what has to be sent again.
func (k *cursor) begin(c actor.Context) {
	k.outstanding, k.slots = map[messages.CallID]*sentStart{}, addresses{}
	k.bySession = map[string]map[messages.CallID]*sentStart{}
	k.disarm = k.system.TellAfter(CursorIdle, c.Self(), &lookIdle{})
	if !k.born {
		k.born = true
		return
	}
	for _, session := range k.config.State.Sessions() {
		for _, start := range k.config.State.Leases(session) {
			if start.Socket == k.socket {
				k.add(messages.CallIDFrom(start.Call), &sentStart{start: start})
			}
		}
	}
}

func (k *cursor) add(id messages.CallID, s *sentStart) {
	k.remove(id)
	if k.bySession[s.start.Session] == nil {
		k.bySession[s.start.Session] = map[messages.CallID]*sentStart{}
	}
	k.outstanding[id], k.bySession[s.start.Session][id] = s, s
}

func (k *cursor) remove(id messages.CallID) {
	s := k.outstanding[id]
	if s == nil {
		return
	}
	delete(k.outstanding, id)
	if delete(k.bySession[s.start.Session], id); len(k.bySession[s.start.Session]) == 0 {
		delete(k.bySession, s.start.Session)
	}
}

func (k *cursor) news(m *news) {
	for _, id := range m.ended {
		k.remove(id)
	}
	for _, s := range m.sent {
		id := messages.CallIDFrom(s.start.Call)
		if known := k.outstanding[id]; known == nil || known.start.Attempt < s.start.Attempt {
			k.add(id, s)
		}
	}
}

// resend sends leases again, in their original order. Those of one slot share a message.
func (k *cursor) resend(c actor.Context, some []*sentStart) {
	slices.SortFunc(some, func(a, b *sentStart) int { return cmp.Compare(a.start.Order, b.start.Order) })
	var out outgoing
	now := time.Now()
	for _, s := range some {
		s.start, s.at = withoutOffer(s.start), now
		out.lease(c, k.slots.of(s.start.Session, s.start.Slot), s.start)
	}
	for _, to := range out.leases {
		to.send(c)
	}
}

// listed sends again what a session should hold and does not. The state knows
// best: an attempt may be over without a word to the cursor.
func (k *cursor) listed(c actor.Context, m *listed) {
	var lost []*sentStart
	for id, s := range k.bySession[m.session] {
		if !m.lacks(attempt{id, s.start.Attempt}, s) {
			continue
		}
		if !k.config.State.Leased(s.start) {
			k.remove(id)
			continue
		}
		s.resends++
		lost = append(lost, s)
	}
	if len(lost) > 0 {
		k.resend(c, lost)
		k.system.Log.Info("resending a lease that the slot did not confirm", "partition", k.config.ID, "socket", k.socket,
			"call", messages.CallIDFrom(lost[0].start.Call), "attempt", lost[0].start.Attempt, "leases", len(lost))
	}
	if len(k.bySession[m.session]) == 0 {
		c.Send(c.Parent(), &noLeases{k.socket, m.session, k.got})
	}
	k.reportQuiet(c)
}

// reportQuiet notifies the leader if the cursor has no leases.
func (k *cursor) reportQuiet(c actor.Context) {
	if len(k.outstanding) == 0 {
		c.Send(c.Parent(), &quiet{k.socket, k.got})
	}
}

func (k *cursor) sessionEnded(session string) {
	for id := range k.bySession[session] {
		k.remove(id)
	}
}

func (k *cursor) reconnected(c actor.Context, node messages.NodeID) {
	var all []*sentStart
	for _, s := range k.outstanding {
		if nodeOf(s.start.Session) == node {
			all = append(all, s)
		}
	}
	k.resend(c, all)
}

// lookIdle offers to end when nothing has come for a while.
func (k *cursor) lookIdle(c actor.Context) {
	if len(k.outstanding) == 0 && !k.active {
		c.Send(c.Parent(), &idle{k.socket, k.got})
	}
	k.active = false
	k.disarm = k.system.TellAfter(CursorIdle, c.Self(), &lookIdle{})
}

// addresses finds the actors of slots: on the session's node, under the slot's name.
type addresses map[[2]string]*actor.PID

func (a addresses) of(session, slot string) *actor.PID {
	key := [2]string{session, slot}
	pid := a[key]
	if pid == nil {
		if len(a) >= maxAddresses {
			clear(a)
		}
		pid = actor.NewPID(string(nodeOf(session)), slot)
		a[key] = pid
	}
	return pid
}

// attempt identifies one attempt of a call.
type attempt struct {
	call   messages.CallID
	number uint32
}
