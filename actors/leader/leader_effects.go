package leader

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// Leases that go to a slot together have at most this many bytes of arguments: a
// message to another node is bounded.
const maxStartsBytes = 256 << 10

// leases are those of a slot that go together.
type leases struct {
	slot  *actor.PID
	some  []*messages.Start
	bytes int
}

// news is what the cursor of a socket gets to know together: leases that were sent, and calls that
// have ended since it heard of theirs.
type news struct {
	socket string
	sent   []*sentStart
	ended  []messages.CallID
}

// outgoing is what effects ask for and was not sent yet.
type outgoing struct {
	leases []*leases
	news   []*news
}

// carryOut does what effects ask for, in their order. What an entry has for one
// slot or one cursor goes there together.
func (l *leader) carryOut(c actor.Context, effects ...proto.Message) {
	var out outgoing
	var last *messages.Start // most leases go to the slot of the one before
	var slot *actor.PID
	now := time.Now()
	for _, effect := range effects {
		switch e := effect.(type) {
		case *messages.Start:
			if last == nil || e.Slot != last.Slot || e.Session != last.Session {
				if _, known := l.sessions.watched[e.Session]; !known {
					l.sessions.watch(e.Session, now)
					l.armSessions(c)
				}
				last, slot = e, l.slots.of(e.Session, e.Slot)
			}
			// Slots get their leases from here, and so in order, whichever sockets
			// they are of. The cursor sees to it that they arrive.
			if !e.Claimed {
				l.stampOffer(e)
				out.lease(c, slot, e)
			}
			l.recent[messages.CallIDFrom(e.Call)] = &sentStart{start: e, at: now}
		case *messages.Ended:
			id, before := messages.CallIDFrom(e.Call.Id), len(l.recent)
			if delete(l.recent, id); len(l.recent) == before && l.cursors[e.Call.Socket] != nil {
				to := out.tell(e.Call.Socket)
				to.ended = append(to.ended, id)
			}
		case *messages.Scheduled:
			l.scheduled(e.State)
			l.armSchedules(c)
		case *messages.ScheduleDue:
			l.named.wake()
		case *messages.Abort:
			l.send(c, &out) // the lease that it ends may be among them
			l.aborts[attempt{messages.CallIDFrom(e.Call), e.Attempt}] = &pendingAbort{e, now}
			c.Send(l.slots.of(e.Session, e.Slot), e)
		}
	}
	l.send(c, &out)
}

// lease adds a lease to those of its slot.
func (o *outgoing) lease(c actor.Context, slot *actor.PID, start *messages.Start) {
	size := start.Inline()
	for _, to := range o.leases {
		if to.slot == slot {
			if to.bytes+size > maxStartsBytes {
				to.send(c)
			}
			to.some, to.bytes = append(to.some, start), to.bytes+size
			return
		}
	}
	o.leases = append(o.leases, &leases{slot: slot, some: []*messages.Start{start}, bytes: size})
}

func (t *leases) send(c actor.Context) {
	if len(t.some) > 0 {
		c.Send(t.slot, &messages.Starts{Starts: t.some})
	}
	t.some, t.bytes = nil, 0
}

// tell gives the news for a socket's cursor.
func (o *outgoing) tell(socket string) *news {
	for _, to := range o.news {
		if to.socket == socket {
			return to
		}
	}
	o.news = append(o.news, &news{socket: socket})
	return o.news[len(o.news)-1]
}

// tellRecent tells the cursors of leases that were sent so long ago: most calls end sooner, and
// need none.
func (l *leader) tellRecent(c actor.Context, age time.Duration) {
	all := map[string]*news{}
	now := time.Now()
	for id, s := range l.recent {
		if now.Sub(s.at) < age {
			continue
		}
		to := all[s.start.Socket]
		if to == nil {
			to = &news{socket: s.start.Socket}
			all[to.socket] = to
		}
		to.sent = append(to.sent, s)
		delete(l.recent, id)
	}
	for _, to := range all {
		l.toCursor(c, to)
	}
}

// send sends what was put together.
func (l *leader) send(c actor.Context, out *outgoing) {
	for _, to := range out.leases {
		to.send(c)
	}
	for _, to := range out.news {
		l.toCursor(c, to)
	}
	*out = outgoing{}
}

func (l *leader) toCursor(c actor.Context, m *news) {
	ref := l.cursors[m.socket]
	if ref == nil {
		memory := &cursorMemory{}
		produce := func() actor.Actor { return &cursor{Partition: l.Partition, socket: m.socket, cursorMemory: memory} }
		ref = &cursorRef{pid: c.SpawnPrefix(actor.PropsFromProducer(produce, l.system.Answering(), l.system.OnPool()), "socket/"+m.socket)}
		l.cursors[m.socket] = ref
	}
	ref.sent, ref.quiet = ref.sent+1, false
	for _, s := range m.sent {
		if l.holders[s.start.Session] == nil {
			l.holders[s.start.Session] = map[string]uint64{}
		}
		l.holders[s.start.Session][m.socket] = ref.sent
	}
	c.Send(ref.pid, m)
}

// effectsOf gives effects of one kind as effects.
func effectsOf[E proto.Message](some []E) (all []proto.Message) {
	for _, e := range some {
		all = append(all, e)
	}
	return all
}
