package checkers

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
)

const (
	promiseEpochs   = "an ended session leases no call and reports no result"
	promiseFencing  = "the result of a superseded attempt is ignored"
	promiseCredits  = "a slot holds no more calls than its capacity"
	promiseAtOnce   = "no more slots of a processor hold calls than its concurrency"
	promiseLimit    = "a processor with wide slots runs no more calls than its limit"
	promiseKind     = "only calls that may share a process go to a wide slot"
	promiseOwner    = "a call has one attempt that counts"
	promiseAttempts = "attempt numbers increase"
	promiseEnd      = "a call ends once"
	promiseOrder    = "calls of an ordered socket run and end sequentially"
)

// ledger is what a partition's log says of slots and attempts, kept in the most
// simple way there is.
type ledger struct {
	at, now  int64
	over     map[messages.NodeID]uint64 // lowest boot whose session may be open
	slots    map[slotName]*ledgerSlot
	calls    map[messages.CallID]*ledgerCall
	ordered  map[string]*ledgerOrder // by socket
	most     map[string]int          // by processor: its concurrency; 0: the partition does not count
	limits   map[string]int          // by processor: its call limit
	ownLimit map[string]bool         // by processor: its call limit is not its concurrency
	loans    loanBook
	alone    map[string]bool      // by socket
	fenced   map[attemptName]bool // attempts that were leased to slots with lost_after
	losses   map[attemptName]loss
	broken   []Violation
	events   []audit.Event // for the checkers that build on the ledger

	pending []proto.Message // effects of the current command that were not followed yet
	claimed *messages.Start // the turn that a step's outcome has just claimed

	configuredAt map[string]int64 // by processor: the log's time of its last configuration

	delivered map[uint32]uint64 // by sender, the position of the last message in its stream
}

type slotName struct{ session, slot string }

type ledgerSlot struct {
	session   messages.SessionID
	processor string
	window    int
	kind      messages.SlotKind
	lostAfter int64 // milliseconds
	leases    []*ledgerLease
}

func (s *ledgerSlot) isWide() bool { return s.kind == messages.SlotKind_SLOT_WIDE }

type ledgerLease struct {
	ahead    bool // it starts from an uncommitted state
	call     messages.CallID
	attempt  uint32
	socket   string
	aborting bool
	at, now  int64 // when it was issued, in simulated time and in the log's time
}

type ledgerCall struct {
	attempt uint32
	lease   *ledgerLease // of the attempt that counts; nil: there is none
	ended   bool
}

// ledgerOrder is how the calls of an ordered socket stand.
type ledgerOrder struct {
	on     bool
	holder messages.CallID  // started, and has not ended
	last   map[int32]uint64 // by priority: place of the last one that has ended
	leases int
}

// checkLeases follows a partition's log.
func checkLeases(all []done) []Violation { return followLog(all).broken }

// followLog returns the ledger of a partition's log.
func followLog(all []done) *ledger {
	l := &ledger{ownLimit: map[string]bool{}, loans: loanBook{}, configuredAt: map[string]int64{},
		delivered: map[uint32]uint64{}, losses: map[attemptName]loss{}, fenced: map[attemptName]bool{}, most: map[string]int{}, limits: map[string]int{}, alone: map[string]bool{},
		over: map[messages.NodeID]uint64{}, slots: map[slotName]*ledgerSlot{}, calls: map[messages.CallID]*ledgerCall{}, ordered: map[string]*ledgerOrder{}}
	for _, d := range all {
		l.at, l.now, l.pending = d.at, d.now, d.result.Effects
		l.command(d.command, d.result.Reply)
		l.followEffects(len(l.pending))
		for _, m := range d.loans {
			l.loans.sent(m, d.now)
		}
		for _, m := range d.loans {
			l.checkLoan(m)
		}
	}
	return l
}

// followEffects follows the next n effects of the current command.
func (l *ledger) followEffects(n int) {
	for _, e := range l.pending[:n] {
		l.effect(e)
		l.emit(e)
	}
	l.pending = l.pending[n:]
}

func (l *ledger) emit(what any) {
	l.events = append(l.events, audit.Event{At: l.at, Now: l.now, What: what})
}

func (l *ledger) wrong(promise, format string, args ...any) {
	l.broken = append(l.broken, Violation{promise, l.at, fmt.Sprintf(format, args...)})
}

func (l *ledger) command(m proto.Message, reply *messages.Reply) {
	if d, ok := m.(*messages.Deliver); ok {
		for i, inner := range unpack(d) {
			seq := d.Seq + uint64(i)
			isNew := seq > l.delivered[d.From] && reply.GetError().GetOp() != "deliver" // a repeated one changes nothing
			if isNew {
				l.delivered[d.From] = seq
			}
			switch inner := inner.(type) {
			case *messages.LendSlots:
				if isNew {
					l.loans.received(inner)
					l.emit(inner)
				}
			case *messages.ConfigureProcessor:
				if isNew {
					l.configure(inner)
				}
			case *messages.Answer, *messages.Ask, *messages.SendCall, *messages.MoveActors, *messages.ConfigureClass, *messages.GrantPlaces:
				if isNew {
					l.emit(inner)
				}
			default:
				l.configure(inner)
			}
		}
		return
	}
	if reply.GetError() != nil {
		return
	}
	switch m := m.(type) {
	case *messages.Grant:
		l.grant(m)
	case *messages.Revoke:
		l.lose(slotName{m.Session, m.Slot}, loss{})
		l.drop(slotName{m.Session, m.Slot})
	case *messages.EndSession:
		if s, err := messages.ParseSession(m.Session); err == nil {
			l.end(s.Node, s.Boot+1)
		}
	case *messages.ExpireSlots:
		l.expire(m)
	case *messages.Complete:
		l.complete(m, reply.GetCompleted())
	case *messages.CompleteBatch:
		m.Whole()
		for i, c := range m.Completes {
			l.complete(c, reply.GetReplies().GetReplies()[i].GetCompleted())
		}
	case *messages.AppendItems:
		l.appendItems(m, reply.GetCompleted())
	case *messages.Enqueue, *messages.EnqueueBatch, *messages.Answer, *messages.Ask, *messages.AnswerSocket, *messages.Cancel, *messages.Resolution:
		if !reply.GetEnqueued().GetDuplicate() {
			l.emit(m)
		}
	default:
		l.configure(m)
	}
}

// appendItems checks that exactly the current attempt can append.
func (l *ledger) appendItems(m *messages.AppendItems, reply *messages.Completed) {
	id := messages.CallIDFrom(m.Call)
	lease := l.call(id).lease
	current := lease != nil && lease.attempt == m.Attempt
	if current == reply.GetStale() {
		l.wrong(promiseFencing, "attempt %d of call %s appends items; current: %t, treated as stale: %t", m.Attempt, id, current, reply.GetStale())
	}
	if current {
		l.emit(m)
	}
}

// configure takes in which sockets are ordered, how many calls a processor may run, and that a processor has gone.
func (l *ledger) configure(m proto.Message) {
	switch m := m.(type) {
	case *messages.ConfigureSocket:
		l.order(m.Socket).on, l.alone[m.Socket] = m.Ordered, m.Alone
		l.emit(m)
	case *messages.ConfigureProcessor:
		l.most[m.Processor], l.limits[m.Processor] = int(m.Concurrency), int(cmp.Or(m.CallLimit, m.Concurrency))
		l.ownLimit[m.Processor], l.configuredAt[m.Processor] = m.CallLimit != 0, l.now
		l.emit(m)
	case *messages.SetFeatureLevel:
		l.emit(m)
	case *messages.RemoveProcessor:
		for _, name := range sortedSlots(l.slots) {
			if l.slots[name].processor == m.Processor {
				l.drop(name)
			}
		}
	}
}

func (l *ledger) order(socket string) *ledgerOrder {
	if l.ordered[socket] == nil {
		l.ordered[socket] = &ledgerOrder{last: map[int32]uint64{}}
	}
	return l.ordered[socket]
}

func (l *ledger) call(id messages.CallID) *ledgerCall {
	if l.calls[id] == nil {
		l.calls[id] = &ledgerCall{}
	}
	return l.calls[id]
}

func (l *ledger) grant(g *messages.Grant) {
	session, err := messages.ParseSession(g.Session)
	if err != nil {
		return
	}
	if session.Boot < l.over[session.Node] {
		l.wrong(promiseEpochs, "slot %s of session %s is granted, and the session has ended", g.Slot, g.Session)
	}
	l.end(session.Node, session.Boot)
	name := slotName{g.Session, g.Slot}
	if l.slots[name] == nil {
		l.slots[name] = &ledgerSlot{}
	}
	s := l.slots[name]
	s.session, s.processor, s.window, s.lostAfter, s.kind = session, g.Processor, int(g.Window), g.LostAfter, g.Kind
}

// end ends a node's sessions below a boot.
func (l *ledger) end(node messages.NodeID, boot uint64) {
	l.over[node] = max(l.over[node], boot)
	for _, name := range sortedSlots(l.slots) {
		if s := l.slots[name].session; s.Node == node && s.Boot < boot {
			l.drop(name)
		}
	}
}

// drop takes a slot and its leases away.
func (l *ledger) drop(name slotName) {
	if s := l.slots[name]; s != nil {
		l.release(s.leases...)
		delete(l.slots, name)
	}
}

func (l *ledger) release(leases ...*ledgerLease) {
	for _, lease := range leases {
		l.order(lease.socket).leases--
		l.emit(audit.LeaseEnded{Call: lease.call})
		if c := l.call(lease.call); c.lease == lease {
			c.lease = nil
		}
	}
}

// complete follows the end of an attempt, and what was answered.
func (l *ledger) complete(c *messages.Complete, answer *messages.Completed) {
	if answer == nil {
		return // it was refused
	}
	id, s := messages.CallIDFrom(c.Call), l.slots[slotName{c.Session, c.Slot}]
	var lease *ledgerLease
	if s != nil {
		for i, other := range s.leases {
			if other.call == id && other.attempt == c.Attempt {
				lease = other
				if c.Outcome == messages.Outcome_CRASH && !s.isWide() {
					l.release(s.leases...)
					s.leases, s.window = nil, 0
				} else {
					l.release(lease)
					s.leases = append(s.leases[:i:i], s.leases[i+1:]...)
				}
				break
			}
		}
	}
	counts := lease != nil && !lease.aborting
	// The partition discards an outcome by queueing its call again. The audit checks those that it accepts.
	if counts && (!lease.ahead || answer.State != messages.CallState_QUEUED) {
		l.emit(c)
	}
	if counts && c.Claim != 0 && !answer.ClaimRefused {
		l.followClaim(c)
	}
	switch {
	case counts == !answer.Stale:
	case counts:
		l.wrong(promiseFencing, "attempt %d of call %s ended at slot %s of %s, which held it, and did not count", c.Attempt, id, c.Slot, c.Session)
	default:
		l.wrong(promiseFencing, "attempt %d of call %s counted, which slot %s of %s did not hold any more", c.Attempt, id, c.Slot, c.Session)
	}
}

func (l *ledger) effect(m proto.Message) {
	switch m := m.(type) {
	case *messages.Start:
		l.start(m)
	case *messages.Abort:
		if c := l.call(messages.CallIDFrom(m.Call)); c.lease != nil && !m.Requeue {
			c.lease.aborting, c.lease = true, nil
		}
	case *messages.Ended:
		l.ended(m.Call)
	}
}

func (l *ledger) start(m *messages.Start) {
	id, name := messages.CallIDFrom(m.Call), slotName{m.Session, m.Slot}
	c, s, o := l.call(id), l.slots[name], l.order(m.Socket)
	if s == nil {
		l.wrong(promiseEpochs, "call %s is given to slot %s of session %s, which is not open", id, m.Slot, m.Session)
		return
	}
	atHome := m.HomeWait > 0 && !s.isWide() && s.window > 0 && len(s.leases) < messages.MaxWindow
	replacesStep := m == l.claimed && s.window > 0
	if len(s.leases) >= s.window && !atHome && !replacesStep {
		l.wrong(promiseCredits, "call %s is given to slot %s of session %s, which takes %d calls and holds %d", id, m.Slot, m.Session, s.window, len(s.leases))
	}
	loaned := l.loans.balance(s.processor, l.now)
	if !l.ownLimit[s.processor] {
		loaned.calls = loaned.slots
	}
	if most := l.most[s.processor]; most > 0 && !s.isWide() && len(s.leases) == 0 && l.holders(s.processor) >= most+loaned.slots && !replacesStep {
		l.wrong(promiseAtOnce, "call %s is given to slot %s, and %d others hold calls", id, m.Slot, l.holders(s.processor))
	}
	if limit := l.limits[s.processor]; limit > 0 && s.kind != messages.SlotKind_SLOT_ORDINARY && l.running(s.processor) >= limit+loaned.calls && !replacesStep {
		l.wrong(promiseLimit, "call %s is given to slot %s, and %d others are running", id, m.Slot, l.running(s.processor))
	}
	if alone := l.alone[messages.OwnerSocket(m.Socket)]; s.isWide() && alone || s.kind == messages.SlotKind_SLOT_ALONE && !alone {
		l.wrong(promiseKind, "call %s is given to slot %s, whose kind is %s", id, m.Slot, s.kind)
	}
	if c.lease != nil || c.ended {
		l.wrong(promiseOwner, "call %s is started, attempt %d, and has ended (%v) or runs as attempt %d", id, m.Attempt, c.ended, c.attempt)
	}
	if m.Attempt <= c.attempt {
		l.wrong(promiseAttempts, "call %s begins attempt %d after attempt %d", id, m.Attempt, c.attempt)
	}
	if o.on && (o.leases > 0 || o.holder != (messages.CallID{}) && o.holder != id) {
		l.wrong(promiseOrder, "call %s of the ordered socket %s starts before call %s has ended", id, m.SocketName, o.holder)
	}
	lease := &ledgerLease{call: id, attempt: m.Attempt, socket: m.Socket, at: l.at, now: l.now, ahead: m.After != ""}
	if s.lostAfter > 0 {
		l.fenced[attemptName{id.String(), fmt.Sprint(m.Attempt)}] = true
	}
	s.leases, c.lease, c.attempt = append(s.leases, lease), lease, m.Attempt
	o.leases++
	o.holder = id
}

// holders counts the slots of a processor that hold calls, cancelled ones included. It omits wide slots.
func (l *ledger) holders(processor string) (n int) {
	for _, s := range l.slots {
		if s.processor == processor && len(s.leases) > 0 && !s.isWide() {
			n++
		}
	}
	return n
}

// running counts the calls that a processor's slots may have started.
func (l *ledger) running(processor string) int {
	n := l.holders(processor)
	for _, s := range l.slots {
		if s.processor == processor && s.isWide() {
			n += len(s.leases)
		}
	}
	return n
}

func (l *ledger) ended(m *messages.Call) {
	if len(m.Joined) > 0 {
		return // told to those who wait for an arrival that was joined
	}
	id := messages.CallIDFrom(m.Id)
	c, o := l.call(id), l.order(m.Socket)
	switch {
	case c.ended:
		l.wrong(promiseEnd, "call %s has ended before, and ends as %s", id, m.State)
	case c.lease != nil:
		l.wrong(promiseOwner, "call %s has ended as %s while attempt %d counts", id, m.State, c.attempt)
	}
	c.ended = true
	if o.holder != id {
		return
	}
	if o.on && m.Seq < o.last[m.Priority] {
		l.wrong(promiseOrder, "call %s of the ordered socket %s is number %d and ends after number %d", id, m.Name, m.Seq, o.last[m.Priority])
	}
	o.holder, o.last[m.Priority] = messages.CallID{}, m.Seq
}
