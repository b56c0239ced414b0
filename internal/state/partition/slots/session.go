package slots

import (
	"fmt"
	"math"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Commands lists the session and slot commands.
var Commands = []apply.Command{apply.On(Grant), apply.On(Revoke), apply.On(EndSession), apply.On(ExpireSlots), apply.On(ForgetNode), apply.Always(LendSlots)}

// Grant sets a slot's window. The first grant of a session opens it and ends the node's older
// sessions, whose process has exited.
func Grant(ctx *apply.Context, g *messages.Grant) (*messages.Reply, *messages.Error) {
	session, refusal := readSession("grant", g.Session)
	if refusal == nil {
		refusal = admit(ctx, g, session)
	}
	if refusal != nil {
		return nil, refusal
	}
	openSession(ctx, session, g.Window > 0)
	l := bindSlot(ctx, g)
	l.Node, l.Commit, l.Window, l.Spare = g.Node, g.Commit, g.Window, g.Spare
	l.LostAfter, l.Kind = max(g.LostAfter, 0), g.Kind
	l.InProcess = g.InProcess && ctx.Partition.Level >= messages.LevelEmbeddedServers
	l.Cold = g.Cold && ctx.Partition.Level >= messages.Level070
	if ctx.Partition.Level >= messages.Level070 {
		l.Waiting = min(g.Waiting, messages.MaxWindow)
	}
	ctx.UpdateCredit(l)
	return &messages.Reply{}, nil
}

// admit returns a rejection for an invalid grant.
func admit(ctx *apply.Context, g *messages.Grant, session messages.SessionID) *messages.Error {
	name := slot.Name{Session: g.Session, Slot: g.Slot}
	subject := fmt.Sprintf("slot %s of session %s", g.Slot, g.Session)
	if g.Slot == "" || len(g.Slot) > slot.MaxName {
		return messages.Errorf(messages.Invalid, "grant", subject, "internal error: the slot name must be 1 to %d bytes long", slot.MaxName)
	}
	if g.Window > messages.MaxWindow {
		return messages.Errorf(messages.Invalid, "grant", subject, "internal error: the slot requested too many calls at a time: %d (limit %d)", g.Window, messages.MaxWindow)
	}
	if refusal := admitKind(ctx, g, subject); refusal != nil {
		return refusal
	}
	if known := slot.LoadSessions(ctx.Tx, session.Node); session.Boot < known.Lowest && !plant.On(plant.OldSession) {
		return messages.Errorf(messages.NotFound, "grant", subject, "session ended").WithHint("start a new session")
	}
	p := ctx.Processor(g.Processor)
	if p.Config == nil {
		refusal := messages.Errorf(messages.Unavailable, "grant", subject, "processor %s is still being set up; the node will try again", g.Processor)
		refusal.RetryAfter = apply.UnknownRetry
		return refusal
	}
	if l, ok := ctx.Slot(name); p.Credits.Full() && !(ok && l.Processor == g.Processor) {
		return messages.Errorf(messages.Exhausted, "grant", subject, "processor %s is set to run more calls at once than is supported; lower its concurrency", g.Processor)
	}
	return nil
}

// admitKind returns a rejection if the slot cannot have the grant's kind.
func admitKind(ctx *apply.Context, g *messages.Grant, subject string) *messages.Error {
	wide := g.Kind == messages.SlotKind_SLOT_WIDE
	l, known := ctx.Slot(slot.Name{Session: g.Session, Slot: g.Slot})
	switch {
	case known && l.IsWide() != wide, wide && g.LostAfter > 0, g.Kind != 0 && (g.Beat || known && l.Beat), g.Kind < 0, g.Kind > messages.SlotKind_SLOT_ALONE:
		return messages.Errorf(messages.Invalid, "grant", subject, "internal error: the slot cannot have the kind %s", g.Kind)
	case g.Kind != 0 && ctx.Partition.Level < messages.LevelConcurrency: // the model reaches a level first
		refusal := messages.Errorf(messages.Unavailable, "grant", subject, "the partition has not reached feature level %d yet; the node will try again", messages.LevelConcurrency)
		refusal.RetryAfter = apply.UnknownRetry
		return refusal
	}
	return nil
}

func readSession(op, text string) (messages.SessionID, *messages.Error) {
	session, err := messages.ParseSession(text)
	if err != nil || session.String() != text || len(text) > slot.MaxName || session.Boot == math.MaxUint64 {
		return session, messages.Errorf(messages.Invalid, op, text, "internal error: invalid session ID: want NODE/BOOT")
	}
	return session, nil
}

// openSession opens a session, if it is not open yet. Only a node in the model can offer to take
// calls, so an offer shows that a forgotten node has returned.
func openSession(ctx *apply.Context, session messages.SessionID, offers bool) {
	known := slot.LoadSessions(ctx.Tx, session.Node)
	if known.Open && known.Lowest == session.Boot {
		if known.Forgotten && offers {
			known.Forgotten = false
			known.Save(ctx.Tx)
		}
		return
	}
	if known.Open {
		dropSession(ctx, known, storedtext.NodeRestarted.At(ctx.Partition.Level))
	}
	slot.Sessions{Node: session.Node, Lowest: session.Boot, Open: true}.Save(ctx.Tx)
}

// bindSlot returns the slot that a grant names, bound to the grant's processor.
func bindSlot(ctx *apply.Context, g *messages.Grant) *slot.Slot {
	name := slot.Name{Session: g.Session, Slot: g.Slot}
	l, ok := ctx.Slot(name)
	if ok && l.Processor == g.Processor {
		return l
	}
	if ok {
		l.Unbind(ctx.Tx)
		closeCredit(ctx, l)
	} else {
		l = &slot.Slot{Name: name, Beat: g.Beat} // a slot never changes its kind
		ctx.Slots.Add(name, l)
	}
	l.Bind(ctx.Tx, g.Processor, ctx.Processor(g.Processor).Credits.Open())
	return l
}

// Revoke removes a slot and requeues its calls.
func Revoke(ctx *apply.Context, r *messages.Revoke) (*messages.Reply, *messages.Error) {
	l, ok := ctx.Slot(slot.Name{Session: r.Session, Slot: r.Slot})
	if !ok {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	note := storedtext.SlotRevoked.At(ctx.Partition.Level)
	if r.Reason != "" {
		note += ": " + r.Reason
	}
	Reclaim(ctx, l, note)
	return &messages.Reply{}, nil
}

// Reclaim deletes a slot and requeues its calls without charging them. The running calls may have
// started.
func Reclaim(ctx *apply.Context, l *slot.Slot, note string) {
	closeSlot(ctx, l)
	for i, lease := range l.Leases {
		calls.ReturnLease(ctx, lease, i < len(l.Running()), note)
	}
	if id, err := messages.ParseSession(l.Session); err == nil {
		if session := slot.LoadSessions(ctx.Tx, id.Node); session.Forgotten {
			saveSession(ctx, session)
		}
	}
}

// closeSlot deletes a slot.
func closeSlot(ctx *apply.Context, l *slot.Slot) {
	closeCredit(ctx, l)
	ctx.RemoveSlot(l)
}

// closeCredit frees a slot's index. Under a concurrency limit, another slot may then take calls.
func closeCredit(ctx *apply.Context, l *slot.Slot) {
	p := ctx.Processor(l.Processor)
	p.Credits.Close(l.Index)
	if p.Config.GetConcurrency() > 0 {
		ctx.MarkReady(p)
	}
}

// EndSession ends a session and the node's older sessions. Their calls are requeued, and the
// running calls of each slot are charged.
func EndSession(ctx *apply.Context, e *messages.EndSession) (*messages.Reply, *messages.Error) {
	session, refusal := readSession("end session", e.Session)
	if refusal != nil {
		return nil, refusal
	}
	known := slot.LoadSessions(ctx.Tx, session.Node)
	if session.Boot < known.Lowest {
		return ctx.Unchanged(&messages.Reply{}), nil
	}
	if known.Open {
		dropSession(ctx, known, e.Reason)
	}
	saveSession(ctx, slot.Sessions{Node: session.Node, Lowest: session.Boot + 1, Forgotten: known.Forgotten})
	return &messages.Reply{}, nil
}

// dropSession removes all slots of a session.
func dropSession(ctx *apply.Context, session slot.Sessions, reason string) {
	for _, l := range slotsOf(ctx, session) {
		dropSlot(ctx, l, reason)
	}
}

// slotsOf loads the slots of a node's open session, by name.
func slotsOf(ctx *apply.Context, session slot.Sessions) []*slot.Slot {
	ctx.FlushSlots()
	all := slot.All(ctx.Tx, session.ID().String())
	for i, found := range all {
		all[i], _ = ctx.Slot(found.Name)
	}
	return all
}

// dropSlot removes the slot of a lost node and requeues its calls. The running calls are charged.
func dropSlot(ctx *apply.Context, l *slot.Slot, reason string) {
	closeSlot(ctx, l)
	if plant.On(plant.RequeueDropped) {
		return
	}
	for i, lease := range l.Leases {
		switch {
		case i == 1 && l.IsWide() && plant.On(plant.SecondLeaseForgotten):
		case i < len(l.Running()):
			endLost(ctx, l, lease, reason)
		default:
			calls.ReturnLease(ctx, lease, false, storedtext.SlotSessionEnded.At(ctx.Partition.Level))
		}
	}
}

// endLost ends the lease of a call that was running on a lost node.
func endLost(ctx *apply.Context, l *slot.Slot, lease slot.Lease, reason string) {
	calls.EndLease(ctx, lease, func(k *socket.Socket, rec *call.Record) { calls.ChargeLost(ctx, k, rec, reason, l.InProcess) })
}
