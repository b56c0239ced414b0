package slots

import (
	"fmt"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/messages"
)

// ExpireSlots closes all windows of a silent session and removes the named slots. The session and
// its other leases remain, so a long call survives a silence that short calls do not wait for.
func ExpireSlots(ctx *apply.Context, e *messages.ExpireSlots) (*messages.Reply, *messages.Error) {
	id, refusal := readSession("expire slots", e.Session)
	if refusal != nil {
		return nil, refusal
	}
	session := slot.LoadSessions(ctx.Tx, id.Node)
	if !session.Open || session.Lowest != id.Boot {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	named := make(map[string]*messages.ExpiredSlot, len(e.Slots))
	for _, s := range e.Slots {
		named[s.Slot] = s
	}
	reason := fmt.Sprintf("the node did not respond for %.1f s", float64(e.Silence)/1000)
	changed := false
	for _, l := range slotsOf(ctx, session) {
		switch {
		case expired(l, named[l.Name.Slot], e.Silence) || plant.On(plant.ExpiryEndsSession):
			dropSlot(ctx, l, reason)
		case l.Window > 0:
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
func expired(l *slot.Slot, judged *messages.ExpiredSlot, silence int64) bool {
	if judged == nil {
		return false
	}
	if len(l.Leases) == 0 {
		return len(judged.Call) == 0
	}
	return l.Leases[0].Call == messages.CallIDFrom(judged.Call) && l.Leases[0].Attempt == judged.Attempt && silence >= l.LostAfter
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

// States returns the states of a session's slots. now is the log's time in microseconds.
func States(view kv.View, session string, now int64) (states []messages.SlotState) {
	for _, l := range slot.All(view, session) {
		s := messages.SlotState{Slot: l.Name.Slot, Accepts: l.Window > 0, LostAfter: time.Duration(l.LostAfter) * time.Millisecond, Leases: len(l.Leases)}
		if len(l.Leases) > 0 {
			s.Call, s.Attempt = l.Leases[0].Call.Bytes(), l.Leases[0].Attempt
		}
		for _, lease := range l.Leases {
			if rec, ok := call.Get(view, lease.Seq); ok && !lease.Aborting {
				s.Age = time.Duration(max(now-rec.Started, 0)) * time.Microsecond
				break
			}
		}
		states = append(states, s)
	}
	return states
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
