package apply

import (
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// UpdateCredit updates the processor's view of a slot's load and whether the slot accepts another
// call.
func (ctx *Context) UpdateCredit(l *slot.Slot) {
	p := ctx.Processor(l.Processor)
	group, usable := p.GroupOf(l.Session, l.Beat)
	p.Credits.SetGroup(l.Index, group)
	open := usable && (len(l.Leases) < int(l.Window) || len(l.Leases) == int(l.Window) && plant.On(plant.CreditTwice)) && p.Config != nil && l.Commit == p.Config.Commit
	if l.Beat {
		p.Credits.SetBeat(l.Index, open)
	} else {
		p.Credits.Set(l.Index, len(l.Leases), open, l.Spare)
		if l.Cold {
			p.Credits.MarkCold(l.Index)
		}
		p.Credits.SetKind(l.Index, l.Kind, len(l.Leases))
		p.Credits.SetWaiting(l.Index, l.WaitingCalls())
		p.SetVersionSlot(l.Index, l.Commit, len(l.Leases), usable && len(l.Leases) < int(l.Window))
	}
	if open || p.Config.GetConcurrency() > 0 || p.Routes() { // an idle slot frees concurrency for another slot
		ctx.MarkReady(p)
	}
}

// Settle adds a socket to its processor's ring if it has calls to lease, and removes it otherwise.
// It runs after every change to a socket.
func (ctx *Context) Settle(k *socket.Socket) {
	if k.Stage == socket.Queue && ctx.Partition.Level >= messages.Level080 {
		return // it has no processor, and the command would load and delete an empty one
	}
	p := ctx.Processor(k.Config.Processor)
	if k.Leasable() {
		ctx.JoinTurns(p, k)
		ctx.MarkReady(p)
	} else {
		p.Turns.Leave(k.Number)
	}
	if p.Routes() || len(p.Limits.Ready) > 0 { // the socket's calls may be in the queue of a version or limit
		ctx.MarkReady(p)
	}
	ctx.signalFull(k)
}

// JoinTurns adds a socket to its processor's ring.
func (ctx *Context) JoinTurns(p *processor.Processor, k *socket.Socket) {
	p.Turns.Join(k.Number)
	if k.Config.Function == messages.CeleryBeatFunction && ctx.Partition.Level >= messages.LevelBeatSlots {
		p.Turns.MarkBeat(k.Number)
	}
	p.Turns.MarkAlone(k.Number, k.Config.Alone)
}

// MarkReady records that a processor may have both a call and a credit.
func (ctx *Context) MarkReady(p *processor.Processor) {
	if slices.Contains(ctx.Ready, p) {
		return
	}
	ctx.Ready = append(ctx.Ready, p)
}
