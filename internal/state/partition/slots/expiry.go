package slots

import (
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/messages"
)

// ExpireSlots closes all windows of a silent session and removes the named slots. The session and
// its other leases remain, so a long call survives a silence that short calls do not wait for. The calls
// of a wide slot expire one by one.
func ExpireSlots(ctx *apply.Context, e *messages.ExpireSlots) (*messages.Reply, *messages.Error) {
	id, refusal := readSession("expire slots", e.Session)
	if refusal != nil {
		return nil, refusal
	}
	session := slot.LoadSessions(ctx.Tx, id.Node)
	if !session.Open || session.Lowest != id.Boot {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	named := make(map[string][]*messages.ExpiredSlot, len(e.Slots))
	for _, s := range e.Slots {
		named[s.Slot] = append(named[s.Slot], s)
	}
	reason := fmt.Sprintf("the node did not respond for %.1f s", float64(e.Silence)/1000)
	changed := false
	for _, l := range slotsOf(ctx, session) {
		switch judged := named[l.Name.Slot]; {
		case expired(l, judged, e.Silence) || plant.On(plant.ExpiryEndsSession):
			dropSlot(ctx, l, reason)
		case l.IsWide() && expireLeases(ctx, l, judged, reason), l.Window > 0:
			l.Window = 0
			ctx.UpdateCredit(l)
		default:
			continue
		}
		changed = true
	}
	if !changed {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	session.Expiries++
	saveSession(ctx, session)
	return &messages.Reply{}, nil
}

// expired reports whether the leader's decision still applies to a slot. The slot may have received
// another lease or a longer timeout since the leader read it.
func expired(l *slot.Slot, judged []*messages.ExpiredSlot, silence int64) bool {
	if len(judged) == 0 {
		return false
	}
	if len(l.Leases) == 0 {
		return len(judged[len(judged)-1].Call) == 0
	}
	if !l.IsWide() {
		judged = judged[len(judged)-1:]
	}
	for _, lease := range l.Running() {
		if !slices.ContainsFunc(judged, func(s *messages.ExpiredSlot) bool {
			return lease.Call == messages.CallIDFrom(s.Call) && lease.Attempt == s.Attempt
		}) {
			return false
		}
	}
	return silence >= l.LostAfter
}

// expireLeases ends the named leases of a wide slot, and reports whether it had any of them.
func expireLeases(ctx *apply.Context, l *slot.Slot, judged []*messages.ExpiredSlot, reason string) (some bool) {
	for _, s := range judged {
		if i := l.Find(messages.CallIDFrom(s.Call), s.Attempt); i >= 0 {
			endLost(ctx, l, l.Remove(i), reason)
			some = true
		}
	}
	return some
}

// Session returns the state of a session.
func Session(view kv.View, session string) messages.SessionState {
	p := apply.LoadPartition(view)
	state := messages.SessionState{Level: p.Level, Order: p.Order}
	if id, err := messages.ParseSession(session); err == nil {
		if known := slot.LoadSessions(view, id.Node); known.Open && known.Lowest == id.Boot {
			state.Open, state.Expiries = true, known.Expiries
		}
	}
	return state
}

// States returns the states of a session's slots. now is the log's time in microseconds. A wide
// slot has one state for each of its leases.
func States(view kv.View, session string, now int64) (states []messages.SlotState) {
	for _, l := range slot.All(view, session) {
		if !l.IsWide() || len(l.Leases) == 0 {
			states = append(states, stateOf(view, l, l.Leases, now))
			continue
		}
		for i := range l.Leases {
			states = append(states, stateOf(view, l, l.Leases[i:i+1], now))
		}
	}
	return states
}

// stateOf returns the state of leases that expire together.
func stateOf(view kv.View, l *slot.Slot, leases []slot.Lease, now int64) messages.SlotState {
	s := messages.SlotState{Slot: l.Name.Slot, Accepts: l.Window > 0, LostAfter: time.Duration(l.LostAfter) * time.Millisecond, Leases: len(leases), Wide: l.IsWide()}
	if len(leases) > 0 {
		s.Call, s.Attempt = leases[0].Call.Bytes(), leases[0].Attempt
	}
	for _, lease := range leases {
		if rec, ok := call.Get(view, lease.Seq); ok && !lease.Aborting {
			s.Age = time.Duration(max(now-rec.Started, 0)) * time.Microsecond
			break
		}
	}
	return s
}

// Void returns those of the given attempts for which no slot of the session has a lease.
func Void(view kv.View, session string, held []*messages.Held) (void []*messages.Held) {
	leased := map[messages.CallID]uint32{}
	for _, l := range slot.All(view, session) {
		for _, lease := range l.Leases {
			leased[lease.Call] = lease.Attempt
		}
	}
	for _, h := range held {
		if leased[messages.CallIDFrom(h.Call)] != h.Attempt {
			void = append(void, h)
		}
	}
	return void
}
